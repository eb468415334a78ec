using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Small rows as the store has them, or their absence. A lookup in the store costs some twenty times as much, even from its own cache.</summary>
/// <remarks>It has two generations. A full young one replaces the old one, so rows that were not used meanwhile go. Not thread-safe.</remarks>
internal sealed class RowCache
{
    private const int RowOverheadBytes = 96;
    private const int RowBytesMax = 1024;

    private Dictionary<byte[], byte[]?> _young = new(BytesComparer.Instance);
    private Dictionary<byte[], byte[]?> _old = new(BytesComparer.Instance);
    private long _youngBytes;
    private long _oldBytes;

    /// <summary>An upper bound of its memory.</summary>
    public long Bytes => Volatile.Read(ref _youngBytes) + Volatile.Read(ref _oldBytes);

    public bool TryFind(ReadOnlySpan<byte> key, long bytesMax, out byte[]? value)
    {
        if (_young.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out value))
        {
            return true;
        }

        if (!_old.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out byte[]? known, out value))
        {
            return false;
        }

        Set(known, value, bytesMax);
        return true;
    }

    public void Set(byte[] key, byte[]? value, long bytesMax)
    {
        int bytes = key.Length + (value?.Length ?? 0);
        if (bytes > RowBytesMax)
        {
            _young.Remove(key);
            _old.Remove(key);
            return;
        }

        _young[key] = value;
        _youngBytes += RowOverheadBytes + bytes;
        if (_youngBytes > bytesMax / 2)
        {
            (_old, _oldBytes, _young, _youngBytes) = (_young, _youngBytes, new(BytesComparer.Instance), 0);
        }
    }

    /// <summary>Follows a write, if the row is cached. Most rows that are written are not read soon.</summary>
    public void Update(byte[] key, byte[]? value, long bytesMax)
    {
        if (_young.ContainsKey(key) || _old.ContainsKey(key))
        {
            Set(key, value, bytesMax);
        }
    }
}
