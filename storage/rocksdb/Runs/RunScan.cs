using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Scans one layout, a range at a time. It takes over a reference to the layout.</summary>
internal sealed class RunScan(RunLayout layout, IRunFiles files, KeyInterval bounds, bool reverse) : IStoreScan
{
    private int _nextRange = layout.RangeOf(KeyPrefix.Of(reverse ? bounds.To : bounds.From));
    private int _rangesLeft = 1 + layout.RangeOf(KeyPrefix.Of(bounds.To)) - layout.RangeOf(KeyPrefix.Of(bounds.From));
    private MergedCursor? _rows;
    private bool _isDisposed;

    public ReadOnlySpan<byte> Key => _rows!.Current!.Key;

    public ReadOnlySpan<byte> Value => _rows!.Current!.Value;

    public long Skipped { get; private set; }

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
                    return true;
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
            (_isDisposed, _rows) = (true, null);
            layout.Dispose();
        }
    }

    private void OpenNextRange()
    {
        if (_rangesLeft <= 0)
        {
            Dispose();
            return;
        }

        RunRange range = layout.Ranges[_nextRange];
        _rows = new MergedCursor(range.Runs, range.Clip(bounds), reverse);
        (_nextRange, _rangesLeft) = (_nextRange + (reverse ? -1 : 1), _rangesLeft - 1);
    }
}
