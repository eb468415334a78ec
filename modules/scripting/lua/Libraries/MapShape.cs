namespace Marekvs.Lua.Libraries;

/// <summary>
/// The table that comes of setting some keys in their order. Scripts are sent maps with the same keys again and again, and
/// each would else be built by growing: only that gives the order of <c>pairs</c> which Lua has.
/// </summary>
internal sealed class MapShape
{
    public const int PairsMax = 24;

    // What MessagePack writes with one byte before it.
    private const int KeyBytesMax = 31;

    private readonly LuaValue[] _keys;
    private readonly uint _nils;

    // Each value is the number of its pair.
    private readonly LuaTable _pattern = new();

    /// <param name="keys">Those that <see cref="MayHave"/> allows.</param>
    /// <param name="values">Only which are nil matters: later keys may take their places.</param>
    public MapShape(ReadOnlySpan<LuaValue> keys, ReadOnlySpan<LuaValue> values)
    {
        (_keys, _nils) = (keys.ToArray(), NilsOf(values));
        for (int i = 0; i < keys.Length; i++)
        {
            _pattern.Set(keys[i], values[i].IsNil ? LuaValue.Nil : new LuaValue((double)i));
        }
    }

    /// <summary>Whether a key is one to remember: shapes outlive the scripts whose memory is bounded.</summary>
    public static bool MayHave(in LuaValue key) => key.AsBytes() is { Length: <= KeyBytesMax };

    /// <summary>The key of a pair, if it is that text; else nil.</summary>
    public LuaValue Recognize(int pair, ReadOnlySpan<byte> text) =>
        pair < _keys.Length && text.SequenceEqual(_keys[pair].AsBytes()) ? _keys[pair] : LuaValue.Nil;

    /// <summary>Whether pairs make this shape; their keys are those that <see cref="Recognize"/> gave.</summary>
    public bool Fits(ReadOnlySpan<LuaValue> keys, ReadOnlySpan<LuaValue> values)
    {
        if (keys.Length != _keys.Length || NilsOf(values) != _nils)
        {
            return false;
        }

        for (int i = 0; i < keys.Length; i++)
        {
            if (keys[i].Reference != _keys[i].Reference)
            {
                return false;
            }
        }

        return true;
    }

    public LuaTable MakeTable(ReadOnlySpan<LuaValue> values) => _pattern.CopyFields(values);

    private static uint NilsOf(ReadOnlySpan<LuaValue> values)
    {
        uint nils = 0;
        foreach (ref readonly LuaValue value in values)
        {
            nils = (nils << 1) | (value.IsNil ? 1u : 0);
        }

        return nils;
    }
}
