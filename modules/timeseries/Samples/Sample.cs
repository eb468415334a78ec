using System.Runtime.CompilerServices;

namespace Marekvs.Modules.TimeSeries.Samples;

/// <summary>A value at a timestamp, which is never negative.</summary>
internal readonly record struct Sample(long Timestamp, double Value)
{
    /// <summary>The NaN that Redis stores; .NET's has the sign bit set.</summary>
    public static double NaN => ValueOf(0x7FF8_0000_0000_0000);

    public static ulong BitsOf(double value) => Unsafe.BitCast<double, ulong>(value);

    public static double ValueOf(ulong bits) => Unsafe.BitCast<ulong, double>(bits);

    /// <summary>Compares values bit by bit, so that NaN equals itself and the two zeros differ.</summary>
    public bool HasValue(double value) => BitsOf(Value) == BitsOf(value);
}
