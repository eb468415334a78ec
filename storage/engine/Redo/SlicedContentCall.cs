using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The sliced run of <see cref="Slicing.Content"/>. Once the handler has deleted its key, it reads a copy of what it has written.</summary>
internal sealed class SlicedContentCall(SliceServices services, SliceRunner slices, int[] spaces, Random random, RedoWriter redo, CallNotices notices)
    : SlicedCall(services, slices, spaces, random, redo, notices)
{
    private readonly Dictionary<RecordKind, Dictionary<byte[], Written>> _content = [];

    public override bool Delete(Key key)
    {
        bool existed = key.Exists;
        if (HandleOf(key).Type is null)
        {
            WriteDelete(key, digest: null);
        }
        else
        {
            Discard(key);
        }

        // From now on the base class reads nothing.
        (HandleOf(key).Type, HandleOf(key).Deadline) = (null, Cell.NoDeadline);
        _content.Clear();
        return existed;
    }

    public override KeyType? TypeOf(Key key) =>
        _content.FirstOrDefault(static kind => kind.Value.Count > 0).Key is { } kind ? Services.Data.Types.TypeOf(kind.Tag) : base.TypeOf(key);

    public override long Count(Key key, KeyType type) => _content.GetValueOrDefault(type.Kind)?.Count ?? base.Count(key, type);

    public override long CountOf(Key key, RecordKind kind) => _content.GetValueOrDefault(kind.Indexed ?? kind)?.Count ?? base.CountOf(key, kind);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        if (Find(kind, element) is not { } written)
        {
            return base.TryGet(key, kind, element, out value);
        }

        value = new ElementValue(written.Payload ?? throw Refused(), hasCounter: false, counterWorth: default, written.Deadline, written.Dot);
        return true;
    }

    public override IReadOnlyList<CellDot> DotsOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) => Find(kind, element) is { } written
        ? [new CellDot(written.Dot.Origin, written.Dot.Stamp, DotState.Live, written.Payload ?? throw Refused())]
        : base.DotsOf(key, kind, element);

    public override long RankOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) => base.RankOf(key, Unwritten(kind), element);

    public override ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse) => base.Scan(key, Unwritten(kind), from, reverse);

    public override ElementCursor ScanFrom(Key key, RecordKind kind, ulong position) => base.ScanFrom(key, Unwritten(kind), position);

    public override ElementCursor ScanAt(Key key, RecordKind kind, long index) => base.ScanAt(key, Unwritten(kind), index);

    public override bool Put(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        base.Put(key, kind, element, payload, options);
        return Note(kind, element, new Written(payload.ToArray(), options.Deadline, Dot));
    }

    public override void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount)
    {
        base.Increment(key, kind, element, amount);
        Note(kind, element, new Written(Payload: null, Cell.NoDeadline, Dot));
    }

    public override bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        _content.GetValueOrDefault(kind)?.Remove(element.ToArray()) == true && base.Remove(key, kind, element);

    /// <summary>The slices leave the key as just used.</summary>
    public override void Touch(Key key, long idleMilliseconds = 0)
    {
    }

    private static SliceRefusedException Refused() => new("ERR this value cannot replace so many counters at once: delete the key first"u8);

    private RecordKind Unwritten(RecordKind kind) => _content.ContainsKey(kind.Indexed ?? kind) ? throw Refused() : kind;

    private Written? Find(RecordKind kind, ReadOnlySpan<byte> element) => _content.GetValueOrDefault(kind)?.GetValueOrDefault(element.ToArray());

    /// <returns>Whether the element is new.</returns>
    private bool Note(RecordKind kind, ReadOnlySpan<byte> element, Written written)
    {
        if (!_content.TryGetValue(kind, out Dictionary<byte[], Written>? elements))
        {
            _content[kind] = elements = new(BytesComparer.Instance);
        }

        int before = elements.Count;
        elements[element.ToArray()] = written;
        return elements.Count > before;
    }

    /// <summary>An element of the new content; a counter has no payload.</summary>
    private sealed record Written(byte[]? Payload, long Deadline, Dot Dot);
}
