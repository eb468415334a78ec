using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>
/// Walks entries in the order of their ids, forwards or backwards: merges the runs of all origins that wrote to the stream.
/// Entries with the same id come in the order of their origins.
/// </summary>
internal sealed class EntryWalk
{
    /// <summary>A range may end long before its count, so no more are asked for at first.</summary>
    private const int ExpectedMax = 256;

    private readonly List<Run> _runs = new(capacity: 1);
    private readonly bool _reverse;
    private readonly StreamId _last;
    private Run? _current;

    private EntryWalk(Key key, StreamId from, StreamId last, bool reverse, long count, StreamGroup? group = null)
    {
        _reverse = reverse;
        _last = last;
        Span<byte> name = stackalloc byte[StreamRecords.EntryNameBytes];
        foreach (uint origin in OriginsOf(key))
        {
            StreamId reached = group?.Progress.ReachedOf(origin) ?? StreamId.Zero;
            StreamId first = group is null ? from : reached.Next;
            if (reached == StreamId.Max)
            {
                continue;
            }

            if (reverse ? first >= last : first <= last)
            {
                ElementCursor entries = key.Scan(StreamRecords.Entry, StreamRecords.EntryName(name, origin, first), reverse);
                if (count <= ExpectedMax)
                {
                    entries.Expect(count);
                }

                _runs.Add(new Run(entries, origin));
            }
        }

        for (int i = _runs.Count - 1; i >= 0; i--)
        {
            Advance(i);
        }
    }

    /// <summary>The id of the current entry.</summary>
    internal StreamId Id => _current!.Id;

    /// <summary>Who wrote the current entry.</summary>
    internal uint Origin => _current!.Origin;

    /// <summary>The write that the current entry is of.</summary>
    internal Dot Dot => _current!.Entries.Value.Dot;

    /// <summary>The fields of the current entry.</summary>
    internal ReadOnlySpan<byte> Payload => _current!.Entries.Payload;

    /// <summary>Walks from one id to another, both included. The count is a hint of how many entries the caller takes.</summary>
    internal static EntryWalk Forward(Key key, StreamId from, StreamId to, long count = long.MaxValue) => new(key, from, to, reverse: false, count);

    /// <summary>Walks back from one id to a smaller one, both included.</summary>
    internal static EntryWalk Backward(Key key, StreamId from, StreamId to, long count = long.MaxValue) => new(key, from, to, reverse: true, count);

    /// <summary>Walks what may be new to a group.</summary>
    internal static EntryWalk New(Key key, StreamGroup group, long count = long.MaxValue) =>
        new(key, StreamId.Zero, StreamId.Max, reverse: false, count, group);

    /// <summary>The id of the oldest entry, or of the newest; zero when there is none.</summary>
    internal static StreamId End(Key key, bool newest)
    {
        ElementCursor near = AtEnd(key, reverse: newest);
        if (!near.MoveNext())
        {
            return StreamId.Zero;
        }

        StreamId id = StreamRecords.IdOf(near.Element);
        ElementCursor far = AtEnd(key, reverse: !newest);
        if (far.MoveNext() && StreamRecords.OriginOf(far.Element) == StreamRecords.OriginOf(near.Element))
        {
            return id;
        }

        EntryWalk walk = newest
            ? Backward(key, StreamId.Max, StreamId.Zero)
            : Forward(key, StreamId.Zero, StreamId.Max);
        return walk.MoveNext() ? walk.Id : StreamId.Zero;
    }

    /// <summary>The id of the newest entry up to one, zero when there is none.</summary>
    internal static StreamId NewestId(Key key, StreamId last)
    {
        EntryWalk walk = Backward(key, last, StreamId.Zero);
        return walk.MoveNext() ? walk.Id : StreamId.Zero;
    }

    /// <summary>The ID of an origin's newest entry, zero when there is none.</summary>
    internal static StreamId NewestIdOf(Key key, uint origin)
    {
        byte[] name = new byte[StreamRecords.EntryNameBytes];
        ElementCursor last = key.Scan(StreamRecords.Entry, StreamRecords.EntryName(name, origin, StreamId.Max), reverse: true);
        last.Expect(1);
        return last.MoveNext() && StreamRecords.OriginOf(last.Element) == origin ? StreamRecords.IdOf(last.Element) : StreamId.Zero;
    }

    /// <summary>Goes to the next entry.</summary>
    internal bool MoveNext()
    {
        if (_current is not null)
        {
            Advance(_runs.IndexOf(_current));
        }

        _current = null;
        foreach (Run run in _runs)
        {
            if (_current is null || (_reverse ? run.Id > _current.Id : run.Id < _current.Id))
            {
                _current = run;
            }
        }

        return _current is not null;
    }

    /// <summary>Finds the entries with one id; nearly always there is one at most.</summary>
    internal static EntryWalk At(Key key, StreamId id) => Forward(key, id, id);

    /// <summary>The origins that wrote entries of a stream, in order.</summary>
    internal static List<uint> OriginsOf(Key key)
    {
        List<uint> origins = new(capacity: 1);
        ElementCursor first = AtEnd(key, reverse: false);
        if (!first.MoveNext())
        {
            return origins;
        }

        uint origin = StreamRecords.OriginOf(first.Element);
        ElementCursor end = AtEnd(key, reverse: true);
        uint last = end.MoveNext() ? StreamRecords.OriginOf(end.Element) : origin;
        origins.Add(origin);
        while (origin < last)
        {
            byte[] name = new byte[StreamRecords.EntryNameBytes];
            ElementCursor next = key.Scan(StreamRecords.Entry, StreamRecords.EntryName(name, origin + 1, StreamId.Zero));
            if (!next.MoveNext())
            {
                break;
            }

            origin = StreamRecords.OriginOf(next.Element);
            origins.Add(origin);
        }

        return origins;
    }

    private static ElementCursor AtEnd(Key key, bool reverse)
    {
        ElementCursor end = key.Scan(StreamRecords.Entry, reverse: reverse);
        end.Expect(1);
        return end;
    }

    /// <summary>Takes a run one entry further; one that is at its end, or at that of the walk, goes.</summary>
    private void Advance(int index)
    {
        Run run = _runs[index];
        if (!run.Entries.MoveNext() || StreamRecords.OriginOf(run.Entries.Element) != run.Origin)
        {
            _runs.RemoveAt(index);
            return;
        }

        run.Id = StreamRecords.IdOf(run.Entries.Element);
        if (_reverse ? run.Id < _last : run.Id > _last)
        {
            _runs.RemoveAt(index);
        }
    }

    private sealed class Run(ElementCursor entries, uint origin)
    {
        public ElementCursor Entries { get; } = entries;

        public uint Origin { get; } = origin;

        public StreamId Id { get; set; }
    }
}
