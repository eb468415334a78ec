using System.Runtime.CompilerServices;
using Marekvs.Abstractions;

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
    private readonly KeyBlock _form = new(types);
    private readonly BlockEntry _scratch = new(types);
    private long _bytes;

    /// <summary>The memory of all blocks; may be read without the lock.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public Span<byte> At(uint block) => _blocks.At(block);

    public ulong HashOf(uint block) => HashOf(At(block));

    public ulong HashOf(ReadOnlySpan<byte> block) => KeyHash.Of(KeyBlock.PartitionIn(block), KeyBlock.NameIn(block), hashSeed);

    public int CostOf(uint block) => _blocks.SizeOf(block) + SlotCost;

    /// <summary>Prefetches the start of a block. Safe without the lock.</summary>
    public void Fetch(uint block, int bytes, ref Prefetches lines) => _blocks.Fetch(block, bytes, ref lines);

    /// <inheritdoc cref="KeyBlock.IsDamaged"/>
    public bool IsDamaged(uint block) => _form.IsDamaged(At(block));

    /// <summary>Encodes a key. A collection keeps its rows if it is dirty or its block has them, since it is likely to change again.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="typeOrder">The order of the type that it shows.</param>
    /// <param name="old">Its present block, which is overwritten if the key fits; 0 for none.</param>
    /// <returns>Its block; 0 if it is too large or too complex, or there is no memory.</returns>
    public uint TryWrite(KeyEntry entry, byte typeOrder, uint old = 0)
    {
        int length = _form.Measure(entry, keepsRows: entry.IsDirty || (old != 0 && KeyBlock.HasRows(At(old))));
        if (length == 0)
        {
            return 0;
        }

        uint block = old != 0 && _form.Fits(entry, old, _blocks.SizeOf(old)) ? old : _blocks.TryAllocate(length);
        if (block != 0)
        {
            _form.Write(At(block), block, entry, typeOrder, isRewritten: old != 0);
            _bytes += block == old ? 0 : CostOf(block);
        }

        return block;
    }

    /// <summary>Encodes a block of rows as a bundle, in a new block.</summary>
    /// <returns>0 if the bundle is too large for a head row, or there is no memory.</returns>
    public uint TryBundle(ulong hash, uint block)
    {
        KeyEntry entry = Open(_scratch, hash, block, isWritten: false);
        KeyBlock.ReadHistory(At(block), entry);
        uint bundled = TryWrite(entry, KeyBlock.TypeIn(At(block)));
        if (bundled != 0 && KeyBlock.BundleIn(At(bundled)).Length > Limits.BundleBytesMax)
        {
            Free(bundled);
            return 0;
        }

        return bundled;
    }

    /// <summary>Presents a block as an entry, which is in no index and valid while the block is.</summary>
    public KeyEntry Open(BlockEntry into, ulong hash, uint block, bool isWritten)
    {
        Span<byte> bytes = At(block);
        KeyEntry entry = into.Begin(KeyBlock.NameIn(bytes), hash, block);
        _form.Read(bytes, _blocks, into, isWritten);
        if (isWritten)
        {
            KeyBlock.ReadHistory(bytes, entry);
            entry.IsUsed = true;
            entry.Elements?.DeferDigest(entry.DigestSeed);
        }

        return entry;
    }

    /// <summary>Decodes a block into a new entry, which is in no index.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public KeyEntry Copy(ulong hash, uint block)
    {
        KeyEntry entry = Open(_scratch, hash, block, isWritten: true);
        _scratch.Abandon();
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
