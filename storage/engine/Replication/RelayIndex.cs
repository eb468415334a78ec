using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>A sparse index of the other nodes' entries that this node has journaled since its start. Any thread may call it.</summary>
/// <remarks>Each origin has a <i>floor</i>. The journal has had every entry between the floor and <see cref="AppliedTable.StreamedOf"/>,
/// unsplit and with its records of all attached partitions. Whoever breaks that raises the floor first.</remarks>
internal sealed class RelayIndex
{
    private const long SpacingBytes = 64 * 1024;

    private readonly Lock _lock = new();
    private readonly VersionVector _floors = new();
    private readonly Dictionary<Origin, List<Mark>> _marks = [];

    /// <summary>Notes an entry that is about to be appended.</summary>
    public void Add(Origin origin, Stamp stamp, JournalLog journal)
    {
        lock (_lock)
        {
            if (!_marks.TryGetValue(origin, out List<Mark>? marks))
            {
                _marks[origin] = marks = [new Mark(journal.End, stamp)];
            }

            Mark last = marks[^1];
            if (stamp <= last.Newest)
            {
                return;
            }

            if (journal.End - last.Position < SpacingBytes && last.Position >= journal.First)
            {
                marks[^1] = last with { Newest = stamp };
            }
            else
            {
                marks.Add(new Mark(journal.End, stamp));
                Trim(marks, journal.First);
            }
        }
    }

    /// <summary>Raises an origin's floor.</summary>
    public void Exclude(Origin origin, Stamp through)
    {
        lock (_lock)
        {
            _floors.Raise(origin, through);
        }
    }

    /// <summary>See <see cref="Abstractions.Cluster.IEntryRelay.Locate"/>.</summary>
    public long Locate(Origin origin, Stamp after, JournalLog journal)
    {
        lock (_lock)
        {
            if (after < _floors[origin])
            {
                return -1;
            }

            if (!_marks.TryGetValue(origin, out List<Mark>? marks))
            {
                return journal.End;
            }

            Trim(marks, journal.First);
            int found = marks.BinarySearch(new Mark(Position: 0, after), Mark.ByNewest);
            int next = found >= 0 ? found + 1 : ~found;
            return next == marks.Count ? journal.End : marks[next].Position >= journal.First ? marks[next].Position : -1;
        }
    }

    /// <summary>Of the marks in deleted segments, the last one stays to stand for all.</summary>
    private static void Trim(List<Mark> marks, long first)
    {
        int count = 0;
        while (count + 1 < marks.Count && marks[count + 1].Position < first)
        {
            count++;
        }

        marks.RemoveRange(0, count);
    }

    /// <summary>Entries that are newer than the previous mark, and at most <c>Newest</c>, lie at or after <c>Position</c>.</summary>
    private readonly record struct Mark(long Position, Stamp Newest)
    {
        public static Comparer<Mark> ByNewest { get; } = Comparer<Mark>.Create(static (a, b) => a.Newest.Value.CompareTo(b.Newest.Value));
    }
}
