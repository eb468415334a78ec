using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The sliced run of <see cref="Slicing.Elements"/>. It keeps an overlay of its writes, but none of the old values.</summary>
internal sealed class SlicedElementCall(SliceServices services, SliceRunner slices, int[] spaces, Random random, RedoWriter redo, CallNotices notices)
    : SlicedCall(services, slices, spaces, random, redo, notices)
{
    private readonly Dictionary<byte[], Dictionary<RecordKind, ElementOverlay>> _keys = new(SuffixComparer.Instance);

    public override KeyType? TypeOf(Key key)
    {
        if (!_keys.TryGetValue(HandleOf(key).Name, out Dictionary<RecordKind, ElementOverlay>? written))
        {
            return base.TypeOf(key);
        }

        KeyType type = Services.Data.Types.TypeOf(written.Keys.First().Tag)!;
        foreach (RecordKind kind in type.Kinds)
        {
            if ((kind == type.Kind ? Count(key, type) : CountOf(key, kind)) > 0)
            {
                return type;
            }
        }

        return null;
    }

    public override long Count(Key key, KeyType type) => base.Count(key, type) + (Find(key, type.Kind)?.Added ?? 0);

    public override long CountOf(Key key, RecordKind kind) => base.CountOf(key, kind) + (Find(key, kind.Indexed ?? kind)?.Added ?? 0);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        value = default;
        switch (Find(key, kind)?.Find(element))
        {
            case null:
                return base.TryGet(key, kind, element, out value);
            case { Payload: { } payload } put:
                value = new ElementValue(payload, hasCounter: false, counterWorth: default, put.Deadline, Dot);
                return true;
            case { IsRemoved: false } change when base.TryGet(key, kind, element, out ElementValue old):
                value = new ElementValue(old.Payload, old.HasCounter, old.CounterWorth, change.Deadline, old.Dot);
                return true;
            default:
                return false;
        }
    }

    public override ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse)
    {
        ElementCursor walk = base.Scan(key, kind, from, reverse);
        SlicedKey handle = HandleOf(key);
        return Find(key, kind) is { } overlay
            ? overlay.Filter(walk, reverse, next => Walk(handle, kind, live => live.Scan(kind, next, reverse), reverse))
            : walk;
    }

    public override bool Put(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        // The old deadline may pass before the slice is applied, so it is written out.
        bool exists = TryGet(key, kind, element, out ElementValue old);
        long deadline = !options.KeepDeadline ? options.Deadline : exists ? old.Deadline : Cell.NoDeadline;
        Writes(key, kind).Loading(old.Payload.Length).Put(kind, element, payload, new PutOptions(deadline, state: options.State));
        Note(key, kind, element, new ElementChange(IsRemoved: false, deadline, payload.ToArray()), added: exists ? 0 : 1);
        return !exists;
    }

    public override void Update(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload)
    {
        if (TryGet(key, kind, element, out ElementValue old))
        {
            Writes(key, kind).Loading(old.Payload.Length).Update(kind, element, payload);
            Note(key, kind, element, new ElementChange(IsRemoved: false, Cell.NoDeadline, payload.ToArray()), added: 0);
        }
    }

    public override bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element) => Remove(key, kind, element, isFinal: false);

    public override bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element) => Remove(key, kind, element, isFinal: true);

    public override void RemoveAt(Key key, RecordKind kind, ElementCursor walk) => Remove(key, kind, walk.Element);

    public override bool SetElementDeadline(Key key, RecordKind kind, ReadOnlySpan<byte> element, long deadline)
    {
        if (!TryGet(key, kind, element, out ElementValue old))
        {
            return false;
        }

        if (deadline > old.Deadline)
        {
            Extend(key, kind, element, old, deadline);
        }
        else
        {
            Writes(key, kind).Loading(old.Payload.Length).SetDeadline(kind, element, deadline);
        }

        byte[]? put = Find(key, kind)?.Find(element)?.Payload;
        Note(key, kind, element, new ElementChange(IsRemoved: false, deadline, put), added: 0);
        return true;
    }

    public override void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount) => throw Unsupported();

    private bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element, bool isFinal)
    {
        if (!TryGet(key, kind, element, out ElementValue old))
        {
            return false;
        }

        Writes(key, kind).Loading(old.Payload.Length).Remove(kind, element, isFinal);
        Note(key, kind, element, ElementChange.Removal, added: -1);
        return true;
    }

    private ElementOverlay? Find(Key key, RecordKind kind) => _keys.GetValueOrDefault(HandleOf(key).Name)?.GetValueOrDefault(kind);

    private void Note(Key key, RecordKind kind, ReadOnlySpan<byte> element, ElementChange change, int added)
    {
        if (Find(key, kind) is not { } overlay)
        {
            _keys.TryAdd(HandleOf(key).Name, []);
            _keys[HandleOf(key).Name][kind] = overlay = new ElementOverlay(new ScratchMap(WorkingBytes / 2, CreateScratchFile));
        }

        overlay.Set(element, change, added);
    }
}
