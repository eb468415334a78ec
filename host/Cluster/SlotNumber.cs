using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Host.Cluster;

/// <summary>A slot as an argument.</summary>
internal static class SlotNumber
{
    public const string Mistake = "Invalid or out of range slot";

    public static Reply Invalid => Reply.Error($"ERR {Mistake}");

    public static bool TryParse(ReadOnlySpan<byte> text, out ushort slot)
    {
        bool isSlot = RedisNumber.TryParseInt64(text, out long number) && number is >= 0 and < Limits.Slots;
        slot = (ushort)(isSlot ? number : 0);
        return isSlot;
    }
}
