using System.Buffers.Binary;
using System.IO.Hashing;
using K4os.Compression.LZ4;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>
/// The unit that is read from a run file: a block, a long value, an index or the footer.
/// <code>checksum u32 | length before LZ4 compression u32, 0 if there is none | content</code>
/// The checksum is the low half of XxHash3, seeded with the file's number and the offset, so that a misplaced frame fails it too.
/// </summary>
internal static class Frame
{
    public const int HeaderBytes = 2 * sizeof(uint);

    /// <summary>Content is stored compressed if that saves one in this many bytes.</summary>
    private const int SavedShareMin = 8;

    public static long SeedOf(long id, long offset) => (id << 40) ^ offset;

    /// <returns>Whether it was compressed.</returns>
    public static bool Write(RecordWriter to, ReadOnlySpan<byte> content, long seed, bool compresses)
    {
        int start = to.Length;
        Span<byte> frame = to.Reserve(HeaderBytes + content.Length);
        int length = compresses ? LZ4Codec.Encode(content, frame[HeaderBytes..^(content.Length / SavedShareMin)]) : 0;
        if (length > 0)
        {
            frame = frame[..(HeaderBytes + length)];
            to.Truncate(start + frame.Length);
        }
        else
        {
            content.CopyTo(frame[HeaderBytes..]);
        }

        BinaryPrimitives.WriteInt32LittleEndian(frame[sizeof(uint)..], length > 0 ? content.Length : 0);
        BinaryPrimitives.WriteUInt32LittleEndian(frame, ChecksumOf(frame, seed));
        return length > 0;
    }

    /// <summary>Writes a frame of another run.</summary>
    public static void Copy(RecordWriter to, ReadOnlySpan<byte> frame, long seed)
    {
        Span<byte> copy = to.Reserve(frame.Length);
        frame.CopyTo(copy);
        BinaryPrimitives.WriteUInt32LittleEndian(copy, ChecksumOf(copy, seed));
    }

    public static bool IsIntact(ReadOnlySpan<byte> frame, long seed) => BinaryPrimitives.ReadUInt32LittleEndian(frame) == ChecksumOf(frame, seed);

    /// <summary>Zero if its content is not compressed.</summary>
    public static int ExpandedLength(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadInt32LittleEndian(frame[sizeof(uint)..]);

    public static bool TryExpand(ReadOnlySpan<byte> frame, Span<byte> content) => LZ4Codec.Decode(frame[HeaderBytes..], content) == content.Length;

    private static uint ChecksumOf(ReadOnlySpan<byte> frame, long seed) => (uint)XxHash3.HashToUInt64(frame[sizeof(uint)..], seed);
}
