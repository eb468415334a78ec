using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Eviction;

/// <summary>What keys count against the bound: about what they would take in memory once packed, wherever they are.</summary>
internal static class KeySizes
{
    private const int KeyOverhead = 48;

    /// <summary>The size of a key; the lock of its shard is held.</summary>
    public static long Of(KeyTypeCatalog types, KeyEntry entry) => KeyOverhead + entry.Name.Length + entry.Value.Length + entry.Elements switch
    {
        null => 0,
        { IsPaged: true } paged => paged.PayloadBytes,
        { Tree: var tree } => tree.EstimateBundle(types) ?? tree.Bytes,
    };
}
