using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Takes partitions over and gives them up: the applied vectors first, which say what may be missing, then the
/// data. What is done is in the journal before it is done.</summary>
internal sealed class PartitionHoldings(
    KeyspaceData data, CausalContext context, JournalLog journal, HeldPartitions held, StreamCursors cursors,
    CopyStamps copies, PartitionSweeper sweeper, StoreDamage damage, ShardLocks locks, ApplyLock applyLock)
    : IPartitionHoldings
{
    private readonly RecordWriter _body = new();
    private readonly TaskCompletionSource _restart = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile PartitionSet _toDiscard = PartitionSet.None;

    /// <summary>Completes when there is work for <see cref="Close"/>.</summary>
    public Task WhenRestartDue => _restart.Task;

    public PartitionSet Held => held.All;

    public PartitionSet Attached => context.Applied.Attached;

    public PartitionSet Damaged => damage.Partitions;

    public PartitionSet Discarded => held.Discarded;

    public bool IsHeld(ushort partition) => held.Contains(partition);

    public bool IsWhole(ushort partition, IEnumerable<Origin> writers) =>
        context.Applied.IsContinuous(partition, context.Origin, writers as Origin[] ?? [.. writers]);

    public void HoldNothing()
    {
        using (applyLock.Exclusive())
        {
            if (TryAppend([JournalEntry.EveryPartition], new HoldingChange(HoldingEvent.HeldNothing, default)))
            {
                SetHeld(PartitionSet.All.Members, isHeld: false);
            }
        }
    }

    public bool Hold(IReadOnlyCollection<ushort> partitions)
    {
        using (applyLock.Exclusive())
        {
            if (!TryAppend(partitions, new HoldingChange(HoldingEvent.Held, default)))
            {
                return false;
            }

            TakeOver(partitions);
            return true;
        }
    }

    public bool Detach(IReadOnlyCollection<ushort> partitions)
    {
        using (applyLock.Exclusive())
        {
            if (!TryAppend(partitions, new HoldingChange(HoldingEvent.Detached, default)))
            {
                return false;
            }

            SetHeld(partitions, isHeld: false);
            foreach (ushort partition in partitions)
            {
                lock (data.ShardOf(partition).Lock)
                {
                    context.Applied.Detach(partition, Own);
                    copies.NoteWritten(partition, context.Clock.Last);
                }
            }

            return true;
        }
    }

    public bool TryAttach(ushort partition)
    {
        using (applyLock.Exclusive())
        {
            if (!held.Contains(partition) || !context.Applied.TryAttach(partition, context.Origin, cursors.Nodes))
            {
                return false;
            }

            if (held.Discarded.Contains(partition))
            {
                held.Discarded = held.Discarded.Except(PartitionSet.Of([partition]));
            }

            // Earlier entries were journaled without their records of this partition.
            VersionVector earlier = context.Applied.In(partition);
            context.Applied.JoinStreamedInto(earlier);
            foreach ((Origin origin, Stamp stamp) in earlier.Entries)
            {
                context.Relayable.Exclude(origin, stamp);
            }

            return true;
        }
    }

    public bool Drop(IReadOnlyCollection<ushort> partitions, Stamp written)
    {
        using (applyLock.Exclusive())
        {
            Invariant.That(!partitions.Any(context.Applied.IsAttached), "what streams bring is not dropped");
            if (!TryAppend(partitions, new HoldingChange(HoldingEvent.Dropped, written)))
            {
                return false;
            }

            foreach (ushort partition in partitions)
            {
                lock (data.ShardOf(partition).Lock)
                {
                    context.Applied.Reset(partition, Own);
                    DropClears(partition, written);
                }

                copies.NoteDropped(partition, context.Clock.Last);
                held.AddDropped(partition, written);
            }

            return true;
        }
    }

    /// <remarks>The rows of a slice that shares objects cannot be range-deleted.</remarks>
    public void DiscardAtRestart(PartitionSet partitions)
    {
        _toDiscard = partitions.Filter(partition => !data.Partitions.SlicesOf(partition).Any(static one => one.Slice.SharesObjects));
        if (_toDiscard.Count > 0)
        {
            _restart.TrySetResult();
        }
    }

    /// <summary>Carries out <see cref="DiscardAtRestart"/>. No calls or jobs run any more, so nobody sees the keys as absent.</summary>
    /// <returns>The number of partitions that it has discarded.</returns>
    public int Close()
    {
        ushort[] partitions = [.. _toDiscard.Members];
        using (applyLock.Exclusive())
        {
            if (partitions.Length == 0 || !TryAppend(partitions, new HoldingChange(HoldingEvent.Discarded, default)))
            {
                return 0;
            }

            Discard(partitions, Own);
            return partitions.Length;
        }
    }

    public bool IsDropping(ushort partition) => held.IsDropped(partition);

    public bool TryPrepare(ushort partition)
    {
        if (held.IsDropped(partition))
        {
            sweeper.Hurry();
        }

        return held.TryPrepare(partition);
    }

    public long KeysIn(ushort partition) => Volatile.Read(ref data.Partitions.Keys[partition]);

    /// <summary>Does again what the journal tells of.</summary>
    public void Replay(ushort partition, HoldingChange change)
    {
        var own = new Dot(context.Applied.BaseOf(context.Origin), context.Origin);
        switch (change.What)
        {
            case HoldingEvent.HeldNothing:
                SetHeld(PartitionSet.All.Members, isHeld: false);
                break;
            case HoldingEvent.Held:
                TakeOver([partition]);
                break;
            case HoldingEvent.Detached:
                SetHeld([partition], isHeld: false);
                context.Applied.Detach(partition, own);
                break;
            case HoldingEvent.Dropped:
                context.Applied.Reset(partition, own);
                DropClears(partition, change.Written);
                sweeper.SweepNow(partition, change.Written);
                break;
            case HoldingEvent.Discarded:
                Discard([partition], own);
                break;
        }
    }

    /// <summary>Own writes up to here are in memory, those of the lock's shard included, which is held.</summary>
    private Dot Own => new(context.ClosedStamp(), context.Origin);

    /// <summary>What this node has deleted since the owners confirmed stays, as what it has written does.</summary>
    private void DropClears(ushort partition, Stamp written) =>
        context.Clears.Drop(partition, clear => clear.NewestBy(context.Origin.Node) <= written);

    /// <summary>Drops the slices as a flush does, which reads no key.</summary>
    private void Discard(ushort[] partitions, Dot own)
    {
        held.Discarded = held.Discarded.Union(PartitionSet.Of(partitions).Intersect(held.All));
        SetHeld(partitions, isHeld: false);
        locks.Enter(locks.All);
        try
        {
            foreach (ushort partition in partitions)
            {
                context.Applied.Reset(partition, own);
                DropClears(partition, Stamp.Latest);
            }

            // Unused spaces too: a damaged block that spans them is passed only once all its range is deleted.
            for (int last = data.LastSpace, space = last; space >= 0; space--)
            {
                bool[] isDropped = new bool[Limits.Partitions];
                foreach (ushort partition in partitions)
                {
                    data.Drop(space, partition);
                    isDropped[partition] = true;
                }

                data.Purge.Request(space, isDropped, withDeadlines: false, isLastSpace: space == last);
            }
        }
        finally
        {
            locks.Leave(locks.All);
        }
    }

    private void TakeOver(IReadOnlyCollection<ushort> partitions)
    {
        foreach (ushort partition in partitions)
        {
            context.Applied.MentionFormer(partition);
        }

        SetHeld(partitions, isHeld: true);
    }

    private void SetHeld(IEnumerable<ushort> partitions, bool isHeld)
    {
        held.Set(partitions, isHeld);
        data.Subscriptions?.Follow(held.All);
    }

    private bool TryAppend(IReadOnlyCollection<ushort> partitions, HoldingChange change)
    {
        _body.Clear();
        foreach (ushort partition in partitions)
        {
            change.Append(_body, partition);
        }

        bool freesSpace = change.What is HoldingEvent.Detached or HoldingEvent.Dropped or HoldingEvent.Discarded;
        return partitions.Count == 0 ||
            journal.TryAppend(_body.Written, partitions.Count, Stamp.Zero, Stamp.Zero, default, usesReserve: freesSpace) >= 0;
    }
}
