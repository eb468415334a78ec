using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Applies a journaled FLUSHDB or FLUSHALL without looking at any key; all shards are locked. A slice whose records the flush vector
/// certainly covers is dropped. Any other joins the <see cref="UnsweptSlices"/>.
/// </summary>
internal sealed class FlushCommit(KeyspaceData data, CausalContext context, ChangeCommit changes)
{
    /// <param name="flush">The flush.</param>
    /// <param name="isOwn">Whether this node made it, so that it covers everything here.</param>
    /// <returns>The spaces that were dropped whole.</returns>
    public List<int> Apply(PendingClear flush, bool isOwn)
    {
        Array.ForEach(data.Shards, static shard => shard.AssertLocked());
        ClearVector vector = flush.Vector;
        data.Unswept.LatestFlush++;
        List<int> emptied = vector.Space is null && data.Unswept.IsEmpty && (isOwn || CoversAll(vector)) ? DropAll() : [];
        foreach (int space in data.Partitions.Spaces)
        {
            if ((vector.Space ?? space) == space && Apply(space, vector, isOwn))
            {
                emptied.Add(space);
            }
        }

        if (vector.Space is null && data.Unswept.IsEmpty)
        {
            data.Databases.Clear();
        }

        // After the slices are marked, which keeps it from being forgotten.
        context.Clears.Add(flush);

        // A key of an unswept slice may survive, so its clients are told by the sweep.
        bool IsDropped(byte[] name) => vector.Reaches(name) && !data.Unswept.Contains(StoredName.SpaceOf(name), KeyspaceData.PartitionOf(name));
        foreach (Shard shard in data.Shards)
        {
            shard.Watches.ChangeExisting(IsDropped);
            shard.Waiters.OfferLoss(IsDropped);
            shard.TrimFilter();
        }

        data.Subscriptions?.NoteFlush(vector.Space);
        data.Checkpoints.Ask();
        return emptied;
    }

    /// <summary>Dropping the slices one by one would take 2 ms for each database.</summary>
    private List<int> DropAll()
    {
        List<int> spaces = [];
        foreach (int space in data.Partitions.Spaces)
        {
            bool[] isDropped = new bool[Limits.Partitions];
            isDropped.AsSpan().Fill(true);
            data.Purge.Request(space, isDropped, withDeadlines: spaces.Count == 0);
            spaces.Add(space);
        }

        data.DropAll();
        return spaces;
    }

    [MethodImpl(MethodImplOptions.NoOptimization)]
    private bool CoversAll(ClearVector vector)
    {
        Stamp common = SliceCoverage.CoveredThrough(context, context.Applied.Base, vector.Common);
        bool covers = true;
        for (ushort partition = 0; covers && partition < Limits.Partitions; partition++)
        {
            data.Partitions.FindNewest(partition, out Stamp written, out Stamp changed);
            covers = IsCovered(partition, data.Partitions.Keys[partition], written, changed, vector.In(partition), common);
        }

        return covers;
    }

    /// <remarks>Not optimized, or the JIT would recompile its loops while all shards are locked, which takes ten times as long as they do.</remarks>
    [MethodImpl(MethodImplOptions.NoOptimization)]
    private bool Apply(int space, ClearVector vector, bool isOwn)
    {
        bool isWhole = true;
        bool[] isDropped = new bool[Limits.Partitions];
        Stamp common = SliceCoverage.CoveredThrough(context, context.Applied.Base, vector.Common);
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            isWhole &= isDropped[partition] = isOwn || IsCovered(space, partition, vector.In(partition), common);
        }

        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            // No command makes a Redis replica drop a slice, so it is sent the deletes of the sweep.
            if (!isWhole && data.Partitions.Find(space, partition) is { } slice &&
                (!isDropped[partition] || slice.SharesObjects || changes.Propagate is not null))
            {
                isDropped[partition] = false;
                data.Unswept.Add(slice);
                data.ShardOf(partition).QueuePartition(partition);
            }
            else
            {
                data.Drop(space, partition);
            }
        }

        if (isWhole)
        {
            data.Partitions.Remove(space);
        }

        data.Purge.Request(space, isDropped, withDeadlines: data.Partitions.Spaces.Length == 0);
        return isWhole;
    }

    private bool IsCovered(int space, ushort partition, VersionVector vector, Stamp common) =>
        data.Partitions.Find(space, partition) is not { } slice ||
        IsCovered(partition, data.CountIn(space, partition), slice.WrittenThrough, slice.ChangedThrough, vector, common);

    private bool IsCovered(ushort partition, long keys, Stamp written, Stamp changed, VersionVector vector, Stamp common) =>
        (keys == 0 && !data.Tombstones.HasIn(partition) && !data.Hidden.HasIn(partition)) || SliceCoverage.IsCovered(context, partition, written, changed, vector, common);
}
