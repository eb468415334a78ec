using System.Buffers.Binary;
using System.IO.Hashing;
using K4os.Compression.LZ4;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>
/// The unit that is read from a run file: a block, an index or the footer.
/// <code>checksum u32 | length before LZ4 compression u32, 0 if there is none | content</code>
/// The checksum is the low half of XxHash3, seeded with the file's number and the offset, so that a misplaced frame fails it too.
/// </summary>
internal static class Frame
{
    private const int HeaderBytes = 2 * sizeof(uint);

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

    /// <param name="frame">What was read.</param>
    /// <param name="seed">See <see cref="SeedOf"/>.</param>
    /// <param name="room">Receives compressed content.</param>
    /// <param name="content">What was written.</param>
    /// <returns>False if it is damaged.</returns>
    public static bool TryOpen(ReadOnlySpan<byte> frame, long seed, RecordWriter room, out ReadOnlySpan<byte> content)
    {
        content = frame[HeaderBytes..];
        if (BinaryPrimitives.ReadUInt32LittleEndian(frame) != ChecksumOf(frame, seed))
        {
            return false;
        }

        int length = BinaryPrimitives.ReadInt32LittleEndian(frame[sizeof(uint)..]);
        if (length == 0)
        {
            return true;
        }

        room.Clear();
        bool isWhole = LZ4Codec.Decode(content, room.Reserve(length)) == length;
        content = room.Written;
        return isWhole;
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> frame, long seed) => (uint)XxHash3.HashToUInt64(frame[sizeof(uint)..], seed);
}
