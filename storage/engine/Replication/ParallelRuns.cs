using System.Numerics;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Decides which of a peer's entries are applied as a <see cref="ParallelRun"/>. A run keeps clients and other peers out of
/// its shards and wakes threads, so it is only for a stream that one thread cannot keep up with.</summary>
internal sealed class ParallelRuns(KeyspaceData data, CausalContext context, JournalLog journal, ChangeCommit changes, Pool<EntryApplier> appliers)
{
    /// <summary>One thread needs several milliseconds for this much.</summary>
    private const int BacklogBytesMin = 256 * 1024;

    /// <summary>Fewer entries take less time than waking a thread for them.</summary>
    private const int EntriesPerThread = 48;

    private readonly Pool<RunPlan> _plans = new(() => new RunPlan(data));
    private long _appliedEntries;

    /// <summary>Whether any two entries form a run, and each shard gets a thread, so that tests with few writes meet runs.</summary>
    public bool IsEager { get; set; }

    /// <summary>The entries that were applied in runs.</summary>
    public long AppliedEntries => Interlocked.Read(ref _appliedEntries);

    /// <summary>Whether a stream should try runs while so many of its bytes wait.</summary>
    public bool AreWanted(long backlogBytes) => (IsEager || backlogBytes >= BacklogBytesMin) && !changes.ExposesOrder;

    /// <summary>Applies the first entries as a run, if there are enough. The <see cref="ApplyLock"/> is held.</summary>
    /// <param name="origin">The origin of the stream.</param>
    /// <param name="entries">The rest of a batch.</param>
    /// <param name="latest">The newest acceptable timestamp.</param>
    /// <returns>The number and length of the applied entries, and the length of all that were planned.</returns>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed. The vector covers none of the entries.</exception>
    public (int Count, int Bytes, int PlannedBytes) Apply(Origin origin, ReadOnlyMemory<byte> entries, Stamp latest)
    {
        RunPlan plan = _plans.Rent();
        plan.Read(origin, entries.Span);
        int threads = plan.Count / (IsEager ? 1 : EntriesPerThread);
        int count = 0;
        if (threads > 1)
        {
            int helpers = data.Jobs.IsInline ? 0 : Math.Min(threads, BitOperations.PopCount(plan.Shards)) - 1;
            count = new ParallelRun(data, context, journal, appliers, plan, origin, entries, latest).Apply(helpers);
            Interlocked.Add(ref _appliedEntries, count);
            GiveWay(plan.Shards);
        }

        (int, int, int) result = (count, plan.OffsetOf(count), plan.OffsetOf(plan.Count));
        _plans.Return(plan);
        return result;
    }

    /// <summary>Runs follow each other, and the locks are not fair.</summary>
    private void GiveWay(ulong shards)
    {
        Thread.Yield();
        for (; shards != 0; shards &= shards - 1)
        {
            data.Shards[BitOperations.TrailingZeroCount(shards)].Queue.GiveWay();
        }
    }
}
