using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;

namespace Marekvs.Storage.Engine;

/// <summary>A snapshot of the store, and the journal from its watermark without the writes after a cut.</summary>
/// <remarks>Entries of repair mix writes of any age, so they cannot be cut. They all precede the snapshot, because repair is suspended.</remarks>
/// <param name="context">What is applied.</param>
/// <param name="journal">The journal.</param>
/// <param name="partitions">The partitions.</param>
/// <param name="rows">Their rows.</param>
/// <param name="stored">The records that the rows include. A restore has another journal, and could not tell.</param>
/// <param name="position">The watermark of the rows.</param>
/// <param name="retain">Sets the first position that is still needed.</param>
/// <param name="resume">Lets repair continue; called once.</param>
internal sealed class PartitionSnapshot(
    CausalContext context, JournalLog journal, PartitionSet partitions, PartitionRows rows, StoredWrites stored, long position,
    Action<long> retain, Action resume) : IPartitionSnapshot
{
    private long _position = position;
    private long _end;
    private Stamp? _cut;

    public Stamp Newest { get; } = Stamp.Max(context.Clock.Last, context.Applied.Newest);

    public VersionVector? TryCut(Stamp cut, IReadOnlyCollection<Origin> writers)
    {
        if (_cut is not null || cut < Newest || cut > Stamp.Max(Newest, context.LatestAcceptable))
        {
            throw new IOException("the cut is out of range; check the nodes' clocks");
        }

        context.Clock.Observe(cut);
        Origin own = context.Origin;
        if (context.ClosedStamp() < cut || writers.Any(writer => writer.Node != own.Node && Least(writer) < cut))
        {
            return null;
        }

        var included = new VersionVector();
        foreach (Origin origin in context.Applied.Origins.Append(own))
        {
            included.Raise(origin, origin.Node == own.Node ? cut : Stamp.Min(cut, Least(origin)));
        }

        _end = journal.End;
        if (!partitions.Members.All(context.Presence.IsHeld))
        {
            throw new IOException("a partition has moved to another node");
        }

        _cut = cut;
        resume();
        return included;
    }

    public void ReadEntries(RecordWriter page)
    {
        Stamp cut = _cut ?? throw new IOException("the snapshot has no cut yet");
        for (long before = -1; page.Length == 0 && _position < _end && _position != before;)
        {
            before = _position;
            _position = journal.ReadWhile(_position, Limits.ScanBatchBytes, Take, _end) is >= 0 and long reached
                ? reached
                : throw new IOException("the disk was too full to keep the journal");
        }

        retain(page.Length == 0 ? long.MaxValue : _position);

        bool Take(ReadOnlySpan<byte> entry)
        {
            if (JournalEntry.StampOf(entry) <= cut || JournalEntry.OriginOf(entry) == default)
            {
                WriteUnstored(page, entry);
            }

            return true;
        }
    }

    public void ReadRows(RecordWriter page) => rows.Read(page);

    public void Dispose()
    {
        if (_cut is null)
        {
            _cut = Stamp.Zero;
            resume();
        }

        retain(long.MaxValue);
        rows.Dispose();
    }

    private void WriteUnstored(RecordWriter page, ReadOnlySpan<byte> entry)
    {
        (int start, uint count, bool followsOmitted) = (ReplicatedEntry.Begin(page, entry), 0, false);
        for (JournalEntry.RecordEnumerator record = JournalEntry.Records(entry); record.MoveNext();)
        {
            bool isOmitted = stored.Skips(record, JournalEntry.Sequence(entry)) ||
                (record.Partition != JournalEntry.EveryPartition && !partitions.Contains(record.Partition));
            if (!isOmitted)
            {
                int token = JournalEntry.BeginRecord(page, record.Partition, record.Name, record.Tag, record.Element, record.RepeatsKey && !followsOmitted);
                page.WriteBytes(record.Delta);
                JournalEntry.EndRecord(page, token);
                count++;
            }

            followsOmitted = isOmitted;
        }

        ReplicatedEntry.End(page, start, count);
    }

    /// <summary>How far an origin is applied in all of the partitions.</summary>
    private Stamp Least(Origin origin) =>
        partitions.Members.Aggregate(Stamp.Latest, (least, partition) => Stamp.Min(least, context.Applied.In(partition, origin)));
}
