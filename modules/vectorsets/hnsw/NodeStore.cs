using System.Buffers.Binary;
using System.Collections.Concurrent;

namespace Marekvs.Hnsw;

/// <summary>
/// Reads and writes one graph's rows through the cache. IDs are big-endian.
/// <code>
/// 'e'     the ID of the entry point; absent if the graph is empty
/// 'v' ID  the encoded vector, and the label
/// 'l' ID  the links (NodeLinks), apart from the vector because they change far more often
/// </code>
/// </summary>
internal sealed class NodeStore(VectorSpace space, int m, NodeCache cache)
{
    private const int MaxLevel = 15;
    private const int KeyBytes = 1 + sizeof(ulong);

    /// <summary>The objects of a cached node, without the contents of its arrays.</summary>
    private const int NodeOverhead = 288;

    private readonly ConcurrentDictionary<ulong, CachedNode> _table = new(concurrencyLevel: 1, capacity: 1);
    private byte[]? _entryRow;

    public VectorSpace Space => space;

    /// <summary>The number of links that a new node looks for in each of its layers.</summary>
    public int M => m;

    public int MaxLinks(int layer) => layer == 0 ? 2 * m : m;

    /// <summary>One node in <see cref="M"/> also belongs to the next layer. The hash is SplitMix64's finalizer.</summary>
    public int LevelOf(ulong id)
    {
        ulong hash = (id ^ (id >> 30)) * 0xBF58476D1CE4E5B9;
        hash = (hash ^ (hash >> 27)) * 0x94D049BB133111EB;
        hash ^= hash >> 31;
        int level = 0;
        for (; level < MaxLevel && hash % (ulong)m == 0; hash /= (ulong)m)
        {
            level++;
        }

        return level;
    }

    /// <summary>Zero if the graph is empty.</summary>
    public ulong Entry(IGraphRows rows) => (_entryRow ??= rows.Find("e"u8)) is { } row ? BinaryPrimitives.ReadUInt64BigEndian(row) : 0;

    public void SetEntry(IGraphRows rows, ulong id)
    {
        _entryRow = null;
        if (id == 0)
        {
            rows.Delete("e"u8);
        }
        else
        {
            rows.Put("e"u8, KeyOf('e', id, stackalloc byte[KeyBytes])[1..]);
        }
    }

    public bool Contains(IGraphRows rows, ulong id) => _table.ContainsKey(id) || rows.Find(KeyOf('l', id, stackalloc byte[KeyBytes])) is not null;

    public Point PointOf(IGraphRows rows, ulong id)
    {
        if (!_table.TryGetValue(id, out CachedNode? node))
        {
            return Load(rows, id);
        }

        // Parallel searches would contend for the cache line if every read wrote to it.
        if (!node.WasUsed)
        {
            node.WasUsed = true;
        }

        return node.Point;
    }

    public byte[] LabelOf(IGraphRows rows, ulong id) => _table.TryGetValue(id, out CachedNode? node) ? node.Label : Read(rows, 'v', id)[space.Bytes..];

    public bool HasVector(IGraphRows rows, ulong id, ReadOnlySpan<byte> vector) =>
        rows.Find(KeyOf('v', id, stackalloc byte[KeyBytes])) is { } row && row.AsSpan(0, space.Bytes).SequenceEqual(vector);

    public byte[] LinksOf(IGraphRows rows, ulong id) =>
        _table.TryGetValue(id, out CachedNode? node) ? node.LinksRow ??= Read(rows, 'l', id) : Read(rows, 'l', id);

    public void PutVector(IGraphRows rows, ulong id, ReadOnlySpan<byte> vector, Point point, ReadOnlySpan<byte> label)
    {
        rows.Put(KeyOf('v', id, stackalloc byte[KeyBytes]), [.. vector, .. label]);
        Remember(id, point, label);
    }

    public void PutLinks(IGraphRows rows, ulong id, byte[] row)
    {
        rows.Put(KeyOf('l', id, stackalloc byte[KeyBytes]), row);
        if (_table.TryGetValue(id, out CachedNode? node))
        {
            node.LinksRow = row;
        }
    }

    public void Delete(IGraphRows rows, ulong id)
    {
        rows.Delete(KeyOf('v', id, stackalloc byte[KeyBytes]));
        rows.Delete(KeyOf('l', id, stackalloc byte[KeyBytes]));
        if (_table.TryGetValue(id, out CachedNode? node))
        {
            cache.Remove(node);
        }
    }

    public void ForgetCached()
    {
        _entryRow = null;
        foreach ((_, CachedNode node) in _table)
        {
            cache.Remove(node);
        }
    }

    private static Span<byte> KeyOf(char kind, ulong id, Span<byte> key)
    {
        key[0] = (byte)kind;
        BinaryPrimitives.WriteUInt64BigEndian(key[1..], id);
        return key;
    }

    private static byte[] Read(IGraphRows rows, char kind, ulong id) =>
        rows.Find(KeyOf(kind, id, stackalloc byte[KeyBytes])) ?? throw new InvalidDataException($"The vector graph lacks a row of node {id}.");

    private Point Load(IGraphRows rows, ulong id)
    {
        byte[] row = Read(rows, 'v', id);
        Point point = space.Prepare(row.AsSpan(0, space.Bytes));
        Remember(id, point, row.AsSpan(space.Bytes));
        return point;
    }

    private void Remember(ulong id, Point point, ReadOnlySpan<byte> label) => cache.TryAdd(new CachedNode(
        _table, id, point, label.ToArray(), NodeOverhead + point.Data.Length + label.Length + ((2 + LevelOf(id)) * (m + 1) * sizeof(ulong))));
}
