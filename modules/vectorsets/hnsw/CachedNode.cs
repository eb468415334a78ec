using System.Collections.Concurrent;

namespace Marekvs.Hnsw;

/// <summary>A decoded node, and its place in the <see cref="NodeCache"/>.</summary>
internal sealed class CachedNode(ConcurrentDictionary<ulong, CachedNode> table, ulong id, Point point, byte[] label, int bytes)
{
    /// <summary>The cached nodes of its graph.</summary>
    public ConcurrentDictionary<ulong, CachedNode> Table => table;

    public ulong Id => id;

    public Point Point => point;

    public byte[] Label => label;

    public int Bytes => bytes;

    /// <summary>Read when the node is first expanded: most visited nodes never are.</summary>
    public byte[]? LinksRow { get; set; }

    public bool WasUsed { get; set; }

    public LinkedListNode<CachedNode>? Place { get; set; }
}
