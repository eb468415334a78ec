namespace Marekvs.Modules.Arrays.Expressions;

/// <summary>The bytes that one place of an expression takes.</summary>
/// <param name="Low">A bit for each of 0 to 127.</param>
/// <param name="High">A bit for each of 128 to 255.</param>
internal sealed record ByteSet(UInt128 Low, UInt128 High)
{
    private const int Half = 128;
    private const int CaseDistance = 'a' - 'A';

    internal static ByteSet None { get; } = new(0, 0);

    internal static ByteSet Word { get; } = Ranges("09AZ__az");

    private static ByteSet Capitals { get; } = Ranges("AZ");

    /// <summary>The bytes among some numbers, both ends included.</summary>
    internal static ByteSet Range(int first, int last) =>
        new(From(first) & ~From(last + 1), From(first - Half) & ~From(last + 1 - Half));

    internal static ByteSet Of(int value) => Range(value, value);

    /// <summary>A class of POSIX, or null.</summary>
    internal static ByteSet? Named(string name) => name switch
    {
        "alnum" => Ranges("09AZaz"),
        "alpha" => Ranges("AZaz"),
        "ascii" => Ranges("\0\u007f"),
        "blank" => Ranges("\t\t  "),
        "cntrl" => Ranges("\0\u001f\u007f\u007f"),
        "digit" => Ranges("09"),
        "graph" => Ranges("!~"),
        "lower" => Ranges("az"),
        "print" => Ranges(" ~"),
        "punct" => Ranges("!/:@[`{~"),
        "space" => Ranges("\t\r  "),
        "upper" => Capitals,
        "xdigit" => Ranges("09AFaf"),
        _ => null,
    };

    internal bool Contains(byte value) => UInt128.IsOddInteger((value < Half ? Low : High) >> (value % Half));

    internal ByteSet Union(ByteSet other) => new(Low | other.Low, High | other.High);

    internal ByteSet Complement() => new(~Low, ~High);

    internal ByteSet InBothCases()
    {
        UInt128 capitals = (Low | (Low >> CaseDistance)) & Capitals.Low;
        return new ByteSet(Low | capitals | (capitals << CaseDistance), High);
    }

    private static UInt128 From(int bit) => bit >= Half ? 0 : UInt128.MaxValue << Math.Max(bit, 0);

    /// <param name="ends">The first and the last of each range.</param>
    private static ByteSet Ranges(string ends) =>
        ends.Chunk(2).Aggregate(None, static (set, range) => set.Union(Range(range[0], range[1])));
}
