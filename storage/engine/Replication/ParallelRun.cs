using System.Numerics;
using System.Runtime.ExceptionServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Applies consecutive entries of a peer on several threads, as if they were one transaction. Nobody can tell that from applying them in order.
/// <code>
/// 1. each thread   locks the next free shard, and checks its entries; one that cannot be joined at once ends the run
/// 2. one thread    journals the entries in their order
/// 3. each thread   joins the entries of its shards
/// 4. one thread    raises the applied vector; then all unlock
/// </code>
/// </summary>
/// <remarks>The calling thread takes part, and takes every shard that no helper has taken. So it never waits for a helper to start.</remarks>
#pragma warning disable CA1001 // The barrier has no wait handle.
internal sealed class ParallelRun(
    KeyspaceData data, CausalContext context, JournalLog journal, Pool<EntryApplier> appliers, RunPlan plan, Origin origin,
    ReadOnlyMemory<byte> entries, Stamp latest) : IThreadPoolWorkItem
#pragma warning restore CA1001
{
    /// <summary>The holder of a shard may be a script, and the shards before it are locked meanwhile.</summary>
    private const int PatienceMilliseconds = 1;

    /// <summary>One round of unloading makes up for so many entries.</summary>
    private const int EntriesPerUnload = 8;

    private readonly Lock _lock = new();
    private Barrier _barrier = null!;
    private ulong _free = plan.Shards;
    private volatile int _count = plan.Count;
    private volatile Exception? _failure;

    /// <param name="helpers">The number of threads of the pool that are asked to take part.</param>
    /// <returns>The number of applied entries.</returns>
    public int Apply(int helpers)
    {
        _barrier = new Barrier(0, EndStep);
        Work(helpers);
        if (_failure is not null)
        {
            ExceptionDispatchInfo.Throw(_failure);
        }

        return _count;
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            Work(helpers: 0);
        }
        catch (OutOfMemoryException)
        {
            // It holds no shard, so the run does without it.
        }
    }

    private void Work(int helpers)
    {
        EntryApplier applier = appliers.Rent();
        ulong locked = 0;
        if (TryTakeShard(ref locked, isFirst: true) is { } first)
        {
            TakePart(applier, first, locked, helpers);
        }

        appliers.Return(applier);
    }

    private void TakePart(EntryApplier applier, Shard first, ulong locked, int helpers)
    {
        try
        {
            for (int i = 0; i < helpers; i++)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }

            for (Shard? shard = first; shard is not null; shard = TryTakeShard(ref locked, isFirst: false))
            {
                Check(applier, shard);
            }

            _barrier.SignalAndWait();
            for (ulong left = locked; left != 0; left &= left - 1)
            {
                Join(applier, FirstOf(left));
            }

            _barrier.SignalAndWait();
        }
        catch (OutOfMemoryException e)
        {
            // The other threads would wait for this one, with their shards locked.
            RecordJoins.Abort(e);
        }

        for (; locked != 0; locked &= locked - 1)
        {
            FirstOf(locked).Lock.Exit();
        }
    }

    /// <summary>The threads take turns here, so together they lock the shards in ascending order, like one call.</summary>
    private Shard? TryTakeShard(ref ulong locked, bool isFirst)
    {
        lock (_lock)
        {
            if (_free == 0)
            {
                return null;
            }

            if (isFirst)
            {
                _barrier.AddParticipant();
            }

            Shard shard = FirstOf(_free);
            _free &= _free - 1;
            int index = plan.NextOf(shard, from: 0);
            if (index < _count && shard.Lock.TryEnter(PatienceMilliseconds))
            {
                locked |= 1UL << shard.Index;
            }
            else
            {
                EndBefore(index);
            }

            return shard;
        }
    }

    private void Check(EntryApplier applier, Shard shard)
    {
        int index = plan.NextOf(shard, from: 0);
        try
        {
            for (int fetched = index; index < _count; index = plan.NextOf(shard, index + 1))
            {
                fetched = index == fetched ? Prefetch(shard, index) : fetched;
                if (!applier.CanJoinAtOnce(EntryAt(index), latest))
                {
                    break;
                }
            }
        }
#pragma warning disable CA1031 // It is thrown again when the entry is applied alone.
        catch (Exception)
#pragma warning restore CA1031
        {
            applier.Preload.Release();
        }

        EndBefore(index);
    }

    /// <returns>The next entry of the shard that was not prefetched.</returns>
    private int Prefetch(Shard shard, int index)
    {
        var keys = new KeysAhead(data, areWritten: true);
        for (int i = 0; i < KeysAhead.Together && index < plan.Count; i++, index = plan.NextOf(shard, index + 1))
        {
            keys.Add(EntryAt(index).FirstKey);
        }

        keys.Fetch();
        return index;
    }

    /// <summary>Runs on the last thread that arrives at the barrier.</summary>
    private void EndStep(Barrier barrier)
    {
        if (barrier.CurrentPhaseNumber == 0)
        {
            Journal();
        }
        else if (_failure is null)
        {
            context.Applied.RaiseStream(origin, plan.ClosedBefore(_count));
        }
    }

    private void Journal()
    {
        Stamp newest = Stamp.Zero;
        for (int index = 0; index < _count; index++)
        {
            newest = Stamp.Max(newest, EntryAt(index).Stamp);
        }

        int count = 0;
        try
        {
            context.Clock.Observe(newest);
            context.Relayable.Add(origin, newest, journal);
            while (count < _count && EntryAt(count).AppendTo(journal, mayWait: true) >= 0)
            {
                count++;
            }
        }
#pragma warning disable CA1031 // It is thrown again when the entry is applied alone.
        catch (Exception)
#pragma warning restore CA1031
        {
            // The entries before it are journaled, and have to be joined.
        }

        _count = count;
    }

    /// <summary>Nothing is unloaded before the last entry, because the check has found their keys in memory.</summary>
    private void Join(EntryApplier applier, Shard shard)
    {
        try
        {
            int joined = 0;
            for (int index = plan.NextOf(shard, from: 0); index < _count; index = plan.NextOf(shard, index + 1), joined++)
            {
                shard.JoinedInRun = new Dot(plan.ClosedBefore(index), origin);
                applier.JoinInRun(EntryAt(index), shard, plan.ClosedBefore(_count));
            }

            for (; joined > 0; joined -= EntriesPerUnload)
            {
                data.Memory.EvictExcess(shard);
            }
        }
#pragma warning disable CA1031 // The caller throws it.
        catch (Exception e)
#pragma warning restore CA1031
        {
            (_failure, context.HalfAppliedBefore) = (e, journal.End);
        }

        shard.JoinedInRun = default;
    }

    private void EndBefore(int index)
    {
        lock (_lock)
        {
            _count = Math.Min(_count, index);
        }
    }

    private ReplicatedEntry EntryAt(int index) => ReplicatedEntry.Read(entries.Span[plan.OffsetOf(index)..]);

    private Shard FirstOf(ulong shards) => data.Shards[BitOperations.TrailingZeroCount(shards)];
}
