using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Scans one layout, a range at a time. It takes over a reference to the layout.</summary>
internal sealed class RunScan(RunLayout layout, IRunFiles files, Walk walk) : IStoreScan
{
    private int _low = layout.Separators.PartOf(walk.Bounds.From);
    private int _high = layout.Separators.PartBefore(walk.Bounds.To);
    private MergedCursor? _rows;
    private bool _isDisposed;

    public ReadOnlySpan<byte> Key => _rows!.Current!.Key;

    public ReadOnlySpan<byte> Value => _rows!.Current!.Value;

    public long Skipped { get; private set; }

    public bool HasStalled => walk.Budget is { HasStalled: true };

    public bool MoveNext()
    {
        try
        {
            while (!_isDisposed)
            {
                if (_rows?.MoveNext() is not { } row)
                {
                    OpenNextRange();
                }
                else if (row.IsTombstone)
                {
                    Skipped++;
                }
                else
                {
                    row.LoadValue();
                    return !HasStalled;
                }
            }

            return false;
        }
        catch (Exception e) when (RunFailure.Is(e))
        {
            throw RunFailure.At("cannot be scanned", files, e);
        }
    }

    public void Dispose()
    {
        if (!_isDisposed)
        {
            _rows?.Dispose();
            (_isDisposed, _rows) = (true, null);
            layout.Dispose();
        }
    }

    private void OpenNextRange()
    {
        if (_low > _high || HasStalled)
        {
            Dispose();
            return;
        }

        RunRange range = layout.Ranges[walk.Reverse ? _high-- : _low++];
        _rows = new MergedCursor(range.Runs, walk with { Bounds = walk.Bounds.Intersect(range.Keys) });
    }
}
