using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Reads keys for a peer, as digests or as chunks, on any thread.</summary>
internal sealed class ChunkReader(KeyspaceData data, ColdReader reader)
{
    private readonly KeyRange _ranges = new(data, reader);

    /// <summary>The keys of some buckets. One that has only tombstones has the hash 0.</summary>
    public IEnumerable<KeyDigest> Digests(ushort partition, byte[] buckets)
    {
        var digests = new RecordDigests(data.Types);
        return reader.Keys.Pass(partition, name => IsIn(buckets, name)).Select(key => new KeyDigest(key.Name, HashOf(partition, key, digests)));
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

            using PreloadedRange rows = repair is null ? default : new PreloadedRange(data, reader, entry, from, bytesMax);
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
            supplies.Release();
        }
    }

    /// <summary>All chunks of some keys. Each is valid until the next is asked for.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Read(ushort partition, IEnumerable<PassedKey> keys, int bytesMax)
    {
        var chunk = new RecordWriter();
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

    /// <summary>The keys of some buckets that a peer does not have as they are here, and then those that only it has.</summary>
    public IEnumerable<PassedKey> FindDiffering(ushort partition, byte[] buckets, IReadOnlyList<KeyDigest> theirs)
    {
        var digests = new RecordDigests(data.Types);
        var unmet = new Dictionary<byte[], ulong>(theirs.Count, SuffixComparer.Instance);
        foreach (KeyDigest key in theirs)
        {
            unmet[key.Name] = key.Hash;
        }

        foreach (PassedKey key in reader.Keys.Pass(partition, name => IsIn(buckets, name)))
        {
            if (!unmet.Remove(key.Name, out ulong hash) || hash != HashOf(partition, key, digests))
            {
                yield return key;
            }
        }

        foreach (byte[] name in unmet.Keys)
        {
            yield return new PassedKey(name);
        }
    }

    /// <summary>A key whose head row has all of it is not loaded.</summary>
    private ulong HashOf(ushort partition, in PassedKey key, RecordDigests digests) => key.Form == PassedRows.None
        ? HashOf(partition, key.Name)
        : digests.Of(reader.Keys.Decode(new ColdKey(data.HashOf(partition, key.Name), partition, key.Name), key.Head.Span));

    private static bool IsIn(byte[] buckets, ReadOnlySpan<byte> name)
    {
        int bucket = (int)(XxHash3.HashToUInt64(name) % Limits.DigestBuckets);
        return (buckets[bucket / 8] >> (bucket % 8) & 1) == 1;
    }
}
