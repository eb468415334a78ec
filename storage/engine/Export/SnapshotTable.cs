using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>One table of the store as it was when this was created, read once in ascending order.</summary>
internal sealed class SnapshotTable(IStore store, byte table) : IDisposable
{
    private readonly IStoreScan _scan = store.ScanOnce([table], [(byte)(table + 1)]);
    private bool _isAhead;
    private bool _hasEnded;

    public ReadOnlySpan<byte> Key => _scan.Key;

    public ReadOnlySpan<byte> Value => _scan.Value;

    /// <summary>Moves to the next row with a prefix, skipping rows before it. Rows behind it are left for later calls.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public bool MoveNext(ReadOnlySpan<byte> prefix)
    {
        while (!_hasEnded && (_isAhead || _scan.MoveNext()))
        {
            bool matches = Key.StartsWith(prefix);
            _isAhead = !matches && Key.SequenceCompareTo(prefix) > 0;
            if (matches || _isAhead)
            {
                return matches;
            }
        }

        _hasEnded = true;
        return false;
    }

    public void Dispose() => _scan.Dispose();
}
