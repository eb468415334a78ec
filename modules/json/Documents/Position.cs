using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Json.Documents;

/// <summary>
/// The place of a child in its container, as bytes that sort in that order. Nodes create positions without coordination.
/// <code>
/// position = root { step } 0x80                                       big-endian
/// root     = 0x4C ~dot index u32 | 0x50 index u32 | 0x52 dot index u32      prepended, initial, appended
/// step     = 0x40 dot index u32 | 0xC0 ~dot index u32                       inserted before or after its anchor
/// </code>
/// The newest insert lies next to its anchor, and the index keeps the values of one command together. A removed element needs no
/// tombstone for the others to keep their order.
/// </summary>
internal static class Position
{
    public const int DotBytes = sizeof(ulong) + sizeof(uint);

    private const byte Prepended = 0x4C;
    private const byte Original = 0x50;
    private const byte Appended = 0x52;
    private const byte Before = 0x40;
    private const byte Here = 0x80;
    private const byte After = 0xC0;

    /// <summary>The position of a child that was written together with its container.</summary>
    public static byte[] Initial(int index) => Of([Original], index);

    /// <summary>Whether a whole position is an <see cref="Initial"/> one.</summary>
    public static bool IsInitial(ReadOnlySpan<byte> position) => position is [Original, _, _, _, _, Here];

    /// <summary>The beginning of the positions that one write creates between two neighbours, which are empty at the ends.</summary>
    public static byte[] Between(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, Dot dot) =>
        right.IsEmpty ? [Appended, .. Encode(dot)]
        : left.IsEmpty ? [Prepended, .. Encode(dot, isNewestFirst: true)]
        : left.Length <= right.Length ? [.. left[..^1], After, .. Encode(dot, isNewestFirst: true)]
        : [.. right[..^1], Before, .. Encode(dot)];

    public static byte[] Of(ReadOnlySpan<byte> beginning, int index)
    {
        byte[] position = [.. beginning, 0, 0, 0, 0, Here];
        BinaryPrimitives.WriteInt32BigEndian(position.AsSpan(beginning.Length), index);
        return position;
    }

    /// <summary>The length of the position that the bytes begin with; 0 if there is none.</summary>
    public static int LengthOf(ReadOnlySpan<byte> bytes)
    {
        int at = 0;
        while (at < bytes.Length && bytes[at] != Here)
        {
            at += 1 + sizeof(int) + (bytes[at] == Original ? 0 : DotBytes);
        }

        return at < bytes.Length ? at + 1 : 0;
    }

    public static byte[] Encode(Dot dot, bool isNewestFirst = false)
    {
        byte[] bytes = new byte[DotBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, isNewestFirst ? ~dot.Stamp.Value : dot.Stamp.Value);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(sizeof(ulong)), isNewestFirst ? ~dot.Origin.Value : dot.Origin.Value);
        return bytes;
    }
}
