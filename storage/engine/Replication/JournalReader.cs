using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The journal as peers read it: entries that this node wrote, under whatever incarnation, and of those only what a
/// closed stamp covers, so that whoever applies a part knows how far it is complete.
/// </summary>
/// <param name="context">Under which number it writes, and what is closed.</param>
/// <param name="journal">Its journal.</param>
/// <param name="starts">Where it began to write under other numbers.</param>
/// <param name="backlog">Writes that wait for peers.</param>
/// <param name="hasPeers">Whether there are others, who have not said yet what they need.</param>
/// <param name="prefetches">Whether background threads may load old segments.</param>
internal sealed class JournalReader(
    CausalContext context, JournalLog journal, IncarnationStarts starts, BacklogWaits backlog, bool hasPeers, bool prefetches)
    : IJournalSource
{
    /// <summary>Journal bytes looked at in one read, whoever wrote them.</summary>
    public const long BytesReadMax = 8 * 1024 * 1024;

    private readonly RecordWriter _last = new();
    private JournalRange _lastRange;
    private int _lastMax;
    private long _retained = hasPeers ? 0 : long.MaxValue;

    /// <summary>The first position that peers need.</summary>
    public long Retained => Volatile.Read(ref _retained);

    /// <summary>Peers get by repair what lies before this position.</summary>
    public long Floor { get; set; }

    private long First => Math.Max(journal.First, Floor);

    public JournalCursor End => new(journal.Identity, context.Origin.Incarnation, journal.End);

    public long OwnEnd => journal.OwnEnd;

    public long OwnBytes => journal.OwnBytes;

    public long Synced => journal.Synced;

    public long Resume(JournalCursor reader)
    {
        if (reader.Journal != journal.Identity)
        {
            return First == 0 ? JournalSegment.HeaderBytes : -1;
        }

        // Under a later incarnation other entries may stand where the reader has read.
        long position = Math.Min(reader.Position, starts.FirstAfter(reader.Incarnation));
        return position >= First && position <= journal.End ? position : -1;
    }

    public (long Position, Stamp Floor) Jump()
    {
        long position = journal.End;

        // Read after the position: whatever lies before it was stamped by then.
        return (position, context.Clock.Last);
    }

    public Stamp FloorAt(long position)
    {
        if (position < starts.Last)
        {
            return Stamp.Latest;
        }

        // Read after the position was reached: whatever lies before it was stamped by then.
        return position <= JournalSegment.HeaderBytes ? Stamp.Zero : context.Clock.Last;
    }

    public JournalRange Read(long from, int bytesMax, PartitionSet wanted, RecordWriter entries)
    {
        if (!wanted.IsAll)
        {
            return ReadAnew(from, bytesMax, wanted, entries);
        }

        // Peers that keep up read the same parts one after the other.
        if (from == _lastRange.From && _lastRange.To > from && bytesMax == _lastMax)
        {
            entries.WriteBytes(_last.Written);
            return _lastRange;
        }

        int start = entries.Length;
        JournalRange range = ReadAnew(from, bytesMax, wanted, entries);

        // The copy of a large entry would stay while the peers' windows are full.
        if (entries.Length <= bytesMax)
        {
            _last.Clear();
            _lastRange = default;
            _last.WriteBytes(entries.Written[start..]);
            (_lastRange, _lastMax) = (range, bytesMax);
        }

        return range;
    }

    public Task PrefetchAsync(long from, long until) => prefetches ? journal.PrefetchAsync(from, until) : Task.CompletedTask;

    public void Beat() => context.Clock.Tick();

    public bool TellGrowth(long position, Action tell) => journal.TellGrowth(position, tell);

    public void Retain(long position) => Volatile.Write(ref _retained, position);

    public void Throttle(long position) => backlog.Throttle(position);

    private JournalRange ReadAnew(long from, int bytesMax, PartitionSet wanted, RecordWriter entries)
    {
        Origin own = context.Origin;
        Stamp closed = context.ClosedStamp();

        // Read after the stamp: whatever the stamp covers lies before the position.
        long end = journal.End;
        Stamp lastClosed = Stamp.Zero;
        int skipped = context.Faults.HasFlag(ReplicationFault.SkipEntry) && from % 3 == 0 ? 1 : 0;
        long to = from < Floor ? -1 : journal.ReadWhile(from, BytesReadMax, entry =>
        {
            Origin origin = JournalEntry.OriginOf(entry);
            bool isOwn = origin.Node == own.Node ||
                (context.Faults.HasFlag(ReplicationFault.ForwardForeign) && origin != default);
            if (!isOwn)
            {
                return true;
            }

            if (origin == own && JournalEntry.StampOf(entry) > closed)
            {
                // Another write with an earlier stamp may be under way; the next read has both.
                return false;
            }

            if (entries.Length > 0 && entries.Length + entry.Length > bytesMax)
            {
                return false;
            }

            if (skipped-- > 0)
            {
                return true;
            }

            ReplicatedEntry.Write(entries, entry, wanted);
            lastClosed = Stamp.Max(lastClosed, JournalEntry.ClosedOf(entry));
            return true;
        });
        if (to < 0)
        {
            throw new JournalReleasedException();
        }

        return new JournalRange(from, to, to >= end ? closed : lastClosed);
    }
}
