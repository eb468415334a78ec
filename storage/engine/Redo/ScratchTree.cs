using System.Buffers.Binary;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>An ordered map of byte strings that may exceed memory: a B+ tree without deletes, which also sums the weights of its entries.</summary>
/// <remarks>An inner node's value is the ID (i64) of the child whose keys begin there, and that child's weight (i64). It is changed in
/// place. A leaf never changes, because walks hold it.</remarks>
/// <param name="nodes">Holds the tree.</param>
/// <param name="weigh">The weight of a value; without it, all are 0.</param>
internal sealed class ScratchTree(ScratchNodes nodes, Func<ReadOnlySpan<byte>, int>? weigh = null)
{
    /// <summary>About the memory of a walk.</summary>
    public const int WalkBytes = 4 * NodeBytes;

    private const int NodeBytes = 2048;

    private long _root = nodes.Add(ScratchNode.Empty(isLeaf: true));

    public ReadOnlyMemory<byte>? Find(ReadOnlySpan<byte> key)
    {
        ScratchNode node = nodes.Load(_root);
        while (!node.IsLeaf)
        {
            node = ChildOf(node, node.CountBefore(key, orEqual: true) - 1);
        }

        int index = node.CountBefore(key, orEqual: false);
        return HasAt(node, index, key) ? node.ValueAt(index) : (ReadOnlyMemory<byte>?)null;
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (Insert(_root, key, value, out _) is var (separator, sibling))
        {
            _root = nodes.Add(ScratchNode.Empty(isLeaf: false).With(0, 0, [], LinkTo(_root)).With(1, 1, separator, LinkTo(sibling)));
        }
    }

    /// <summary>The entries from a key on, or from it down. The tree may change meanwhile: each leaf is seen as it was when the walk reached it.</summary>
    public IEnumerable<Entry> Walk(byte[] from, bool reverse)
    {
        for ((byte[]? bound, bool isBefore) = (from, false); bound is not null; isBefore = reverse)
        {
            byte[] start = bound;
            ScratchNode leaf = FindLeaf(start, isBefore, reverse, out bound);
            int first = reverse ? leaf.CountBefore(start, orEqual: !isBefore) - 1 : leaf.CountBefore(start, orEqual: false);
            for (int index = first; index >= 0 && index < leaf.Count; index += reverse ? -1 : 1)
            {
                yield return new Entry(leaf.KeyAt(index), leaf.ValueAt(index));
            }
        }
    }

    /// <summary>The sum of the weights of the entries whose key is less than the given one.</summary>
    public long WeightBefore(ReadOnlySpan<byte> key)
    {
        long weight = 0;
        ScratchNode node = nodes.Load(_root);
        while (!node.IsLeaf)
        {
            int index = node.CountBefore(key, orEqual: true) - 1;
            weight += WeightOf(node, index);
            node = ChildOf(node, index);
        }

        return weight + WeightOf(node, node.CountBefore(key, orEqual: false));
    }

    /// <summary>A binary search for the last entry that passes a test.</summary>
    /// <param name="passes">Gets a key and its <see cref="WeightBefore"/>. It holds for all keys up to some point.</param>
    public Entry? FindLast(Func<ReadOnlySpan<byte>, long, bool> passes)
    {
        long weight = 0;
        for (ScratchNode node = nodes.Load(_root); ;)
        {
            (int low, int high) = (node.IsLeaf ? 0 : 1, node.Count);
            while (low < high)
            {
                int middle = (low + high) / 2;
                (low, high) = passes(FirstKeyOf(node, middle), weight + WeightOf(node, middle)) ? (middle + 1, high) : (low, middle);
            }

            if (node.IsLeaf)
            {
                return low == 0 ? null : new Entry(node.KeyAt(low - 1), node.ValueAt(low - 1));
            }

            (weight, node) = (weight + WeightOf(node, low - 1), ChildOf(node, low - 1));
        }
    }

    /// <summary>Frees the memory of a small tree at once. The nodes of a larger one age out of the cache.</summary>
    public void Forget() => nodes.Forget(_root);

