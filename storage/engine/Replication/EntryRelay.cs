using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The engine's side of relays: reads other nodes' entries from the journal, and applies those that a peer has read.</summary>
internal sealed class EntryRelay(CausalContext context, JournalLog journal, BatchServices services) : IEntryRelay
{
    private long _appliedEntries;

    public int Version => context.Applied.Version;

    public long AppliedEntries => Interlocked.Read(ref _appliedEntries);

    /// <summary>Ends the replay. The journal does not record which entries were skipped, so nothing from before the start is relayed.</summary>
    public void Open()
    {
        foreach (Origin origin in context.Applied.Origins)
        {
            context.Relayable.Exclude(origin, context.Clock.Last);
        }
    }

    public (Stamp After, PartitionSet Partitions) FindMissing(Origin origin) =>
        IsForeign(origin) ? context.Applied.FindMissing(origin) : (Stamp.Zero, PartitionSet.None);

    public IPendingBatch Receive(Origin origin, Stamp after, int version, Stamp closed, ReadOnlyMemory<byte> entries)
    {
        context.Origins.Admit(origin);
        if (after > context.Applied.StreamedOf(origin))
        {
            // Repair has brought the writes in between.
            context.Relayable.Exclude(origin, after);
        }

        // A refused publication is reported to its writer with a position in the writer's journal.
        long cursor = services.Cursors.Of(origin.Node).Position;
        return new StreamBatch(services, new RelayedEntries(this, version), origin, new JournalRange(cursor, cursor, closed), entries);
    }

    public long Locate(Origin origin, Stamp after) => IsForeign(origin) ? context.Relayable.Locate(origin, after, journal) : -1;

    public JournalRange? Read(Origin origin, Stamp after, PartitionSet wanted, long from, int bytesMax, RecordWriter entries)
    {
        // In this order, whatever the timestamp covers lies before the position.
        Stamp streamed = context.Applied.StreamedOf(origin);
        long end = journal.End;
        PartitionSet attached = context.Applied.Attached;
        Stamp closed = Stamp.Zero;
        bool take(ReadOnlySpan<byte> entry)
        {
            if (JournalEntry.OriginOf(entry) != origin || JournalEntry.StampOf(entry) <= after)
            {
                return true;
            }

            if (entries.Length > 0 && entries.Length + entry.Length > bytesMax)
            {
                return false;
            }

            int start = entries.Length;
            ReplicatedEntry.Write(entries, entry, wanted);
            if (!attached.IsAll && entries.Length > start)
            {
                // The journal does not record whether the writer left records out.
                ReplicatedEntry.MarkPartial(entries, start);
            }

            closed = Stamp.Max(closed, JournalEntry.ClosedOf(entry));
            return true;
        }

        long to = wanted.IsWithin(attached) ? TryScan(from, take) : -1;

        // Checked last, since an apply thread may have skipped an entry meanwhile.
        return to < 0 || Locate(origin, after) < 0 ? null : new JournalRange(from, to, to >= end ? Stamp.Max(closed, streamed) : closed);
    }

    private long TryScan(long from, EntryTaker take)
    {
        try
        {
            return journal.ReadWhile(from, JournalReader.BytesReadMax, take);
        }
        catch (RecordFormatException)
        {
            // The position comes from a peer, and may not be the start of an entry.
            return -1;
        }
    }

    /// <summary>A node's own journal entries are its stream, so it cannot take back those that it has lost.</summary>
    private bool IsForeign(Origin origin) => origin.Node != 0 && origin.Node != context.Origin.Node;

    private sealed class RelayedEntries(EntryRelay relay, int version) : IEntrySource
    {
        public bool IsNext(Origin origin, JournalRange range) => relay.Version == version;

        public void NoteEntries(int count) => Interlocked.Add(ref relay._appliedEntries, count);
    }
}
