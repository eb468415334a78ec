using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Lists;

/// <summary>
/// What an element of a list holds.
/// <code>
/// 0x00 | value                                    as it was pushed or inserted
/// 0x01 | stamp u64 | origin u32 | value           as LSET changed it last, or as it was copied; little-endian
/// 0x03 | stamp u64 | origin u32 | value           LSET itself, on its way: it changes an element, never makes one
/// form + 0x04: an anchor precedes the value, as stamp u64 | origin u32 (see RecordKind.AnchorOf)
/// </code>
/// Join: the value of the larger (stamp, origin), one that was pushed being the smallest.
/// </summary>
internal static class ListValue
{
    private const int DotBytes = sizeof(ulong) + sizeof(uint);
    private const byte Pushed = 0;
    private const byte Set = 1;
    private const byte SetUnderWay = 3;
    private const byte Anchored = 4;

    /// <summary>The value in a payload.</summary>
    internal static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> payload) => payload[HeadBytes(payload[0])..];

    /// <summary>The anchor in a payload, if it has one.</summary>
    internal static Dot? AnchorOf(ReadOnlySpan<byte> payload) =>
        (payload[0] & Anchored) == 0 ? null : ReadDot(payload[(HeadBytes(payload[0]) - DotBytes)..]);

    /// <summary>Writes the payload of a new element.</summary>
    /// <param name="payload">Receives a byte more than the value has.</param>
    /// <param name="value">The value.</param>
    internal static void WritePushed(Span<byte> payload, ReadOnlySpan<byte> value)
    {
        payload[0] = Pushed;
        value.CopyTo(payload[1..]);
    }

    /// <summary>The payload of a new element that goes with a concurrent delete of its list.</summary>
    internal static byte[] WithAnchor(Dot anchor, ReadOnlySpan<byte> value) => Encode(Pushed, default, anchor, value);

    /// <summary>The payload of LSET, which repeats the element's anchor.</summary>
    internal static byte[] Amendment(Dot dot, ReadOnlySpan<byte> value, Dot? anchor = null) =>
        Encode(SetUnderWay, dot, anchor, value);

    /// <summary>The payload of a copy. It lies at the position of its original, as did an earlier copy that may have been set.
    /// </summary>
    internal static byte[] Copy(Dot dot, ReadOnlySpan<byte> payload) => Encode(Set, dot, anchor: null, Of(payload));

    /// <summary>Whether a payload changes an element that another one made.</summary>
    internal static bool IsAmendment(ReadOnlySpan<byte> payload) =>
        payload.Length > 0 && (payload[0] & ~Anchored) == SetUnderWay;

    /// <summary>Whether bytes are a payload.</summary>
    internal static bool IsValue(ReadOnlySpan<byte> payload) =>
        payload.Length > 0 && (payload[0] & ~Anchored) is Pushed or Set or SetUnderWay &&
        payload.Length >= HeadBytes(payload[0]);

    /// <summary>The join of two payloads; nothing may stand for one.</summary>
    internal static void Merge(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, RecordWriter joined)
    {
        ReadOnlySpan<byte> newer = left.IsEmpty || DotOf(left).CompareTo(DotOf(right)) < 0 ? right : left;
        joined.WriteByte((byte)(newer[0] & (Set | Anchored)));
        joined.WriteBytes(newer[1..]);
    }

    private static int HeadBytes(byte form) =>
        1 + ((form & Set) == 0 ? 0 : DotBytes) + ((form & Anchored) == 0 ? 0 : DotBytes);

    private static byte[] Encode(byte form, Dot dot, Dot? anchor, ReadOnlySpan<byte> value)
    {
        form = anchor is null ? form : (byte)(form | Anchored);
        int head = HeadBytes(form);
        byte[] payload = new byte[head + value.Length];
        payload[0] = form;
        if ((form & Set) != 0)
        {
            WriteDot(payload.AsSpan(1), dot);
        }

        if (anchor is not null)
        {
            WriteDot(payload.AsSpan(head - DotBytes), anchor.Value);
        }

        value.CopyTo(payload.AsSpan(head));
        return payload;
    }

    private static Dot DotOf(ReadOnlySpan<byte> payload) =>
        !IsValue(payload) ? throw new RecordFormatException("unknown form of a list element")
        : (payload[0] & Set) == 0 ? default
        : ReadDot(payload[1..]);

    private static Dot ReadDot(ReadOnlySpan<byte> source)
    {
        var reader = new RecordReader(source);
        return new Dot(new Stamp(reader.ReadUInt64()), new Origin(reader.ReadUInt32()));
    }

    private static void WriteDot(Span<byte> destination, Dot dot)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(destination, dot.Stamp.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[sizeof(ulong)..], dot.Origin.Value);
    }
}
