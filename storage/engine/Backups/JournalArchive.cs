using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;

namespace Marekvs.Storage.Engine;

/// <summary>Reads only synced entries, so a power loss never puts others at positions that are archived.</summary>
internal sealed class JournalArchive(CausalContext context, JournalLog journal, string directory) : IJournalArchive
{
    /// <summary>Bounds the peers' entries that one part passes over.</summary>
    private const int PagesMax = 64;

    private volatile ArchiveCursor? _cursor = ArchiveCursor.Load(directory, journal.Identity);
    private ArchiveCursor? _next;

    /// <summary>The first position that is not archived.</summary>
    public long Retained => _cursor?.Position ?? long.MaxValue;

    /// <summary>The journal is replayed, and no call has run yet.</summary>
    /// <param name="isNew">Whether the data directory is.</param>
    public void Begin(bool isNew)
    {
        context.Clock.Observe(_cursor?.Newest ?? Stamp.Zero);
        if (_cursor is null || _cursor.Position > journal.End)
        {
            Stamp now = context.Clock.Tick();
            _cursor = new ArchiveCursor(journal.End, now, now, Sequence: 0, isNew);
            _cursor.Save(directory, journal.Identity);
        }
    }

    public JournalPart Read()
    {
        while (true)
        {
            if (TryRead(_cursor!) is { } part)
            {
                return part;
            }

            // Read in this order: the clock covers all that lies before the position.
            long end = journal.End;
            _cursor = journal.OwnEnd <= _cursor!.Position
                ? _cursor with { Position = end }
                : _cursor with { Position = end, Through = context.Clock.Tick(), IsFirst = false };
        }
    }

    public void Confirm()
    {
        _next!.Save(directory, journal.Identity);
        _cursor = _next;
    }

    private static bool IsFlush(ReadOnlySpan<byte> entry)
    {
        for (JournalEntry.RecordEnumerator records = JournalEntry.Records(entry); records.MoveNext();)
        {
            if (records.Partition == JournalEntry.EveryPartition)
            {
                return true;
            }
        }

        return false;
    }

    /// <returns>Null if the journal no longer has the cursor's position.</returns>
    private JournalPart? TryRead(ArchiveCursor cursor)
    {
        context.Clock.Tick();
        Stamp closed = context.ClosedStamp();
        long end = journal.Sync();
        var entries = new RecordWriter();
        List<Stamp> flushes = [];
        Dictionary<Origin, (Stamp First, Stamp Last)> received = [];
        (long position, long before, Stamp through) = (cursor.Position, -1, cursor.Through);
        for (int pages = 0; position != before && pages < PagesMax && entries.Length < Limits.BackupBlockBytes; pages++)
        {
            (before, position) = (position, journal.ReadWhile(position, Limits.ScanBatchBytes, Take, end));
            if (position < 0)
            {
                return null;
            }
        }

        bool hasMore = position != before;
        _next = new ArchiveCursor(position, hasMore ? through : Stamp.Max(through, closed), context.Clock.Tick(), cursor.Sequence + 1, IsFirst: false);
        return new JournalPart
        {
            Sequence = cursor.Sequence,
            IsFirst = cursor.IsFirst,
            After = cursor.Through,
            Through = _next.Through,
            Newest = _next.Newest,
            HasMore = hasMore,
            Entries = entries.WrittenMemory,
            Flushes = flushes,
            Received = [.. received.Select(static writer => (writer.Key, writer.Value.First, writer.Value.Last))],
        };

        bool Take(ReadOnlySpan<byte> entry)
        {
            (Origin origin, Stamp stamp) = (JournalEntry.OriginOf(entry), JournalEntry.StampOf(entry));
            if (origin.Node == journal.Node)
            {
                ReplicatedEntry.Write(entries, entry);
                through = Stamp.Max(through, JournalEntry.ClosedOf(entry));
                flushes.AddRange(IsFlush(entry) ? [stamp] : []);
            }
            else if (origin != default && stamp != Stamp.Zero)
            {
                (Stamp first, Stamp last) = received.GetValueOrDefault(origin, (stamp, stamp));
                received[origin] = (Stamp.Min(first, stamp), Stamp.Max(last, stamp));
            }

            return true;
        }
    }
}
