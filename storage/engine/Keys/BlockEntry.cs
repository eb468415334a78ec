namespace Marekvs.Storage.Engine;

/// <summary>The objects that present a block as a <see cref="KeyEntry"/>. They serve one key after another, so opening a packed key
/// allocates nothing. A value is copied, and rows are used in the block.</summary>
internal sealed class BlockEntry(KeyTypeCatalog types)
{
    private const int RoomBytesMin = 128;

    private readonly byte[] _name = new byte[KeyBlock.NameBytesMax + 1];
    private byte[] _room = [];
    private byte[]? _spareRows;
    private Collection? _collection;
    private ElementTree? _tree;
    private BundleReader? _reader;
    private bool _hasGivenRoom;
    private bool _hasGivenElements;

    public KeyEntry Entry { get; private set; } = new([], 0, 0);

    /// <summary>The block that it presents; 0 for a new key.</summary>
    public uint Block { get; private set; }

    /// <summary>Whether a shard has it. If memory runs out while it is returned, the shard's next writer returns it.</summary>
    public bool IsLent
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The key's deadline when it was opened.</summary>
    public long OpenedDeadline { get; set; }

    /// <summary>Decodes the bundle of the key.</summary>
    public BundleReader Reader => _reader ??= new BundleReader();

    /// <summary>Presents a key without content.</summary>
    public KeyEntry Begin(ReadOnlySpan<byte> name, ulong hash, uint block)
    {
        (Block, _hasGivenRoom, _hasGivenElements) = (block, false, false);
        name.CopyTo(_name);
        Entry.Reset(_name, name.Length, hash);
        return Entry;
    }

    /// <summary>An array for a value. Only one is reused for each key, because an undo step may refer to it.</summary>
    public byte[] TakeRoom(int bytes)
    {
        if (_hasGivenRoom)
        {
            return GC.AllocateUninitializedArray<byte>(bytes);
        }

        _hasGivenRoom = true;
        return bytes <= _room.Length && _room.Length > 0 ? _room : _room = new byte[Math.Max(RoomBytesMin, 2 * bytes)];
    }

    /// <summary>An empty collection. Only one is reused for each key.</summary>
    /// <param name="isWritten">Whether elements may be added to it.</param>
    public Collection TakeElements(bool isWritten)
    {
        if (_hasGivenElements)
        {
            return new Collection(types);
        }

        _hasGivenElements = true;
        (_tree ??= new ElementTree()).Reset(isWritten ? _spareRows ??= new byte[ElementRows.BytesMax] : null);
        (_collection ??= new Collection(types, _tree)).Reset(_tree);
        return _collection;
    }

    /// <summary>Leaves the entry and its collection to others. They no longer depend on the block, or on this object.</summary>
    public void Abandon()
    {
        if (_hasGivenElements)
        {
            _tree!.Rows.Detach();
            _reader = _tree.IsView ? null : _reader;
            (_collection, _tree, _hasGivenElements) = (null, null, false);
        }

        KeyEntry entry = Entry;
        entry.Keep();
        if (entry.Value.Cell is not null)
        {
            _room = [];
        }
        else if (entry.Value.Payload == _room)
        {
            entry.Value.Payload = entry.Value.Visible.ToArray();
        }

        Entry = new KeyEntry([], 0, 0);
    }
}
