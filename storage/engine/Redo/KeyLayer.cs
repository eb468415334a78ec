using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>A key as a staged transaction reads it: the live key, or a <see cref="StagedKey"/> with writes on top of another layer.</summary>
/// <remarks>The members have the meaning that they have in <see cref="Key"/>.</remarks>
internal abstract class KeyLayer
{
    public KeyType? Type { get; protected set; }

    public long Deadline { get; protected set; }

    /// <summary>Whether the content of the live key shows through it.</summary>
    public virtual bool ShowsLive => Type is not null;

    /// <summary>The number of elements, without those that have expired.</summary>
    public abstract long Count(KeyType type);

    public abstract long CountOf(RecordKind kind);

    public abstract StagedRecord? Find(RecordKind kind, ReadOnlySpan<byte> element);

    public abstract IReadOnlyList<CellDot> DotsOf(RecordKind kind, ReadOnlySpan<byte> element);

    public abstract ElementCursor Scan(RecordKind kind, ReadOnlySpan<byte> from, bool reverse);

    public abstract ElementCursor ScanFrom(RecordKind kind, ulong position);

    public abstract ElementCursor ScanAt(RecordKind kind, long index);

    public abstract long RankOf(RecordKind kind, ReadOnlySpan<byte> element);

    /// <summary>The names that <see cref="Key.ScanInserted"/> would visit.</summary>
    public abstract List<byte[]>? ListInserted(RecordKind kind);

    public abstract int PagedLength(RecordKind kind);

    public abstract ReadOnlySpan<byte> ReadPart(RecordKind kind, int offset, int limit);

    public ElementCursor? ScanInserted(RecordKind kind) => ListInserted(kind) is { } names ? new ListedCursor(this, kind, names) : null;
}

/// <summary>A reserved key of the keyspace, read in slices.</summary>
internal sealed class LiveKey : KeyLayer
{
    private readonly SlicedCall _call;
    private readonly byte[] _stored;
    private readonly KeyHandle _handle;

    public LiveKey(SlicedCall call, byte[] stored)
    {
        (_call, _stored, _handle) = (call, stored, call.ReserveAndOpen(stored).Handle);
        (Type, Deadline) = (Key.Type, Key.Deadline);
    }

    /// <summary>Writes to it go to the redo file.</summary>
    public Key Key => new(_call, StoredName.ForClients(_stored), _handle);

    public bool HasElementDeadlines => Type?.ElementsExpired is not null && _call.HasElementDeadlines(Key);

    /// <summary>A record to which the transaction has added nothing yet.</summary>
    public static StagedRecord RecordOf(in ElementValue value) =>
        new(value.Payload.ToArray(), value.HasCounter ? value.CounterWorth : null, value.Deadline, value.Dot, Added: default(CounterSum));

    public override long Count(KeyType type) => Key.Count(type);

    public override long CountOf(RecordKind kind) => Key.CountOf(kind);

    public override StagedRecord? Find(RecordKind kind, ReadOnlySpan<byte> element) =>
        Key.TryGet(kind, element, out ElementValue value) ? RecordOf(value) : null;

    public override IReadOnlyList<CellDot> DotsOf(RecordKind kind, ReadOnlySpan<byte> element) => Key.DotsOf(kind, element);

    public override ElementCursor Scan(RecordKind kind, ReadOnlySpan<byte> from, bool reverse) => Key.Scan(kind, from, reverse);

    public override ElementCursor ScanFrom(RecordKind kind, ulong position) => Key.ScanFrom(kind, position);

    public override ElementCursor ScanAt(RecordKind kind, long index) => _call.ScanAt(Key, kind, index);

    public override long RankOf(RecordKind kind, ReadOnlySpan<byte> element) => Key.RankOf(kind, element);

    public override List<byte[]>? ListInserted(RecordKind kind) => _call.ListInserted(Key, kind);

    public override int PagedLength(RecordKind kind) => Key.PagedLength(kind);

    public override ReadOnlySpan<byte> ReadPart(RecordKind kind, int offset, int limit) => Key.ReadPart(kind, offset, limit);
}
