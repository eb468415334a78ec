using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Marekvs.Abstractions.Records;

/// <summary>A hash table in a scratch file, with its directory in memory. Each bucket is a digital search tree over the bits of the hash,
/// so the table is never resized. A record is a <see cref="Node"/>, the key, and room for the value.</summary>
internal sealed class HashFile(Stream scratch, long directoryBytes) : IDisposable
{
    /// <summary>Position 0 stands for no record.</summary>
    private const long FirstRecord = 1;

    private const int Replaced = -1;
    private const int BucketsMax = 1 << 22;

    /// <summary>Reads are random, so the large buffer of a scratch file is replaced.</summary>
    private const int BufferBytes = 256;

    private readonly long[] _buckets = new long[Math.Clamp(directoryBytes / sizeof(long), 1, BucketsMax)];
    private readonly Stream _file = scratch is BufferedStream buffered ? new BufferedStream(buffered.UnderlyingStream, BufferBytes) : scratch;
    private long _end = FirstRecord;

    public byte[]? Find(ReadOnlySpan<byte> key) => Locate(key, HashOf(key), out Node node, out _) == 0 ? null : ReadBytes(node.ValueLength);

    /// <returns>Whether the key is new.</returns>
    public bool Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        uint hash = HashOf(key);
        long found = Locate(key, hash, out Node node, out long link);
        if (found != 0 && value.Length <= node.Capacity)
        {
            Write(found, node with { ValueLength = value.Length }, key, value);
            return false;
        }

        if (found != 0)
        {
            Write(found, node with { ValueLength = Replaced }, [], []);
        }

        // A value that has grown once gets room to grow again.
        node = new Node(node.Left, node.Right, hash, key.Length, value.Length, Capacity: Math.Max(value.Length, 2 * node.Capacity));
        Write(_end, node, key, value);
        if (link == 0)
        {
            BucketOf(hash) = _end;
        }
        else
        {
            _file.Position = link;
            _file.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in _end)));
        }

        _end += node.RecordBytes;
        return found == 0;
    }

    /// <summary>In the order of the file.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> ReadAll()
    {
        for (long at = FirstRecord; at < _end;)
        {
            Node node = ReadNode(at);
            at += node.RecordBytes;
            if (node.ValueLength != Replaced)
            {
                yield return new(ReadBytes(node.KeyLength), ReadBytes(node.ValueLength));
            }
        }
    }

    public void Dispose() => _file.Dispose();

    private static uint HashOf(ReadOnlySpan<byte> key) => (uint)BytesComparer.Instance.GetHashCode(key);

    /// <summary>By the high bits; the trees branch on the low ones.</summary>
    private ref long BucketOf(uint hash) => ref _buckets[(hash * (ulong)_buckets.Length) >> 32];

    /// <summary>Finds a record and leaves the file at its value. The link is the position of the pointer to it, or 0 for the directory.</summary>
    /// <returns>Its position, or 0.</returns>
    private long Locate(ReadOnlySpan<byte> key, uint hash, out Node node, out long link)
    {
        link = 0;
        for (long at = BucketOf(hash), bits = hash; at != 0; bits >>= 1)
        {
            node = ReadNode(at);
            if (node.Hash == hash && key.SequenceEqual(ReadBytes(node.KeyLength)))
            {
                return at;
            }

            (link, at) = long.IsEvenInteger(bits) ? (at, node.Left) : (at + sizeof(long), node.Right);
        }

        node = default;
        return 0;
    }

    private Node ReadNode(long at)
    {
        Node node = default;
        _file.Position = at;
        _file.ReadExactly(MemoryMarshal.AsBytes(new Span<Node>(ref node)));
        return node;
    }

    private byte[] ReadBytes(int count)
    {
        byte[] bytes = new byte[count];
        _file.ReadExactly(bytes);
        return bytes;
    }

    private void Write(long at, in Node node, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _file.Position = at;
        _file.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<Node>(in node)));
        _file.Write(key);
        _file.Write(value);
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Node(long Left, long Right, uint Hash, int KeyLength, int ValueLength, int Capacity)
    {
        public long RecordBytes => (long)Unsafe.SizeOf<Node>() + KeyLength + Capacity;
    }
}