    private static bool HasAt(ScratchNode leaf, int index, ReadOnlySpan<byte> key) => index < leaf.Count && leaf.KeyAt(index).Span.SequenceEqual(key);

    private static long IdAt(ScratchNode inner, int index) => BinaryPrimitives.ReadInt64LittleEndian(inner.ValueAt(index).Span);

    private ScratchNode ChildOf(ScratchNode inner, int index) => nodes.Load(IdAt(inner, index));

    /// <summary>A separator is shortened, so it is no key of the map.</summary>
    private ReadOnlySpan<byte> FirstKeyOf(ScratchNode node, int index) => node.IsLeaf ? node.KeyAt(index).Span : FirstKeyOf(ChildOf(node, index), 0);

    private long WeightAt(ScratchNode node, int index) =>
        node.IsLeaf ? weigh?.Invoke(node.ValueAt(index).Span) ?? 0 : BinaryPrimitives.ReadInt64LittleEndian(node.ValueAt(index).Span[sizeof(long)..]);

    /// <summary>The weight of the first entries of a node.</summary>
    private long WeightOf(ScratchNode node, int count)
    {
        long weight = 0;
        for (int index = 0; index < count; index++)
        {
            weight += WeightAt(node, index);
        }

        return weight;
    }

    private byte[] LinkTo(long id)
    {
        ScratchNode child = nodes.Load(id);
        return [.. ScratchNodes.Encode(id), .. ScratchNodes.Encode(WeightOf(child, child.Count))];
    }

    /// <summary>The leaf for a key, or for those just before it. Its bound is where the walk goes on, or null at the end of the tree.</summary>
    private ScratchNode FindLeaf(ReadOnlySpan<byte> key, bool isBefore, bool reverse, out byte[]? bound)
    {
        bound = null;
        ScratchNode node = nodes.Load(_root);
        while (!node.IsLeaf)
        {
            int index = node.CountBefore(key, orEqual: !isBefore) - 1;
            int edge = reverse ? index : index + 1;
            bound = edge > 0 && edge < node.Count ? node.KeyAt(edge).ToArray() : bound;
            node = ChildOf(node, index);
        }

        return node;
    }

    /// <returns>The new sibling, if the node was split.</returns>
    private (byte[] Separator, long Id)? Insert(long id, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out long addedWeight)
    {
        ScratchNode node = nodes.Load(id);
        if (node.IsLeaf)
        {
            int at = node.CountBefore(key, orEqual: false);
            bool replaces = HasAt(node, at, key);
            addedWeight = (weigh?.Invoke(value) ?? 0) - (replaces ? WeightAt(node, at) : 0);
            return Store(id, node.With(at, replaces ? at + 1 : at, key, value));
        }

        int index = node.CountBefore(key, orEqual: true) - 1;
        if (Insert(IdAt(node, index), key, value, out addedWeight) is var (separator, sibling))
        {
            LinkTo(IdAt(node, index)).CopyTo(node.ValueAt(index));
            return Store(id, node.With(index + 1, index + 1, separator, LinkTo(sibling)));
        }

        if (addedWeight != 0)
        {
            BinaryPrimitives.WriteInt64LittleEndian(node.ValueAt(index).Span[sizeof(long)..], WeightAt(node, index) + addedWeight);
            nodes.Store(id, node);
        }

        return null;
    }

    private (byte[] Separator, long Id)? Store(long id, ScratchNode node)
    {
        // An inner node keeps two children, however long their keys are.
        if (node.Bytes.Length <= NodeBytes || node.Count < (node.IsLeaf ? 2 : 4))
        {
            nodes.Store(id, node);
            return null;
        }

        int middle = node.Count / 2;
        nodes.Store(id, node.Part(0, middle));
        ReadOnlySpan<byte> separator = node.KeyAt(middle).Span;
        return ([.. node.IsLeaf ? separator[..(separator.CommonPrefixLength(node.KeyAt(middle - 1).Span) + 1)] : separator], nodes.Add(node.Part(middle, node.Count)));
    }

    public readonly record struct Entry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
}
