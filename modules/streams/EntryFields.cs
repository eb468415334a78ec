using System.Buffers.Binary;
using System.IO.Hashing;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Streams;

/// <summary>The fields and values of an entry: <c>count varint, then that many { length varint, bytes }</c>.</summary>
internal static class EntryFields
{
    private const int DigestBytes = 16;

    [ThreadStatic]
    private static RecordWriter? _packed;

    /// <summary>Packs arguments.</summary>
    /// <param name="args">The command.</param>
    /// <param name="first">The first field.</param>
    /// <returns>The bytes; valid until this thread packs others.</returns>
    internal static ReadOnlySpan<byte> From(CommandArgs args, int first)
    {
        RecordWriter writer = _packed ??= new RecordWriter();
        writer.Clear();
        writer.WriteLength(args.Count - first);
        for (int i = first; i < args.Count; i++)
        {
            writer.WriteLength(args[i].Length);
            writer.WriteBytes(args[i]);
        }

        return writer.Written;
    }

    /// <summary>The idempotent id that stands for the content of an entry: the sum of the hashes of its pairs, so that
    /// their order does not count and their repetition does. It is stored, and must not change.</summary>
    internal static byte[] Digest(CommandArgs args, int first)
    {
        Span<byte> pair = stackalloc byte[2 * DigestBytes];
        UInt128 sum = 0;
        for (int i = first; i < args.Count; i += 2)
        {
            XxHash128.Hash(args[i], pair);
            XxHash128.Hash(args[i + 1], pair[DigestBytes..]);
            sum = unchecked(sum + XxHash128.HashToUInt128(pair));
        }

        byte[] digest = new byte[DigestBytes];
        BinaryPrimitives.WriteUInt128BigEndian(digest, sum);
        return digest;
    }

    /// <summary>Whether bytes are fields and values, and nothing else.</summary>
    internal static bool AreFields(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        int count = reader.ReadLength();
        for (int i = 0; i < count; i++)
        {
            reader.ReadBytes(reader.ReadLength());
        }

        return count % 2 == 0 && reader.Remaining == 0;
    }

    /// <summary>Answers with an entry: its id and its fields, and room for further parts.</summary>
    internal static void Answer(RespWriter writer, StreamId id, ReadOnlySpan<byte> payload, int furtherParts = 0)
    {
        writer.Array(2 + furtherParts);
        Answer(writer, id);
        var reader = new RecordReader(payload);
        int count = reader.ReadLength();
        writer.Array(count);
        while (count-- > 0)
        {
            writer.Bulk(reader.ReadBytes(reader.ReadLength()));
        }
    }

    /// <summary>Answers with an id.</summary>
    internal static void Answer(RespWriter writer, StreamId id) =>
        writer.Bulk(id.Format(stackalloc byte[StreamId.TextBytesMax]));
}
