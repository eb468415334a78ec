using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Export;

/// <summary>Reads the paged values of a snapshot, in the order of their head rows.</summary>
internal sealed class SnapshotValues(IStore store) : IDisposable
{
    private readonly SnapshotTable _table = new(store, StorageKeys.ValuePages);

    // The unread rows of one hash. Keys that share a hash are ordered by name, but their pages by object ID.
    private readonly Dictionary<(ulong Id, int Index), byte[]> _rows = [];

    /// <summary>The value of a head row, in one piece.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public RecordState Read(ReadOnlySpan<byte> headKey, in HeadRow head)
    {
        for (byte[] prefix = [StorageKeys.ValuePages, .. headKey[1..StorageKeys.PrefixBytes]]; _table.MoveNext(prefix);)
        {
            _rows[StorageKeys.ReadValuePage(_table.Key)] = _table.Value.ToArray();
        }

        return StoredValue.Attach(head.Value, StoredValue.ReadAll(head.PagedValues), id => index => Take(id, index)).Load();
    }

    public void Dispose() => _table.Dispose();

    private byte[]? Take(ulong id, int index) => _rows.Remove((id, index), out byte[]? row) ? row : null;
}
