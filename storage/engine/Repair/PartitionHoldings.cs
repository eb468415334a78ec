using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Takes partitions over and gives them up: the applied vectors first, which say what may be missing, then the
/// data. What is done is in the journal before it is done.</summary>
internal sealed class PartitionHoldings(
    KeyspaceData data, CausalContext context, JournalLog journal, HeldPartitions held, StreamCursors cursors,
    CopyStamps copies, PartitionSweeper sweeper, ApplyLock applyLock)
    : IPartitionHoldings
{
    private readonly RecordWriter _body = new();

    public PartitionSet Held => held.All;

    public PartitionSet Attached => context.Applied.Attached;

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
        }
    }

    /// <summary>Own writes up to here are in memory, those of the lock's shard included, which is held.</summary>
    private Dot Own => new(context.ClosedStamp(), context.Origin);

    /// <summary>What this node has deleted since the owners confirmed stays, as what it has written does.</summary>
    private void DropClears(ushort partition, Stamp written) =>
        context.Clears.Drop(partition, clear => clear.NewestBy(context.Origin.Node) <= written);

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

        bool freesSpace = change.What is HoldingEvent.Detached or HoldingEvent.Dropped;
        return partitions.Count == 0 ||
            journal.TryAppend(_body.Written, partitions.Count, Stamp.Zero, Stamp.Zero, default, usesReserve: freesSpace) >= 0;
    }
}
