using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The sliced run of <see cref="Slicing.Content"/>. Once the handler has deleted its key, it reads a copy of what it has written.</summary>
internal sealed class SlicedContentCall(SliceServices services, SliceRunner slices, int[] spaces, Random random, RedoWriter redo, CallNotices notices)
    : SlicedCall(services, slices, spaces, random, redo, notices)
{
    private WrittenContent _content = new(services.Data.Types);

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
        _content = new WrittenContent(Services.Data.Types);
        return existed;
    }

    public override KeyType? TypeOf(Key key) =>
        Services.Data.Types.Types.FirstOrDefault(type => type.Kinds.Any(kind => !kind.IsDependent && IsWritten(kind))) ?? base.TypeOf(key);

    public override long Count(Key key, KeyType type) => IsWritten(type.Kind) ? _content.CountOf(type.Kind) : base.Count(key, type);

    public override long CountOf(Key key, RecordKind kind) => IsWritten(kind) ? _content.CountOf(kind) : base.CountOf(key, kind);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        if (_content.Get(kind, element) is not { IsVisible: true } written)
        {
            return base.TryGet(key, kind, element, out value);
        }

        value = written.ToValue();
        return true;
    }

    public override IReadOnlyList<CellDot> DotsOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        IsWritten(kind) ? _content.Get(kind, element).ToCell().Dots : base.DotsOf(key, kind, element);

    public override long RankOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        IsWritten(kind) ? _content.RankOf(kind, element) : base.RankOf(key, kind, element);

    public override ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse) =>
        IsWritten(kind) ? _content.Scan(kind, from, reverse) : base.Scan(key, kind, from, reverse);

    public override ElementCursor ScanFrom(Key key, RecordKind kind, ulong position) =>
        IsWritten(kind) ? _content.ScanFrom(kind, position) : base.ScanFrom(key, kind, position);

    public override ElementCursor ScanAt(Key key, RecordKind kind, long index) =>
        IsWritten(kind) ? _content.ScanAt(kind, index) : base.ScanAt(key, kind, index);

    public override bool Put(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        base.Put(key, kind, element, payload, options);
        var record = new RecordState { Payload = payload.ToArray(), Length = payload.Length, Origin = Dot.Origin, Stamp = Dot.Stamp };
        return _content.Set(kind, element, WithDeadline(record, options.KeepDeadline ? _content.Get(kind, element).Deadline : options.Deadline));
    }

    public override void Update(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload) => Put(key, kind, element, payload, default);

    public override void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount)
    {
        base.Increment(key, kind, element, amount);
        Cell cell = _content.Get(kind, element).ToCell();
        CounterSlot slot = CounterSlot.Add(cell.FindSlot(Origin), Dot, amount);

        // A join would ignore a second increment under one dot.
        cell.AddSlot(slot, Dot.Stamp);
        cell.ReplaceSlot(slot, Dot.Stamp);
        _content.Set(kind, element, RecordState.From(cell));
    }

    public override bool SetElementDeadline(Key key, RecordKind kind, ReadOnlySpan<byte> element, long deadline)
    {
        RecordState record = _content.Get(kind, element);
        return record.IsVisible && !_content.Set(kind, element, WithDeadline(record, deadline)) && base.SetElementDeadline(key, kind, element, deadline);
    }

    public override bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        !_content.Set(kind, element, default) && base.Remove(key, kind, element);

    public override bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        !_content.Set(kind, element, default) && base.RemoveFinally(key, kind, element);

    /// <remarks>The walk may also be that of <see cref="SlicedCall.Discard"/>, over the old content.</remarks>
    public override void RemoveAt(Key key, RecordKind kind, ElementCursor walk)
    {
        base.RemoveAt(key, kind, walk);
        _content.Set(kind, walk.Element, default);
    }

    /// <summary>The slices leave the key as just used.</summary>
    public override void Touch(Key key, long idleMilliseconds = 0)
    {
    }

    private static RecordState WithDeadline(in RecordState record, long deadline) =>
        record with { Deadline = deadline, DeadlineStamp = deadline == Cell.NoDeadline ? Stamp.Zero : record.Stamp };

    private bool IsWritten(RecordKind kind) => _content.CountOf(kind) > 0;
}
