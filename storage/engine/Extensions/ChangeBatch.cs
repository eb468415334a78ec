using Marekvs.Abstractions.Hosting;

namespace Marekvs.Storage.Engine;

/// <summary>Keeps a subscriber's writes private until <see cref="Commit"/>.</summary>
internal sealed class ChangeBatch : PartitionView, IChangeBatch
{
    private readonly SliceFeed _slice;
    private readonly int _generation;
    private readonly DerivedRows _before;
    private readonly List<DerivedRow> _writes = [];
    private DerivedRows? _rows;

    public ChangeBatch(ModuleReads reads, DerivedKeys keys, SliceFeed slice, int generation, CancellationToken cancellation)
        : base(reads, keys, slice, generation, cancellation)
    {
        (_slice, _generation) = (slice, generation);
        _rows = _before = CheckedRows();
    }

    public required bool IsReset { get; init; }

    public required IReadOnlyList<ChangeNotice> Keys { get; init; }

    protected override DerivedRows Rows => _rows ?? throw new InvalidOperationException("the batch has ended");

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Write(new DerivedRow(key.ToArray(), value.ToArray()));

    public void Delete(ReadOnlySpan<byte> key) => Write(new DerivedRow(key.ToArray(), value: null));

    public void Commit()
    {
        _slice.Write(_generation, _before, Rows, _writes);
        _rows = null;
    }

    private void Write(DerivedRow row)
    {
        _rows = Rows.With(row);
        _writes.Add(row);
    }
}
