namespace Marekvs.Storage.Engine;

/// <summary>The packed keys of a shard. Each is one block outside the managed heap (<see cref="KeyBlock"/>), which the garbage
/// collector neither traces nor moves. <see cref="KeyTable"/> finds them.</summary>
/// <param name="types">The modules' key types.</param>
/// <param name="hashSeed">Seeds the hashes of names.</param>
internal sealed class KeyBlocks(KeyTypeCatalog types, long hashSeed)
{
    /// <summary>A key's average share of the index.</summary>
    private const int SlotCost = 11;

    private readonly BlockSlabs _blocks = new();
    private long _bytes;

    /// <summary>Encodes and decodes the blocks.</summary>
    public KeyBlock Form { get; } = new(types);

    /// <summary>The memory of all blocks; may be read without the lock.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public Span<byte> At(uint block) => _blocks.At(block);

    public ulong HashOf(uint block) => HashOf(At(block));

    public ulong HashOf(ReadOnlySpan<byte> block) => KeyHash.Of(KeyBlock.PartitionIn(block), KeyBlock.NameIn(block), hashSeed);

    public int CostOf(uint block) => At(block).Length + SlotCost;

    /// <summary>Prefetches the start of a block. Safe without the lock.</summary>
    public void Fetch(uint block, int lines) => _blocks.Fetch(block, from: 0, lines);

    /// <summary>Encodes a key.</summary>
    /// <returns>Its block; 0 if it is too large or too complex, or there is no memory.</returns>
    public uint TryAdd(KeyEntry entry, byte typeOrder)
    {
        int length = Form.LengthOf(entry);
        uint block = length == 0 ? 0 : _blocks.TryAllocate(length);
        if (block != 0)
        {
            Form.Write(At(block), entry, length, typeOrder);
            _bytes += CostOf(block);
        }

        return block;
    }

    /// <summary>Decodes a block into a new entry, which is in no index.</summary>
    public KeyEntry Copy(ulong hash, uint block)
    {
        ReadOnlySpan<byte> bytes = At(block);
        var entry = new KeyEntry(KeyBlock.NameIn(bytes).ToArray(), hash, KeyBlock.PartitionIn(bytes));
        Form.Read(bytes, entry);
        return entry;
    }

    /// <returns>What the block cost.</returns>
    public int Free(uint block)
    {
        int cost = CostOf(block);
        _bytes -= cost;
        _blocks.Free(block);
        return cost;
    }

    /// <inheritdoc cref="BlockSlabs.TryJoin"/>
    public bool TryCompact(Action<uint, uint> move) => _blocks.TryJoin(move);
}
