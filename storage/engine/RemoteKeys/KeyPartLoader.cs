using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine;

/// <summary>Loads and pins the records that the protocol thread is about to send to a peer.</summary>
internal sealed class KeyPartLoader(KeyspaceData data, ColdReader reader)
{
    private readonly KeyRange _ranges = new(data, reader);

    /// <summary>See <see cref="IPartitionStore.IsInMemory"/>.</summary>
    public bool IsInMemory(KeyPart part)
    {
        (Shard shard, ulong hash) = (data.ShardOf(part.Key.Partition), data.HashOf(part.Key.Name));
        lock (shard.Lock)
        {
            return !data.Unswept.IsStale(shard, hash, part.Key.Name) && shard.Table.Find(hash, part.Key.Name) switch
            {
                null => !shard.IsCold(hash, part.Key.Name),
                { Value.HasPages: true } when KeyRange.HasValueFrom(data.Types, part.From) => false,
                { Elements: { IsPaged: true } elements } => part.IsOneRecord
                    ? _ranges.IsOther(part.From) || elements.Knows(part.From)
                    : reader.Ranges.Find(elements, part.From) is not null,
                _ => true,
            };
        }
    }

    /// <summary>See <see cref="IPartitionStore.Load"/>.</summary>
    public KeptKey Load(IReadOnlyList<KeyPart> parts, int bytesMax, Action arrived)
    {
        // The caller may give up while the reader is still busy: the last of the two releases.
        const int Caller = 1;
        const int Reader = 2;
        var preload = new Preload(data, reader);
        int users = Caller | Reader;
        void leave(int user)
        {
            if (Interlocked.And(ref users, ~user) == user)
            {
                preload.Release();
            }
        }

        var kept = new KeptKey(() => leave(Caller));
        reader.Ask(() => Load(preload, parts, bytesMax), () =>
        {
            leave(Reader);
            kept.Arrive();
            arrived();
        });
        return kept;
    }

    /// <summary>See <see cref="IPartitionStore.LoadRemovals"/>.</summary>
    public KeptKey LoadTombstones(IEnumerable<ushort> partitions)
    {
        var preload = new Preload(data, reader);
        try
        {
            foreach (ushort partition in partitions.Where(data.Tombstones.HasIn))
            {
                lock (data.ShardOf(partition).Lock)
                {
                    foreach (Tombstone record in data.Tombstones.In(partition).Where(static record => !Tombstones.IsMark(record.Suffix)))
                    {
                        preload.NeedTombstone(record.Entry, record.Suffix);
                    }
                }
            }

            preload.Load();
            return new KeptKey(preload.Release);
        }
        catch
        {
            preload.Release();
            throw;
        }
    }

    private void Load(Preload preload, IReadOnlyList<KeyPart> parts, int bytesMax)
    {
        foreach (KeyPart part in parts.TakeWhile(_ => preload.LoadedBytes < bytesMax))
        {
            // First the key, then its records.
            for (int pass = 0; pass < 2; pass++)
            {
                lock (data.ShardOf(part.Key.Partition).Lock)
                {
                    if (preload.NeedKey(part.Key.Partition, part.Key.Name) is { } entry)
                    {
                        preload.Pin(entry);
                        if (KeyRange.HasValueFrom(data.Types, part.From))
                        {
                            preload.NeedValue(entry);
                        }

                        preload.NeedRange(entry, part.From, part.IsOneRecord ? [.. part.From, 0] : null, bytesMax);
                    }
                }

                preload.Load();
            }
        }
    }
}
