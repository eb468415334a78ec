using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The sliced run of <see cref="Slicing.Elements"/>. It keeps an overlay of its writes, which grows with the request, but
/// none of the old values.</summary>
internal sealed class SlicedElementCall(SliceServices services, SliceRunner slices, int[] spaces, Random random, RedoWriter redo, CallNotices notices)
    : SlicedCall(services, slices, spaces, random, redo, notices)
{
    private readonly Dictionary<byte[], Dictionary<RecordKind, Overlay>> _keys = new(SuffixComparer.Instance);

    public override KeyType? TypeOf(Key key)
    {
        if (!_keys.TryGetValue(HandleOf(key).Name, out Dictionary<RecordKind, Overlay>? written))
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
        switch (Find(key, kind)?.Changes.GetValueOrDefault(element.ToArray()))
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
            ? new RemainingCursor(walk, overlay, reverse, next => Walk(handle, kind, live => live.Scan(kind, next, reverse), reverse))
            : walk;
    }

    public override bool Put(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        // The old deadline may pass before the slice is applied, so it is written out.
        bool exists = TryGet(key, kind, element, out ElementValue old);
        long deadline = !options.KeepDeadline ? options.Deadline : exists ? old.Deadline : Cell.NoDeadline;
        Writes(key, kind).Loading(old.Payload.Length).Put(kind, element, payload, new PutOptions(deadline, state: options.State));
        Note(key, kind, element, new Change(IsRemoved: false, deadline, payload.ToArray()), added: exists ? 0 : 1);
        return !exists;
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
            Writes(key, kind).Extend(kind, element, old, deadline);
        }
        else
        {
            Writes(key, kind).Loading(old.Payload.Length).SetDeadline(kind, element, deadline);
        }

        byte[]? put = Find(key, kind)?.Changes.GetValueOrDefault(element.ToArray())?.Payload;
        Note(key, kind, element, new Change(IsRemoved: false, deadline, put), added: 0);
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
        Note(key, kind, element, Change.Removal, added: -1);
        return true;
    }

    private Overlay? Find(Key key, RecordKind kind) => _keys.GetValueOrDefault(HandleOf(key).Name)?.GetValueOrDefault(kind);

    private void Note(Key key, RecordKind kind, ReadOnlySpan<byte> element, Change change, int added)
    {
        if (Find(key, kind) is not { } overlay)
        {
            _keys.TryAdd(HandleOf(key).Name, []);
            _keys[HandleOf(key).Name][kind] = overlay = new Overlay();
        }

        if (!change.IsRemoved && overlay.IsRemoved(element))
        {
            overlay.ForwardRuns.Clear();
            overlay.ReverseRuns.Clear();
        }

        overlay.Changes[element.ToArray()] = change;
        overlay.Added += added;
    }

    /// <summary>What an element has become. It has no payload if only its deadline was set.</summary>
    private sealed record Change(bool IsRemoved, long Deadline, byte[]? Payload)
    {
        public static Change Removal { get; } = new(IsRemoved: true, Cell.NoDeadline, Payload: null);
    }

    /// <summary>The writes to one kind of elements of one key.</summary>
    private sealed class Overlay
    {
        public Dictionary<byte[], Change> Changes { get; } = new(Abstractions.BytesComparer.Instance);

        /// <summary>From a removed element to a later one, with only removed elements between them.</summary>
        public Dictionary<byte[], byte[]> ForwardRuns { get; } = new(Abstractions.BytesComparer.Instance);

        public Dictionary<byte[], byte[]> ReverseRuns { get; } = new(Abstractions.BytesComparer.Instance);

        public long Added { get; set; }

        public bool IsRemoved(ReadOnlySpan<byte> element) => Changes.GetValueOrDefault(element.ToArray()) is { IsRemoved: true };
    }

    /// <summary>Hides the removed elements, which are still stored. It seeks over the runs of them that earlier walks have passed, or a
    /// handler that walks once per removal would read a quadratic number of rows.</summary>
    private sealed class RemainingCursor(ElementCursor walk, Overlay overlay, bool reverse, Func<byte[], ElementCursor> seek) : ElementCursor
    {
        public override ReadOnlySpan<byte> Element => walk.Element;

        public override ElementValue Value => walk.Value;

        public override ulong Position => walk.Position;

        public override bool MoveNext()
        {
            Dictionary<byte[], byte[]> runs = reverse ? overlay.ReverseRuns : overlay.ForwardRuns;
            List<byte[]> passed = [];
            bool hasNext;
            while ((hasNext = walk.MoveNext()) && overlay.IsRemoved(walk.Element))
            {
                passed.Add(walk.Element.ToArray());

                // An empty name would restart the walk.
                if (runs.GetValueOrDefault(passed[^1]) is [_, ..] end)
                {
                    walk = seek(end);
                }
            }

            for (int i = 0; i < passed.Count - 1; i++)
            {
                runs[passed[i]] = passed[^1];
            }

            return hasNext;
        }
    }
}
