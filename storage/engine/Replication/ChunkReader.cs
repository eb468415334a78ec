using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Reads keys for a peer, as digests or as chunks, on any thread.</summary>
internal sealed class ChunkReader(KeyspaceData data, ColdReader reader)
{
    private readonly KeyRange _ranges = new(data, reader);

    /// <summary>See <see cref="IPartitionStore.ListKeys"/>.</summary>
    public List<KeyDigest> ListKeys(ushort partition, byte[] buckets)
    {
        var supplies = new CallSupplies();
        try
        {
            foreach (ColdKey key in reader.Keys.KeysOf(partition).Where(key => IsIn(buckets, key.Name)))
            {
                reader.Load(key, supplies);
            }

            var digests = new RecordDigests(data.Types);
            Shard shard = data.ShardOf(partition);
            lock (shard.Lock)
            {
                return
                [
                    .. shard.Table.OfPartition(partition).Where(entry => IsIn(buckets, entry.Name))
                        .Select(entry => new KeyDigest(entry.Name, digests.Of(entry))).Where(key => key.Hash != 0),
                ];
            }
        }
        finally
        {
            supplies.Release();
        }
    }

    /// <summary>See <see cref="IKeyCopies.HashOf"/>.</summary>
    public ulong HashOf(ushort partition, byte[] name)
    {
        var supplies = new CallSupplies();
        try
        {
            KeyEntry? entry = reader.Bring(partition, name, supplies);
            lock (data.ShardOf(partition).Lock)
            {
                return entry is null ? 0 : new RecordDigests(data.Types).Of(entry);
            }
        }
        finally
        {
            supplies.Release();
        }
    }

    /// <summary>See <see cref="IPartitionStore.ReadChunk"/>. Repair gives a sender for the key's value, and has elements read ahead.</summary>
    public byte[]? Read(ushort partition, byte[] name, byte[] from, int bytesMax, RecordWriter chunk, ValueSender? repair = null)
    {
        if (repair?.TryContinue(chunk) == true)
        {
            return from;
        }

        bool hasValue = KeyRange.HasValueFrom(data.Types, from);
        Preload? preload = null;
        var supplies = new CallSupplies();
        try
        {
            // A key that takes several chunks is not read anew for each.
            KeyEntry? entry = (from.Length == 0 ? reader.CopyWithoutLoading(partition, name) : null) is { Elements: not { Restamp.IsProvisional: true } } copy
                ? copy
                : reader.Bring(partition, name, supplies);
            if (entry is not null && hasValue && repair?.TryLoadPart(entry) != true)
            {
                ValueLoader.LoadWhole(data, entry);
            }

            if (repair is not null && entry?.Elements is { IsPaged: true })
            {
                preload = new Preload(data, reader);
                lock (data.ShardOf(partition).Lock)
                {
                    preload.NeedRange(entry, from, to: null, bytesMax);
                }

                preload.Load();
            }

            lock (data.ShardOf(partition).Lock)
            {
                if (entry is not null && hasValue && repair?.TryWritePart(entry, chunk) == true)
                {
                    return from;
                }

                byte[]? next = null;
                List<StoredElement> records = entry is null ? [] : _ranges.Read(entry, from, bytesMax, out next);
                if (entry is not null)
                {
                    DigestRecount.Advance(data, entry, records, from, next);
                }

                KeyChunk.Write(chunk, name, from, next, data.RangeSweeps.Filter(name, records), repair is null ? null : repair.WriteRecord);
                return next;
            }
        }
        finally
        {
            preload?.Release();
            supplies.Release();
        }
    }

    /// <summary>See <see cref="IPartitionStore.ReadDiffering"/>.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ReadDiffering(ushort partition, byte[] buckets, IReadOnlyList<KeyDigest> theirs, int bytesMax)
    {
        var chunk = new RecordWriter();
        HashSet<byte[]> named = new(theirs.Select(key => key.Name), SuffixComparer.Instance);
        IEnumerable<PassedKey> keys = theirs
            .Where(key => HashOf(partition, key.Name) != key.Hash).Select(key => new PassedKey(key.Name))
            .Concat(reader.Keys.Pass(partition, name => IsIn(buckets, name) && !named.Contains(name)));
        PassYield pass = default;
        foreach (PassedKey key in keys)
        {
            pass.After(keys: 1);
            ValueSender? sender = null;
            for (byte[]? from = []; from is not null; chunk.Clear())
            {
                from = StoredChunks.TryWrite(chunk, key, data.Types)
                    ? null
                    : Read(partition, key.Name, from, bytesMax, chunk, sender ??= new ValueSender(data));
                yield return chunk.WrittenMemory;
            }
        }
    }

    private static bool IsIn(byte[] buckets, ReadOnlySpan<byte> name)
    {
        int bucket = (int)(XxHash3.HashToUInt64(name) % Limits.DigestBuckets);
        return (buckets[bucket / 8] >> (bucket % 8) & 1) == 1;
    }
}
