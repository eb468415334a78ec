namespace Marekvs.Storage.Engine;

/// <summary>Skips the tombstones in a tree by its weights, in O(log n) however many they are.</summary>
internal static class VisibleElements
{
    /// <summary>The element at a position if it is visible, or else the next one that is.</summary>
    public static ElementTree.Position VisibleFrom(this ElementTree tree, ElementTree.Position at, bool reverse) =>
        !at.IsValid || at.IsVisible ? at : tree.Select(tree.Rank(at.SuffixBytes) - (reverse ? 1 : 0));
}
