using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Export;

/// <summary>Reads the paged values of a snapshot, in the order of their head rows.</summary>
/// <remarks>The table can be scanned only once, but a long value is read twice. Its rows therefore wait in a scratch file.</remarks>
internal sealed class SnapshotValues(IStore store) : IDisposable
{
    private const int BufferedBytesMax = 2 * Limits.DumpedWholeBytesMax;

    private readonly SnapshotTable _table = new(store, StorageKeys.ValuePages);

    // The rows of one hash. Keys that share a hash are ordered by name, but their pages by object ID.
    private readonly Dictionary<(ulong Id, int Index), Row> _rows = [];
    private byte[] _prefix = [];
    private FileStream? _scratch;

    /// <summary>The value of a head row. Its pages can be read until the next call.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="IOException">The scratch file failed.</exception>
    public RecordState Open(ReadOnlySpan<byte> headKey, in HeadRow head, Func<FileStream> openScratch)
    {
        byte[] prefix = [StorageKeys.ValuePages, .. headKey[1..StorageKeys.PrefixBytes]];
        if (!prefix.AsSpan().SequenceEqual(_prefix))
        {
            CollectRows(_prefix = prefix, openScratch);
        }

        return StoredValue.Attach(head.Value, StoredValue.ReadAll(head.PagedValues), id => index => Read(id, index));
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

            _rows[StorageKeys.ReadValuePage(_table.Key)] = new Row(isBuffered ? _table.Value.ToArray() : null, position, _table.Value.Length);
        }
    }

    private byte[]? Read(ulong id, int index)
    {
        if (!_rows.TryGetValue((id, index), out Row row) || row.Bytes is not null)
        {
            return row.Bytes;
        }

        byte[] bytes = new byte[row.Length];
        return RandomAccess.Read(_scratch!.SafeFileHandle, bytes, row.Position) == row.Length ? bytes : throw new EndOfStreamException();
    }

    /// <summary>A row in memory, or else its place in the scratch file.</summary>
    private readonly record struct Row(byte[]? Bytes, long Position, int Length);
}
