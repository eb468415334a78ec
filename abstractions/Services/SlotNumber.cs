using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>A slot as an argument.</summary>
public static class SlotNumber
{
    /// <summary>The error message, without a code.</summary>
    public const string Mistake = "Invalid or out of range slot";

    /// <summary>The error reply.</summary>
    public static Reply Invalid => Reply.Error($"ERR {Mistake}");

    /// <summary>Parses a slot number.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out ushort slot)
    {
        bool isSlot = RedisNumber.TryParseInt64(text, out long number) && number is >= 0 and < Limits.Slots;
        slot = (ushort)(isSlot ? number : 0);
        return isSlot;
    }
}
