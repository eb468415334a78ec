namespace Marekvs.Lua.Libraries;

/// <summary>How JSON is written and read. Scripts change it, for all later ones.</summary>
internal sealed class JsonSettings
{
    /// <summary>The field of a metatable which says that its table is a list, whatever it holds.</summary>
    public static readonly LuaValue ListMark = LuaValue.FromText("__is_cjson_array");

    /// <summary>Whether a list with too many holes becomes an object, and not an error.</summary>
    public bool ConvertsSparseLists { get; set; }

    /// <summary>How many times longer than its elements a list may be; 0: any.</summary>
    public int SparseRatio { get; set; } = 2;

    /// <summary>Lists up to this length may have any holes.</summary>
    public int SparseLengthMin { get; set; } = 10;

    public int WriteDepthMax { get; set; } = 1000;

    public int ReadDepthMax { get; set; } = 1000;

    public int Precision { get; set; } = 14;

    /// <summary>Whether numbers that JSON lacks are an error, written as they are, or null.</summary>
    public int InvalidNumbers { get; set; }

    public bool ReadsInvalidNumbers { get; set; } = true;

    /// <summary>Whether lists that are read are marked, so that an empty one is written as a list again.</summary>
    public bool MarksLists { get; set; }

    public bool KeepsBuffer { get; set; } = true;
}
