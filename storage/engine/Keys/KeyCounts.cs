namespace Marekvs.Storage.Engine;

/// <summary>Where the keys of a slice or a shard are, and the memory they use.</summary>
internal struct KeyCounts
{
    /// <summary>Keys in memory, in either form.</summary>
    public int Resident;

    /// <summary>Resident keys that are entries.</summary>
    public int Entries;

    /// <summary>Resident keys that the next checkpoint writes.</summary>
    public int Dirty;

    /// <summary>Existing keys that only the store has.</summary>
    public long Cold;

    /// <summary>The memory of the resident keys.</summary>
    public long Bytes;

    public void Subtract(in KeyCounts part)
    {
        Resident -= part.Resident;
        Entries -= part.Entries;
        Dirty -= part.Dirty;
        Cold -= part.Cold;
        Bytes -= part.Bytes;
    }
}
