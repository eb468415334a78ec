using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Reads the paged values of a snapshot, in the order of their page rows.</summary>
/// <remarks>The table can be scanned only once, but a long value is read twice. Its rows therefore wait in a scratch file.</remarks>
internal sealed class SnapshotValues(IStore store) : IDisposable
{
    private const int BufferedBytesMax = 2 * Limits.DumpedWholeBytesMax;

    private readonly SnapshotTable _table = new(store, StorageKeys.ValuePages);

    // The rows of one value, by index.
    private readonly Dictionary<int, Row> _rows = [];
    private byte[] _prefix = [];
    private FileStream? _scratch;

    /// <summary>Moves to the rows of a value, which can then be read until the next call.</summary>
    /// <returns>False if the scan has passed them.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="IOException">The scratch file failed.</exception>
    public bool TryMoveTo(int space, in StoredValue value, Func<FileStream> openScratch)
    {
        byte[] prefix = StorageKeys.ValuePage(space, value.Home, value.Id, 0)[..^sizeof(int)];
        if (prefix.AsSpan().SequenceCompareTo(_prefix) <= 0)
        {
            return false;
        }

        CollectRows(_prefix = prefix, openScratch);
        return true;
    }

    /// <summary>A row of the current value; null if there is none.</summary>
    /// <exception cref="IOException">The scratch file failed.</exception>
    public byte[]? Read(int index)
    {
        if (!_rows.TryGetValue(index, out Row row) || row.Bytes is not null)
        {
            return row.Bytes;
        }

        byte[] bytes = new byte[row.Length];
        return RandomAccess.Read(_scratch!.SafeFileHandle, bytes, row.Position) == row.Length ? bytes : throw new EndOfStreamException();
    }

    public void Dispose()
    {
        _table.Dispose();
        _scratch?.Dispose();
    }

    private void CollectRows(byte[] prefix, Func<FileStream> openScratch)
    {
        _rows.Clear();
        for (long position = 0; _table.MoveNext(prefix); position += _table.Value.Length)
        {
            bool isBuffered = position < BufferedBytesMax;
            if (!isBuffered)
            {
                RandomAccess.Write((_scratch ??= openScratch()).SafeFileHandle, _table.Value, position);
            }

            _rows[StorageKeys.ReadValuePage(_table.Key).Index] = new Row(isBuffered ? _table.Value.ToArray() : null, position, _table.Value.Length);
        }
    }

    /// <summary>A row in memory, or else its place in the scratch file.</summary>
    private readonly record struct Row(byte[]? Bytes, long Position, int Length);
}
