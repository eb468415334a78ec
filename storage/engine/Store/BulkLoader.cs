using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Gives keys of peers to the store as they are. No journal tells of them, so they count only once the store has them for good:
/// <code>
/// rows are made > a checkpoint notes the writes heard of > the store takes rows and digests > memory counts them > the rest is joined
/// </code>
/// A crash in between leaves records that no vector covers, as a comparison does that broke off.
/// </summary>
/// <remarks>Nobody may make a key meanwhile, for memory would take it for one that the store has not. So it keeps peers and
/// checkpoints out, and has writes refused.</remarks>
/// <param name="data">The data.</param>
/// <param name="context">What is applied.</param>
/// <param name="store">The store.</param>
/// <param name="journal">Knows what room the disk has.</param>
/// <param name="tombstones">What records hold that no reader sees.</param>
/// <param name="rounds">The checkpoints.</param>
/// <param name="exchange">Joins what cannot be loaded.</param>
/// <param name="isJournalFollowed">Whether a backup or a Redis relies on hearing of every change.</param>
/// <param name="applyLock">Excludes peers' writes.</param>
internal sealed class BulkLoader(
    KeyspaceData data, CausalContext context, IStore store, JournalLog journal, Tombstones tombstones,
    CheckpointRounds rounds, PartitionExchange exchange, Func<bool> isJournalFollowed, ApplyLock applyLock) : IBulkLoader
{
    private readonly WriteBatch _batch = new();
    private readonly HashSet<ulong> _known = [];

    /// <remarks>Half of a checkpoint's, since more chunks wait beside it.</remarks>
    public long BatchBytes => rounds.BatchBytes / 2;

    public ApplyOutcome Load(IReadOnlyList<PartitionChunks> partitions)
    {
        if (partitions.Any(chunks => chunks.Theirs.Newest > context.LatestAcceptable))
        {
            return ApplyOutcome.TooEarly;
        }

        foreach ((PartitionChunks of, ReadOnlyMemory<byte> chunk) in rounds.Between(() => LoadNew(partitions), CancellationToken.None))
        {
            if (exchange.Join(of.Partition, chunk.Span, of.Theirs) is not ApplyOutcome.Applied and var obstacle)
            {
                return obstacle;
            }
        }

        return ApplyOutcome.Applied;
    }

    public void End() => rounds.Between(store.EndLoads);

    private static IEnumerable<ReadOnlyMemory<byte>> ChunksOf(PartitionChunks partition)
    {
        foreach (ReadOnlyMemory<byte> piece in partition.Pieces)
        {
            for (ReadOnlyMemory<byte> rest = piece; !rest.IsEmpty;)
            {
                var reader = new RecordReader(rest.Span);
                int length = reader.ReadBytes(reader.ReadLength()).Length;
                ReadOnlyMemory<byte> chunk = rest.Slice(reader.Position - length, length);
                rest = rest[reader.Position..];
                yield return chunk;
            }
        }
    }

    /// <returns>The chunks that are left to be joined.</returns>
    private List<LeftChunk> LoadNew(IReadOnlyList<PartitionChunks> partitions)
    {
        long bytes = partitions.Sum(static chunks => chunks.Pieces.Sum(static piece => (long)piece.Length));
        if (isJournalFollowed() || data.Purge.IsPending || journal.Room.Grant(bytes) == 0)
        {
            return [.. partitions.SelectMany(ChunksOf, static (of, chunk) => new LeftChunk(of, chunk))];
        }

        using (applyLock.Exclusive())
        {
            applyLock.BeginScan();
            data.Loads.Begin();
            try
            {
                List<LeftChunk> left = [];
                var rows = new LoadedRows(data, context, tombstones, _batch);
                LoadedPartition[] loaded = [.. partitions.Select(chunks => Add(rows, chunks, left)).Where(one => one.Hashes.Count > 0)];
                if (loaded.Length > 0)
                {
                    Commit(rows, loaded);
                }

                return left;
            }
            finally
            {
                _batch.Clear();
                data.Loads.End();
                applyLock.EndScan();
            }
        }
    }

    private LoadedPartition Add(LoadedRows rows, PartitionChunks chunks, List<LeftChunk> left)
    {
        var partition = new LoadedPartition(chunks.Partition, context.AppliedIn(chunks.Partition));
        _known.Clear();
        foreach (ReadOnlyMemory<byte> bytes in ChunksOf(chunks))
        {
            KeyChunk chunk = KeyChunk.Read(bytes.Span);
            ulong hash = data.HashOf(chunks.Partition, chunk.Name);
            if (StoredName.IsHidden(chunk.Name) || !_known.Add(hash) || Exists(hash, chunk.Name) || !rows.TryAdd(partition, chunk, hash))
            {
                left.Add(new LeftChunk(chunks, bytes));
            }
        }

        return partition;
    }

    /// <summary>Keys are checked one by one, because every node orders them by a hash seed of its own.</summary>
    private bool Exists(ulong hash, ReadOnlySpan<byte> name)
    {
        ushort partition = KeyHash.PartitionOf(hash);
        Shard shard = data.ShardOf(partition);

        // Taking the lock also waits for calls that began before writes were refused.
        lock (shard.Lock)
        {
            if (shard.Has(hash, name))
            {
                return true;
            }

            if (!shard.MayHaveCold(hash, name))
            {
                return false;
            }
        }

        return store.Get(StorageKeys.Head(StoredName.SpaceOf(name), hash, name)) is not null;
    }

    private void Commit(LoadedRows rows, LoadedPartition[] loaded)
    {
        foreach (LoadedPartition partition in loaded)
        {
            context.Clock.Observe(partition.Heard.Newest);
            context.Mention(partition.Partition, partition.Heard);
        }

        // This also records the object IDs that the rows use.
        rounds.Run(watermark: null);
        foreach (LoadedPartition partition in loaded)
        {
            partition.Added = rows.Close(partition.Partition, store);
            Array.ForEach(partition.Added, added => data.Subscriptions?.SaveLoad(added.Space, partition.Partition, _batch));
        }

        _batch.Sort();
        store.Load(_batch);
        Array.ForEach(loaded, Confirm);
        data.StoredDeadlines.NoteCheckpoint(rows.FirstDeadline);
    }

    private void Confirm(LoadedPartition partition)
    {
        Shard shard = data.ShardOf(partition.Partition);
        lock (shard.Lock)
        {
            Array.ForEach(partition.Added, added => data.AddStored(added.Space, partition.Partition, added.Slice));
            data.Partitions.BoundByClock(partition.Partition);
            partition.Hashes.ForEach(shard.NoteStored);
            shard.StoreVersion++;

            // Who has looked for a key meanwhile has noted that it is absent.
            shard.Table.OfPartition(partition.Partition).Where(static entry => entry is { IsBlank: true, IsDirty: false }).ToList()
                .ForEach(shard.Drop);
            Array.ForEach(partition.Added, added => data.Subscriptions?.NoteLoad(added.Space, partition.Partition));
        }
    }

    private readonly record struct LeftChunk(PartitionChunks Of, ReadOnlyMemory<byte> Chunk);
}
