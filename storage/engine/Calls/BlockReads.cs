namespace Marekvs.Storage.Engine;

/// <summary>The packed keys that a read-only command has opened. They stay packed, and the index does not change.</summary>
internal sealed class BlockReads(KeyTypeCatalog types)
{
    private const int Kept = 64;

    private readonly List<BlockEntry> _opened = [];

    /// <summary>How many are in use; set when a command has ended that another ran.</summary>
    public int Count { get; set; }

    /// <summary>A new call begins.</summary>
    public void Clear()
    {
        Count = 0;
        if (_opened.Count > Kept)
        {
            _opened.RemoveRange(Kept, _opened.Count - Kept);
        }
    }

    public KeyEntry Open(KeyBlocks keys, ulong hash, uint block)
    {
        if (Count == _opened.Count)
        {
            _opened.Add(new BlockEntry(types));
        }

        return keys.Open(_opened[Count++], hash, block, isWritten: false);
    }

    /// <summary>The block that an entry presents, or 0 if it is not one of these.</summary>
    public uint BlockOf(KeyEntry entry)
    {
        int at = Count - 1;
        while (at >= 0 && !ReferenceEquals(_opened[at].Entry, entry))
        {
            at--;
        }

        return at < 0 ? 0 : _opened[at].Block;
    }

    /// <summary>The name of an opened key whose bundle is damaged, or null.</summary>
    public byte[]? FindDamaged(KeyspaceData data) => _opened.Take(Count)
        .FirstOrDefault(opened => data.ShardOf(opened.Entry.Partition).Blocks.IsDamaged(opened.Block))?.Entry.Name;
}
