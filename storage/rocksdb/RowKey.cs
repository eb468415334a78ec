namespace Marekvs.Storage.RocksDb;

/// <summary>
/// A key as it is stored. One byte in front keeps the store's own row apart from the rows of its user, whatever
/// bytes those have.
/// </summary>
/// <remarks>
/// <code>
/// 0x00        the watermark, u64 little-endian
/// 0x01 | key  a row
/// </code>
/// </remarks>
internal ref struct RowKey
{
    public const int StackBytes = 256;

    /// <summary>How much of a stored key the filters of files know by itself. The elements of a collection have it in
    /// common: table, database and partition.</summary>
    public const int PrefixBytes = 6;

    private const byte RowPrefix = 1;

    /// <summary>A key in a buffer of the caller, or one of its own when it is too long for that.</summary>
    /// <param name="key">The key.</param>
    /// <param name="buffer">Room for short keys.</param>
    public RowKey(ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        int length = key.Length + 1;
        Span<byte> target = length <= buffer.Length ? buffer[..length] : new byte[length];
        target[0] = RowPrefix;
        key.CopyTo(target[1..]);
        Bytes = target;
    }

    public static ReadOnlySpan<byte> Watermark => [0];

    /// <summary>Above every row.</summary>
    public static byte[] End => [RowPrefix + 1];

    public ReadOnlySpan<byte> Bytes { get; }

    public static byte[] ToArray(ReadOnlySpan<byte> key) => [RowPrefix, .. key];

    /// <summary>The stored forms of several keys in one buffer.</summary>
    public static byte[] Concatenate(IReadOnlyList<byte[]> keys, out nint[] lengths)
    {
        lengths = new nint[keys.Count];
        byte[] all = new byte[keys.Sum(static key => key.Length + 1)];
        for (int i = 0, at = 0; i < keys.Count; at += (int)lengths[i++])
        {
            lengths[i] = new RowKey(keys[i], all.AsSpan(at)).Bytes.Length;
        }

        return all;
    }

    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> stored) => stored[1..];

    /// <summary>Whether all stored keys from one on and before another have the same prefix.</summary>
    public static bool HaveOnePrefix(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        const int Last = PrefixBytes - 1;
        int common = from.CommonPrefixLength(to);
        return common > Last || (common == Last && from.Length > Last && to.Length == PrefixBytes && to[Last] == from[Last] + 1);
    }
}
