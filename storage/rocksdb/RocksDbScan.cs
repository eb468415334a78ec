using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>A native iterator between bounds; it pins the state of the moment it was made.</summary>
/// <remarks>To find that a file has nothing between the bounds, RocksDB reads the block behind them, which may hold a value
/// of megabytes. A scan within one prefix asks the file's filter first.</remarks>
internal sealed class RocksDbScan(Database db, string path, byte[] from, byte[] to, ScanKind kind) : IStoreScan
{
    private Iterator? _iterator = from.AsSpan().SequenceCompareTo(to) < 0
        ? db.Iterate(from, to, kind, byPrefix: kind != ScanKind.Reverse && RowKey.HaveOnePrefix(from, to))
        : null;

    public ReadOnlySpan<byte> Key => RowKey.KeyOf(_iterator!.Key);

    public ReadOnlySpan<byte> Value => _iterator!.Value;

    public long Skipped => PerfContext.SkippedTombstones;

    public bool MoveNext()
    {
        try
        {
            if (_iterator?.MoveNext() == true)
            {
                return true;
            }
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.At("cannot be scanned", path, e);
        }

        Dispose();
        return false;
    }

    public void Dispose()
    {
        _iterator?.Dispose();
        _iterator = null;
    }
}
