namespace Marekvs.Storage.Engine;

/// <summary>The position of the CLOCK algorithm in a shard. Entries have a hand of their own: they are few, and may be large.</summary>
internal sealed class ClockHand(KeyTable table)
{
    /// <summary>About how many keys of each form one step passes.</summary>
    public const int StepKeys = 48;

    /// <summary>A hand that finds nothing takes one in this many steps.</summary>
    private const int IdleShare = 16;

    private readonly List<KeyEntry> _entries = [];
    private int _entry;
    private int _slice;
    private ulong _hash;
    private long _stepsInVain;
    private long _storeVersion;

    /// <summary>About how many steps a full turn takes.</summary>
    public int Steps => 1 + ((table.Counts.Resident + table.Slices.Count) / (StepKeys / 2));

    /// <summary>Whether a step is worth taking. After two turns that have freed nothing, it mostly is not until a checkpoint has stored more.</summary>
    public bool IsPromising(long storeVersion, long stepsPerTurn)
    {
        (_stepsInVain, _storeVersion) = (storeVersion == _storeVersion ? _stepsInVain + 1 : 0, storeVersion);
        return _stepsInVain <= 2 * stepsPerTurn || _stepsInVain % IdleShare == 0;
    }

    /// <summary>A step has freed memory, or every step is wanted.</summary>
    public void Wake() => _stepsInVain = 0;

    /// <summary>The next entries; valid until the next call.</summary>
    public List<KeyEntry> NextEntries()
    {
        // Downwards, because a removed entry is replaced by the last one.
        int end = _entry > 0 ? Math.Min(_entry, table.Entries.Length) : table.Entries.Length;
        _entry = Math.Max(0, end - StepKeys);
        _entries.Clear();
        _entries.AddRange(table.Entries[_entry..end]);
        return _entries;
    }

    /// <summary>The next page. The shard has at least one slice.</summary>
    public (SliceIndex Index, IndexPage Page) NextPage()
    {
        SliceIndex index = table.Slices[_slice %= table.Slices.Count];
        IndexPage page = index.PageOf(_hash);
        (_slice, _hash) = page.End == index.End || index.IsDetached ? (_slice + 1, 0) : (_slice, page.End);
        return (index, page);
    }
}
