using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// A block of a value that a patch has touched, with all its bytes; those behind the end of the value are zeros. Of two
/// the higher revision stays, and of one revision the bits of both.
/// </summary>
internal struct ValueBlock
{
    public const int Size = 128;

    /// <summary>Counted from the beginning of the value.</summary>
    public int Index;

    /// <summary>The last write that did more than set bits; zero where no patch has been.</summary>
    public Dot Revision;

    public Content Bytes;

    /// <summary>The revision of a block in which only bits were set since the value was written.</summary>
    public static Dot FirstRevision => new(new Stamp(1), default);

    /// <summary>What it contributes to the digest of its value.</summary>
    public readonly ulong Digest => Revision == default
        ? 0
        : XxHash3.HashToUInt64(Bytes, (long)Mix(Mix(Revision.Stamp.Value, Revision.Origin.Value), (uint)Index));

    /// <summary>How many blocks so many bytes take.</summary>
    public static int CountFor(int length) => (length + Size - 1) / Size;

    /// <summary>Takes a block out of a value.</summary>
    public static ValueBlock Of(ReadOnlySpan<byte> value, int index, Dot revision)
    {
        var block = new ValueBlock { Index = index, Revision = revision };
        ReadOnlySpan<byte> rest = value[Math.Min(value.Length, index * Size)..];
        rest[..Math.Min(Size, rest.Length)].CopyTo(block.Bytes);
        return block;
    }

    /// <summary>Takes a block out of a live dot. A paged one keeps the page.</summary>
    public static ValueBlock In(in CellDot value, int index) =>
        value.Paged?.BlockAt(index) ?? Of(value.Payload.Span, index, value.Patched?.RevisionOf(index) ?? default);

    /// <summary>Reads index and revision.</summary>
    /// <param name="reader">Stands before them.</param>
    /// <param name="previous">The index before, or -1.</param>
    /// <param name="length">That of the value.</param>
    /// <param name="mayBeUntouched">Whether the revision may be zero.</param>
    public static ValueBlock ReadHead(ref RecordReader reader, int previous, int length, bool mayBeUntouched = false)
    {
        int index = (int)reader.ReadUInt32();
        var revision = new Dot(new Stamp(reader.ReadUInt64()), new Origin(reader.ReadUInt32()));
        return index > previous && index < CountFor(length) && (revision >= FirstRevision || (mayBeUntouched && revision == default))
            ? new ValueBlock { Index = index, Revision = revision }
            : throw new RecordFormatException("a block is out of place or has no revision");
    }

    public static void WriteHead(RecordWriter writer, int index, Dot revision)
    {
        writer.WriteUInt32((uint)index);
        writer.WriteUInt64(revision.Stamp.Value);
        writer.WriteUInt32(revision.Origin.Value);
    }

    /// <summary>Writes the count and the heads of the blocks that have a revision.</summary>
    public static void WriteRevisions(RecordWriter writer, ReadOnlySpan<Dot> revisions)
    {
        writer.WriteLength(revisions.Length - revisions.Count(default(Dot)));
        for (int index = 0; index < revisions.Length; index++)
        {
            if (revisions[index] != default)
            {
                WriteHead(writer, index, revisions[index]);
            }
        }
    }

    /// <summary>Joins in another state of the same block.</summary>
    public void Join(in ValueBlock other)
    {
        if (other.Revision > Revision)
        {
            this = other;
        }
        else if (other.Revision == Revision)
        {
            for (int at = 0; at < Size; at += Vector128<byte>.Count)
            {
                (Vector128.Create<byte>(Bytes[at..]) | Vector128.Create(other.Bytes[at..])).CopyTo(Bytes[at..]);
            }
        }
    }

    /// <summary>Multiplies by the golden ratio, so that neighbours in one number are none in the other.</summary>
    private static ulong Mix(ulong seed, uint number) => unchecked((seed * 0x9E37_79B9_7F4A_7C15) + number);

    [InlineArray(Size)]
    public struct Content
    {
        private byte _first;
    }
}
