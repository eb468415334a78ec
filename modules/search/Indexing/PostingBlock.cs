using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>
/// Reads and edits a run of postings in the order of their documents:
/// <code>{ varint: twice the distance to the previous document, plus 1 with a payload | [ varint length | payload ] }</code>
/// </summary>
internal struct PostingBlock(byte[] bytes, int start)
{
    private const int VarintBytesMax = 10;

    private int _payloadStart;

    public ulong Document { get; private set; }

    /// <summary>Where the next posting begins.</summary>
    public int Position { get; private set; } = start;

    public readonly ReadOnlySpan<byte> Payload => bytes.AsSpan(_payloadStart..Position);

    private readonly ReadOnlySpan<byte> Rest => bytes.AsSpan(Position);

    public static ulong ReadVarint(ReadOnlySpan<byte> source, ref int at)
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            byte next = source[at++];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }
    }

    /// <summary>Sets or removes the posting of a document.</summary>
    /// <param name="source">Has postings from <paramref name="start"/> on.</param>
    /// <param name="start">Their position.</param>
    /// <param name="document">The document.</param>
    /// <param name="payload">Null to remove it.</param>
    /// <param name="added">-1, 0 or 1.</param>
    /// <returns>The postings alone.</returns>
    public static byte[] Set(byte[] source, int start, ulong document, byte[]? payload, out int added)
    {
        var block = new PostingBlock(source, start);
        (int cut, ulong previous) = (start, 0);
        bool hasNext;
        while ((hasNext = block.MoveNext()) && block.Document < document)
        {
            (cut, previous) = (block.Position, block.Document);
        }

        bool exists = hasNext && block.Document == document;
        hasNext = exists ? block.MoveNext() : hasNext;
        added = (payload is null ? 0 : 1) - (exists ? 1 : 0);
        var middle = new RecordWriter((4 * VarintBytesMax) + (payload?.Length ?? 0));
        if (payload is not null)
        {
            Write(middle, document - previous, payload);
            previous = document;
        }

        if (hasNext)
        {
            Write(middle, block.Document - previous, block.Payload);
        }

        return [.. source.AsSpan(start..cut), .. middle.Written, .. block.Rest];
    }

    /// <summary>Cuts postings after the one that reaches a position.</summary>
    /// <returns>The rest is empty if that was the last.</returns>
    public static (byte[] First, ulong LastOfFirst, byte[] Second) Split(byte[] postings, int position)
    {
        var block = new PostingBlock(postings, 0);
        while (block.Position < position)
        {
            block.MoveNext();
        }

        (byte[] first, ulong last) = (postings[..block.Position], block.Document);
        var second = new RecordWriter();
        if (block.MoveNext())
        {
            Write(second, block.Document, block.Payload);
            second.WriteBytes(block.Rest);
        }

        return (first, last, second.ToArray());
    }

    public bool MoveNext()
    {
        int at = Position;
        if (at == bytes.Length)
        {
            return false;
        }

        ulong step = ReadVarint(bytes, ref at);
        int length = (step & 1) == 0 ? 0 : (int)ReadVarint(bytes, ref at);
        Document += step >> 1;
        (_payloadStart, Position) = (at, at + length);
        return true;
    }

    private static void Write(RecordWriter writer, ulong distance, ReadOnlySpan<byte> payload)
    {
        writer.WriteVarint((distance << 1) | (payload.IsEmpty ? 0UL : 1));
        if (!payload.IsEmpty)
        {
            writer.WriteLength(payload.Length);
            writer.WriteBytes(payload);
        }
    }
}

/// <summary>The first row of a posting list. It has the newest postings, so a new document costs one row for each term, as does a short list.</summary>
/// <param name="Count">The documents of the whole list.</param>
/// <param name="SealedUpTo">The postings up to this document are in blocks of their own.</param>
/// <param name="Row"><c>varint count | varint sealed up to | postings</c></param>
/// <param name="TailStart">Where its postings begin.</param>
internal readonly record struct PostingHead(long Count, ulong SealedUpTo, byte[] Row, int TailStart)
{
    public static PostingHead Read(byte[]? row)
    {
        int at = 0;
        return row is null ? new(0, 0, [], 0) : new((long)PostingBlock.ReadVarint(row, ref at), PostingBlock.ReadVarint(row, ref at), row, at);
    }

    public static byte[] Encode(long count, ulong sealedUpTo, ReadOnlySpan<byte> tail)
    {
        var numbers = new RecordWriter(capacity: 20);
        numbers.WriteVarint((ulong)count);
        numbers.WriteVarint(sealedUpTo);
        return [.. numbers.Written, .. tail];
    }
}
