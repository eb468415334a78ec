using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>
/// The keys of one index's rows. Numbers are big-endian. A document's ID is a sequence number times 4096, plus its key's partition.
/// <code>
/// 'n'                                   the last number given to an index on this node
/// 'm' index u32                         its space, and the definition that its rows follow
/// 'x' index u32, and then:
///   'n'                                 counters, see LocalIndex
///   'c' partition u16                   its number of documents
///   'k' partition u16 | name            document ID
///   'd' document u64                    see StoredDocument
///   'e' deadline u64 | document u64     nothing
///   'v' field u16 | document u64        the field's values: its column
///   'h' list u16 | term                 see PostingHead
///   'p' list u16 | length u32 | term | last document u64      see PostingBlock
///   's' list u16 | suffix | 0 | term    the term
///   'g' field u16 | key                 a row of the HNSW graph
/// </code>
/// </summary>
internal sealed class IndexKeys(uint number)
{
    private readonly byte[] _prefix = [(byte)'x', .. Of(number)];

    public static byte[] LastNumber => [(byte)'n'];

    public static byte[] Headers => [(byte)'m'];

    public byte[] Header => [.. Headers, .. Of(number)];

    public byte[] All => _prefix;

    public byte[] Counters => Key('n', []);

    public byte[] Counts => Key('c', []);

    public byte[] Deadlines => Key('e', []);

    public static ushort PartitionOf(ulong document) => (ushort)(document % Limits.Partitions);

    /// <summary>The document with which a key ends.</summary>
    public static ulong DocumentIn(byte[] key) => BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(^sizeof(ulong)));

    /// <summary>The first key after all that begin with a prefix.</summary>
    public static byte[] End(byte[] prefix)
    {
        byte[] end = prefix[..(prefix.AsSpan().LastIndexOfAnyExcept(byte.MaxValue) + 1)];
        end[^1]++;
        return end;
    }

    public static byte[] Of(uint value) => [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

    public static byte[] Of(ulong value)
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, value);
        return bytes;
    }

    public byte[] Count(int partition) => Key('c', partition, "");

    public byte[] Name(int partition, string name) => Key('k', partition, name);

    public byte[] Document(ulong document) => Key('d', Of(document));

    public byte[] Deadline(long deadline, ulong document) => Key('e', [.. Of((ulong)deadline), .. Of(document)]);

    public byte[] Column(int field) => Key('v', field, "");

    public byte[] Column(int field, ulong document) => Key('v', field, "", Of(document));

    public byte[] Head(int list, string term) => Key('h', list, term);

    public byte[] Blocks(int list, string term) => Key('p', list, ByteText.Of(Of((uint)term.Length)) + term);

    public byte[] Suffix(int list, string text) => Key('s', list, text);

    public byte[] Graph(int field) => Key('g', field, "");

    private byte[] Key(char table, ReadOnlySpan<byte> rest) => [.. _prefix, (byte)table, .. rest];

    private byte[] Key(char table, int part, string text, ReadOnlySpan<byte> rest = default)
    {
        byte[] key = new byte[_prefix.Length + 1 + sizeof(ushort) + text.Length + rest.Length];
        _prefix.CopyTo(key, 0);
        key[_prefix.Length] = (byte)table;
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(_prefix.Length + 1), (ushort)part);
        Encoding.Latin1.GetBytes(text, key.AsSpan(_prefix.Length + 1 + sizeof(ushort)));
        rest.CopyTo(key.AsSpan(^rest.Length));
        return key;
    }
}
