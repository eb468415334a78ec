using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>The groups of a stream, for several passes in the order of their names. Those beyond the working memory are read again in
/// each pass. The stream may be written meanwhile.</summary>
internal readonly ref struct GroupSequence
{
    /// <summary>The memory of a group besides two copies of its name.</summary>
    private const int GroupBytes = 512;

    private readonly Key _key;
    private readonly List<StreamGroup>? _held;
    private readonly bool _hasMore;

    internal GroupSequence(Key key)
    {
        _key = key;
        _held = [];
        long room = key.Call.WorkingBytes / 4;
        for (ElementCursor walk = key.Scan(StreamRecords.Group); room > 0 && walk.MoveNext();)
        {
            // None is found while its record is on disk only; the call runs again then.
            if (StreamGroup.Find(key, walk.Element.ToArray()) is { } group)
            {
                _held.Add(group);
                room -= GroupBytes + (2L * group.Name.Length);
            }
        }

        _hasMore = room <= 0;
    }

    internal bool IsEmpty => _held is null or [];

    public Enumerator GetEnumerator() => new(this);

    private StreamGroup? After(StreamGroup previous) =>
        _hasMore && _key.Scan(StreamRecords.Group, [.. previous.Name, 0]) is var walk && walk.MoveNext()
            ? StreamGroup.Find(_key, walk.Element.ToArray())
            : null;

    internal ref struct Enumerator(GroupSequence groups)
    {
        private readonly GroupSequence _groups = groups;
        private StreamGroup? _current;
        private int _next;

        public readonly StreamGroup Current => _current!;

        public bool MoveNext()
        {
            _current = _next < _groups._held?.Count ? _groups._held[_next++] : _current is null ? null : _groups.After(_current);
            return _current is not null;
        }
    }
}
