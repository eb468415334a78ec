namespace Marekvs.Lua.Libraries;

/// <summary>What scripts can set of <see cref="JsonSettings"/>. Each is a number; 0 is off.</summary>
internal enum JsonSetting
{
    /// <summary>Whether a list with too many holes becomes an object, and not an error.</summary>
    ConvertsSparseLists,

    /// <summary>How many times longer than its elements a list may be; 0: any.</summary>
    SparseRatio,

    /// <summary>Lists up to this length may have any holes.</summary>
    SparseLengthMin,

    WriteDepthMax,

    ReadDepthMax,

    Precision,

    /// <summary>Whether numbers that JSON lacks are an error, written as they are, or null.</summary>
    InvalidNumbers,

    ReadsInvalidNumbers,

    /// <summary>Whether lists that are read are marked, so that an empty one is written as a list again.</summary>
    MarksLists,

    KeepsBuffer,
}
