namespace Marekvs.Lua;

/// <summary>What scripts may ask for at most; each bound is above what Redis's own scripts reach.</summary>
internal static class LuaLimits
{
    /// <summary>Bytes of a string, as long as a value may be.</summary>
    public const int TextBytesMax = 512 << 20;

    /// <summary>Values that <c>unpack</c> and <c>string.byte</c> give at once, as in Redis.</summary>
    public const int ResultsMax = 8000;
}
