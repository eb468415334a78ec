using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace Marekvs.Lua.Libraries;

/// <summary>Operations on the low 32 bits of numbers.</summary>
internal static class BitLibrary
{
    /// <summary>Added to a number, it leaves the integer in the low bits of the sum.</summary>
    private const double Shift = 6755399441055744.0;

    public static void Open(LuaState state) => state.AddLibrary(
        "bit",
        ("tobit", call => call.Return((double)Bits(call, 1))),
        ("bnot", call => call.Return((double)~Bits(call, 1))),
        ("band", call => Combine(call, static (left, right) => left & right)),
        ("bor", call => Combine(call, static (left, right) => left | right)),
        ("bxor", call => Combine(call, static (left, right) => left ^ right)),
        ("lshift", call => Move(call, static (bits, count) => bits << count)),
        ("rshift", call => Move(call, static (bits, count) => bits >>> count)),
        ("arshift", call => Move(call, static (bits, count) => bits >> count)),
        ("rol", call => Move(call, static (bits, count) => (int)uint.RotateLeft((uint)bits, count))),
        ("ror", call => Move(call, static (bits, count) => (int)uint.RotateRight((uint)bits, count))),
        ("bswap", call => call.Return((double)BinaryPrimitives.ReverseEndianness(Bits(call, 1)))),
        ("tohex", ToHexadecimal)).IsReadOnly = true;

    private static int Bits(HostCall call, int argument) =>
        (int)(uint)Unsafe.BitCast<double, long>(call.Number(argument) + Shift);

    private static int Combine(HostCall call, Func<int, int, int> combine)
    {
        int bits = Bits(call, 1);
        for (int i = 2; i <= call.Count; i++)
        {
            bits = combine(bits, Bits(call, i));
        }

        return call.Return((double)bits);
    }

    private static int Move(HostCall call, Func<int, int, int> move)
    {
        int bits = Bits(call, 1);
        return call.Return((double)move(bits, Bits(call, 2) & 31));
    }

    private static int ToHexadecimal(HostCall call)
    {
        uint bits = (uint)Bits(call, 1);
        int digits = call.Count < 2 ? 8 : Bits(call, 2);
        string text = bits.ToString(digits < 0 ? "X8" : "x8", CultureInfo.InvariantCulture);
        int shown = (int)Math.Min(Math.Abs((long)digits), 8);
        return call.Return(LuaValue.FromText(text[^shown..]));
    }
}
