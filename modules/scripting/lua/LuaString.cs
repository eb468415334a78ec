namespace Marekvs.Lua;

/// <summary>What Lua 5.1 does with the bytes of strings.</summary>
internal static class LuaString
{
    /// <summary>The hash with a mark, so that it is never 0, which stands for "not known yet".</summary>
    public static long TagOf(byte[] text) => 1L << 32 | Hash(text);

    /// <summary>Lua's own hash, which looks at some bytes of a long string only: the order in which <c>pairs</c> walks a
    /// table follows from it, and scripts show that order.</summary>
    private static uint Hash(byte[] text)
    {
        uint hash = (uint)text.Length;
        int step = (text.Length >> 5) + 1;
        for (int i = text.Length; i >= step; i -= step)
        {
            hash ^= (hash << 5) + (hash >> 2) + text[i - 1];
        }

        return hash;
    }
}
