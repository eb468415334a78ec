namespace Marekvs.Lua.Libraries;

/// <summary>The generator of <c>drand48</c>, which Redis gives its scripts: the same numbers after the same seed, on every
/// machine.</summary>
internal sealed class ScriptRandom
{
    private const ulong Multiplier = 0x5DEECE66D;
    private const ulong Increment = 0xB;
    private const ulong Mask = 0xFFFF_FFFF_FFFF;
    private const ulong LowBits = 0x330E;

    private ulong _state = LowBits;

    /// <summary>Whether the script that runs has given a seed.</summary>
    public bool IsSeeded { get; set; }

    public void Seed(int seed) => (_state, IsSeeded) = (((ulong)(uint)seed << 16) | LowBits, true);

    /// <summary>31 bits.</summary>
    public int Next()
    {
        _state = ((_state * Multiplier) + Increment) & Mask;
        return (int)(_state >> 17);
    }
}
