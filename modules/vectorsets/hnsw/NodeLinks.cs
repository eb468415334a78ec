using System.Runtime.InteropServices;

namespace Marekvs.Hnsw;

/// <summary>
/// A node's links while they are edited. Their row is a sequence of little-endian 64-bit numbers: the next and the previous
/// node of the ring, then for each layer from 0 the number of links and their IDs.
/// </summary>
internal sealed class NodeLinks
{
    private const int RingWords = 2;

    public NodeLinks(ulong id, int level)
    {
        (Next, Previous) = (id, id);
        for (int layer = 0; layer <= level; layer++)
        {
            Layers.Add([]);
        }
    }

    public NodeLinks(byte[] row)
    {
        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(row);
        (Next, Previous) = (words[0], words[1]);
        for (words = words[RingWords..]; !words.IsEmpty; words = words[(1 + (int)words[0])..])
        {
            Layers.Add([.. words.Slice(1, (int)words[0])]);
        }
    }

    public ulong Next { get; set; }

    public ulong Previous { get; set; }

    public List<List<ulong>> Layers { get; } = [];

    public static ulong NextIn(byte[] row) => MemoryMarshal.Read<ulong>(row);

    public static ReadOnlySpan<ulong> LayerIn(byte[] row, int layer)
    {
        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(row)[RingWords..];
        for (; layer > 0; layer--)
        {
            words = words[(1 + (int)words[0])..];
        }

        return words.Slice(1, (int)words[0]);
    }

    public byte[] ToRow()
    {
        byte[] row = new byte[(RingWords + Layers.Sum(layer => 1 + layer.Count)) * sizeof(ulong)];
        Span<ulong> words = MemoryMarshal.Cast<byte, ulong>(row.AsSpan());
        (words[0], words[1]) = (Next, Previous);
        words = words[RingWords..];
        foreach (List<ulong> layer in Layers)
        {
            words[0] = (ulong)layer.Count;
            layer.CopyTo(words[1..]);
            words = words[(1 + layer.Count)..];
        }

        return row;
    }
}
