namespace Marekvs.Lua;

/// <summary>Numbers as integers, with the results that C's casts have on the processors Redis runs on.</summary>
public static class ScriptInteger
{
    private const double Bound = 9.2233720368547758e18;

    /// <summary>Cuts a number to a signed integer, as replies of scripts are cut.</summary>
    /// <param name="number">The number.</param>
    /// <returns>The integer; the smallest one for what does not fit.</returns>
    public static long Truncate(double number) =>
        double.IsNaN(number) || number >= Bound || number <= -Bound ? long.MinValue : (long)number;

    internal static ulong ToUnsigned(double number) => number switch
    {
        < 0 => (ulong)Truncate(number),
        >= 2 * Bound => 0,
        _ => (ulong)number,
    };
}
