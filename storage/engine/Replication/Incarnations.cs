using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Lets the node write under another incarnation from now on, when peers may know writes of the old one that
/// were lost here.</summary>
internal sealed class Incarnations(
    CausalContext context, ShardLocks locks, JournalLog journal, IncarnationStarts starts, CopyStamps copies)
{
    /// <summary>Up to when the node had its own writes when it was opened.</summary>
    public Stamp ClosedAtOpen { get; private set; }

    /// <summary>Where the journal ended when the node was opened.</summary>
    public long EndAtOpen { get; private set; }

    /// <summary>The node is open: what it writes next is new.</summary>
    public void Open()
    {
        ClosedAtOpen = context.Applied.BaseOf(context.Origin);
        EndAtOpen = Math.Max(journal.End, JournalSegment.HeaderBytes);
        context.Applied.BeginOwn(context.Origin, context.Clock.Last);
    }

    /// <summary>Takes an incarnation, unless it is an old one.</summary>
    /// <param name="incarnation">The number.</param>
    /// <param name="isComplete">Whether all that was written under the old one is here.</param>
    /// <returns>Whether it was taken.</returns>
    public bool TryTake(ushort incarnation, bool isComplete)
    {
        locks.Enter(locks.All);
        try
        {
            Origin old = context.Origin;
            if (incarnation <= old.Incarnation)
            {
                return false;
            }

            // Only what was known of the old origin at the start is surely complete after a loss.
            Stamp closed = isComplete ? context.ClosedStamp() : ClosedAtOpen;
            context.Applied.RaiseStream(old, closed);
            if (!isComplete)
            {
                MentionOwn();
            }

            // Whoever reads on learns that nothing of the old origin is left out.
            journal.TryAppend([], records: 0, Stamp.Zero, context.Applied.BaseOf(old), old);

            context.Origin = new Origin(old.Node, incarnation);
            context.Origins.Add([context.Origin]);
            context.Applied.BeginOwn(context.Origin, Stamp.Zero);
            starts.Add(incarnation, journal.End);
            copies.BeginIncarnation();
            return true;
        }
        finally
        {
            locks.Leave(locks.All);
        }
    }

    /// <summary>Notes what this node wrote since it was opened as beyond the vector.</summary>
    private void MentionOwn()
    {
        journal.Read(EndAtOpen, (entry, _) =>
        {
            if (JournalEntry.OriginOf(entry) == context.Origin)
            {
                JournalEntry.RecordEnumerator records = JournalEntry.Records(entry);
                while (records.MoveNext())
                {
                    if (records.Partition != JournalEntry.EveryPartition)
                    {
                        var dot = new Dot(JournalEntry.StampOf(entry), context.Origin);
                        context.Applied.Mention(records.Partition, dot);
                    }
                }
            }
        });
    }
}
