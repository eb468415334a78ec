using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Finds the <see cref="SliceIndex"/> of a space and a partition. All shards share it; each changes only its own partitions.</summary>
internal sealed class SliceIndexes
{
    private readonly Lock _growth = new();
    private volatile SliceIndex?[]?[] _bySpace = [new SliceIndex?[Limits.Partitions]];
    private volatile int[] _spaces = [0];

    /// <summary>The spaces that have had keys, in ascending order.</summary>
    public int[] Spaces => _spaces;

    /// <summary>Safe without the shard's lock, for prefetching.</summary>
    public SliceIndex? Find(int space, ushort partition) => PartitionsOf(space)?[partition];

    public void Set(int space, ushort partition, SliceIndex? index) => (PartitionsOf(space) ?? AddSpace(space))[partition] = index;

    /// <summary>All shards are locked.</summary>
    public void Clear()
    {
        foreach (int space in _spaces)
        {
            Array.Clear(PartitionsOf(space)!);
        }
    }

    /// <summary>The slices of a partition.</summary>
    public IEnumerable<SliceIndex> Of(ushort partition)
    {
        foreach (int space in _spaces)
        {
            if (Find(space, partition) is { } index)
            {
                yield return index;
            }
        }
    }

    private SliceIndex?[]? PartitionsOf(int space) => _bySpace is var bySpace && space < bySpace.Length ? bySpace[space] : null;

    private SliceIndex?[] AddSpace(int space)
    {
        lock (_growth)
        {
            SliceIndex?[]?[] bySpace = new SliceIndex?[]?[Math.Max(_bySpace.Length, space + 1)];
            _bySpace.CopyTo(bySpace, 0);
            SliceIndex?[] partitions = bySpace[space] ??= new SliceIndex?[Limits.Partitions];
            _spaces = [.. _spaces.Union([space]).Order()];
            _bySpace = bySpace;
            return partitions;
        }
    }
}
