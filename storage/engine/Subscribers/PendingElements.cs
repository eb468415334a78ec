using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>The changed elements of one pending key. They are not stored, so after a restart any element may have changed.</summary>
internal sealed class PendingElements
{
    private const int OverheadBytes = 64;

    public HashSet<byte[]> Names { get; } = new(BytesComparer.Instance);

    public long Bytes { get; private set; } = 4 * OverheadBytes;

    /// <returns>By how much <see cref="Bytes"/> has grown.</returns>
    public long Add(ReadOnlySpan<byte> name)
    {
        long added = Names.GetAlternateLookup<ReadOnlySpan<byte>>().Add(name) ? OverheadBytes + name.Length : 0;
        Bytes += added;
        return added;
    }
}
