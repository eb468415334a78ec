namespace Marekvs.Storage.Engine;

/// <summary>What keys count against the bound: about what they would take in memory once packed, wherever they are.</summary>
internal static class KeySizes
{
    private const int KeyOverhead = 48;

    /// <summary>The size of a key; the lock of its shard is held.</summary>
    /// <param name="types">The record kinds.</param>
    /// <param name="entry">The key.</param>
    /// <param name="isFromStore">Whether it has just been read. Its size is then the same whether or not it is paged.</param>
    public static long Of(KeyTypeCatalog types, KeyEntry entry, bool isFromStore = false) =>
        KeyOverhead + entry.NameSpan.Length + entry.Value.Length + SizeOf(types, entry.Elements, isFromStore);

    private static long SizeOf(KeyTypeCatalog types, Collection? elements, bool isFromStore) => elements switch
    {
        null => 0,
        { StoredBytes: > 0 and long stored } when isFromStore => stored,
        { IsPaged: true } paged => paged.PayloadBytes,
        { Tree: var tree } => tree.EstimateBundle(types) ?? tree.Bytes,
    };
}
