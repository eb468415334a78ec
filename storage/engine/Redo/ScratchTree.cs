using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>
/// An ordered map of byte strings that may exceed memory: a B+ tree without deletes.
/// <code>
/// node    1 for a leaf, else 0 | entries
/// entry   klen varint | key | vlen varint | value; in an inner node the ID of the child whose keys begin there
/// </code>
/// </summary>
internal sealed class ScratchTree(ScratchNodes nodes)
{
    /// <summary>About the memory of a walk.</summary>
    public const int WalkBytes = 4 * NodeBytes;

    private const int NodeBytes = 2048;
    private const byte Inner = 0;
    private const byte Leaf = 1;

    private long _root = nodes.Add([Leaf]);

    /// <summary>The number of keys.</summary>
    public long Count { get; private set; }

    public ReadOnlyMemory<byte>? Find(ReadOnlySpan<byte> key)
    {
        byte[] node = nodes.Load(_root);
        while (node[0] == Inner)
        {
            node = nodes.Load(LastUpTo(node, key)!.Value.Child);
        }

        return LastUpTo(node, key) is { } entry && entry.Key.Span.SequenceEqual(key) ? entry.Value : (ReadOnlyMemory<byte>?)null;
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (Insert(_root, key, value) is { } sibling)
        {
            _root = nodes.Add([Inner, .. Encode([], ScratchNodes.Encode(_root)), .. sibling]);
        }
    }

    /// <summary>The entries from a key on, or from it down. The tree may change meanwhile: each leaf is seen as it was when the walk reached it.</summary>
    public IEnumerable<Entry> Walk(byte[] from, bool reverse)
    {
        for ((byte[]? bound, bool isBefore) = (from, false); bound is not null; isBefore = reverse)
        {
            byte[] start = bound;
            List<Entry> entries = EntriesOf(FindLeaf(start, isBefore, reverse, out bound));
            entries.RemoveAll(entry => entry.Key.Span.SequenceCompareTo(start) is var order && (reverse ? order > 0 || (order == 0 && isBefore) : order < 0));
            foreach (Entry entry in reverse ? Enumerable.Reverse(entries) : entries)
            {
                yield return entry;
            }
        }
    }

    /// <summary>Frees the memory of a small tree at once. The nodes of a larger one age out of the cache.</summary>
    public void Forget() => nodes.Forget(_root);

    private static Entry EntryAt(byte[] node, int start)
    {
        var reader = new RecordReader(node.AsSpan(start));
        int keyLength = reader.ReadBytes(reader.ReadLength()).Length;
        ReadOnlyMemory<byte> key = node.AsMemory(start + reader.Position - keyLength, keyLength);
        int valueLength = reader.ReadLength();
        return new Entry(key, node.AsMemory(start + reader.Position, valueLength), start, End: start + reader.Position + valueLength);
    }

    private static List<Entry> EntriesOf(byte[] node)
    {
        List<Entry> entries = [];
        for (int at = 1; at < node.Length; at = entries[^1].End)
        {
            entries.Add(EntryAt(node, at));
        }

        return entries;
    }

    /// <summary>The last entry whose key is less than the given one, or equal to it.</summary>
    private static Entry? LastUpTo(byte[] node, ReadOnlySpan<byte> key, bool isExclusive = false)
    {
        Entry? last = null;
        for (int at = 1; at < node.Length && EntryAt(node, at) is var entry && entry.Key.Span.SequenceCompareTo(key) < (isExclusive ? 0 : 1); at = entry.End)
        {
            last = entry;
        }

        return last;
    }

    private static byte[] Encode(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var entry = new RecordWriter(key.Length + value.Length + (2 * sizeof(long)));
        entry.WriteLength(key.Length);
        entry.WriteBytes(key);
        entry.WriteLength(value.Length);
        entry.WriteBytes(value);
        return entry.ToArray();
    }

    /// <summary>The leaf for a key, or for those just before it. Its bound is where the walk goes on, or null at the end of the tree.</summary>
    private byte[] FindLeaf(ReadOnlySpan<byte> key, bool isBefore, bool reverse, out byte[]? bound)
    {
        bound = null;
        byte[] node = nodes.Load(_root);
        while (node[0] == Inner)
        {
            Entry child = LastUpTo(node, key, isBefore)!.Value;
            bound = reverse ? (child.Start > 1 ? child.Key.ToArray() : bound) : (child.End < node.Length ? EntryAt(node, child.End).Key.ToArray() : bound);
            node = nodes.Load(child.Child);
        }

        return node;
    }

    /// <returns>The parent's entry for the new sibling, if the node was split.</returns>
    private byte[]? Insert(long id, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        byte[] node = nodes.Load(id);
        Entry? before = LastUpTo(node, key);
        if ((node[0] == Leaf ? Encode(key, value) : Insert(before!.Value.Child, key, value)) is not { } added)
        {
            return null;
        }

        bool replaces = node[0] == Leaf && before?.Key.Span.SequenceEqual(key) == true;
        Count += node[0] == Leaf && !replaces ? 1 : 0;
        int end = before?.End ?? 1;
        return Store(id, [.. node.AsSpan(0, replaces ? before!.Value.Start : end), .. added, .. node.AsSpan(end)]);
    }

    private byte[]? Store(long id, byte[] node)
    {
        // An inner node keeps two children, however long their keys are.
        if (node.Length <= NodeBytes || EntriesOf(node) is var entries && entries.Count < (node[0] == Leaf ? 2 : 4))
        {
            nodes.Store(id, node);
            return null;
        }

        (Entry left, Entry right) = (entries[(entries.Count / 2) - 1], entries[entries.Count / 2]);
        nodes.Store(id, node[..right.Start]);
        long sibling = nodes.Add([node[0], .. node.AsSpan(right.Start)]);
        ReadOnlySpan<byte> separator = right.Key.Span;
        return Encode(node[0] == Leaf ? separator[..(separator.CommonPrefixLength(left.Key.Span) + 1)] : separator, ScratchNodes.Encode(sibling));
    }

    public readonly record struct Entry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, int Start, int End)
    {
        public long Child => BinaryPrimitives.ReadInt64LittleEndian(Value.Span);
    }
}
