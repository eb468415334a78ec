using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Per partition: the list of changed keys, the key counts and the digest. A digest is the XOR of one contribution
/// per live record in each of 256 buckets, kept up to date by every change, so it is always ready. All records
/// of a key fall into the key's bucket.
/// </summary>
/// <param name="clock">Bounds the timestamps of changes; null for a private table.</param>
internal sealed class PartitionTable(HybridClock? clock = null)
{
    private readonly Lock _growth = new();
    private readonly long[] _versions = new long[Limits.Partitions];

    /// <summary>By space and partition; null where nothing has ever been.</summary>
    private volatile Slice?[]?[] _slices = [];

    public readonly bool[] IsQueued = new bool[Limits.Partitions];
    public readonly int[] DirtyRows = new int[Limits.Partitions];
    public readonly long[] Keys = new long[Limits.Partitions];
    public readonly long[] KeysWithDeadline = new long[Limits.Partitions];

    /// <summary>Whether any slice may have <see cref="Slice.Retained"/> keys.</summary>
    public bool HasRetained { get; set; }

    /// <summary>The retained keys of a space, or of all, in some partitions.</summary>
    public long CountRetained(int? space, IEnumerable<ushort> partitions) => (space is { } one ? [one] : Spaces)
        .Sum(each => partitions.Sum(partition => Find(each, partition)?.Retained ?? 0));

    /// <summary>The digest of all spaces together, which is what peers compare.</summary>
    public ReadOnlySpan<ulong> Digest(ushort partition, Span<ulong> buckets)
    {
        buckets.Clear();
        foreach (Slice?[]? slices in _slices)
        {
            slices?[partition]?.Digest.AddTo(buckets);
        }

        return buckets;
    }

    /// <summary>The spaces that have slices.</summary>
    /// <remarks>A flush asks with all shards locked, and a query over integers would first have to be compiled.</remarks>
    public int[] Spaces
    {
        get
        {
            List<int> spaces = [];
            for (int space = 0; space < _slices.Length; space++)
            {
                if (_slices[space] is not null)
                {
                    spaces.Add(space);
                }
            }

            return spaces.ToArray();
        }
    }

    /// <summary>The slices of a space by partition; empty if it has none.</summary>
    public Slice?[] SlicesIn(int space) => (_slices is var slices && space < slices.Length ? slices[space] : null) ?? [];

    public Slice? Find(int space, ushort partition) => _slices is var slices && space < slices.Length ? slices[space]?[partition] : null;

    public Slice SliceOf(int space, ushort partition) => Find(space, partition) ?? Create(space, partition);

    public IEnumerable<(int Space, Slice Slice)> SlicesOf(ushort partition)
    {
        for (int space = 0; space < _slices.Length; space++)
        {
            if (Find(space, partition) is { } slice)
            {
                yield return (space, slice);
            }
        }
    }

    /// <summary>Grows with every change of a digest.</summary>
    public long VersionOf(ushort partition) => Volatile.Read(ref _versions[partition]);

    /// <summary>Every change of a record passes here. One from a peer's stream gives its newest timestamp.</summary>
    public void Toggle(int space, ushort partition, ulong keyHash, ulong contribution, Stamp streamed = default)
    {
        Slice slice = SliceOf(space, partition);
        slice.Digest.Toggle(keyHash, contribution);
        if (streamed == default)
        {
            streamed = slice.WrittenThrough = Stamp.Max(slice.WrittenThrough, clock?.Last ?? Stamp.Latest);
        }

        slice.ChangedThrough = Stamp.Max(slice.ChangedThrough, streamed);
        _versions[partition]++;
    }

    /// <summary>Prefetches the counters that a change of a key updates. No lock need be held.</summary>
    public void Fetch(ushort partition, ref Prefetches lines)
    {
        lines.AddElement(_versions, partition);
        lines.AddElement(Keys, partition);
        lines.AddElement(DirtyRows, partition);
    }

    /// <summary>Forgets a slice, whose counts are current.</summary>
    public void Remove(int space, ushort partition, Slice slice)
    {
        _slices[space]![partition] = null;
        Keys[partition] -= slice.Keys;
        KeysWithDeadline[partition] -= slice.KeysWithDeadline;
        _versions[partition]++;
    }

    /// <summary>Forgets a space that has no slices left; all shards are locked.</summary>
    public void Remove(int space) => _slices[space] = null;

    /// <summary>Forgets all slices; all shards are locked.</summary>
    [MethodImpl(MethodImplOptions.NoOptimization)]
    public void Clear()
    {
        Array.Clear(_slices);
        Array.Clear(Keys);
        Array.Clear(KeysWithDeadline);
        for (int partition = 0; partition < _versions.Length; partition++)
        {
            // Zero means that nothing was ever there.
            _versions[partition] += _versions[partition] == 0 ? 0 : 1;
        }
    }

    /// <summary>The latest <see cref="Slice.WrittenThrough"/> and <see cref="Slice.ChangedThrough"/> in a partition.</summary>
    public void FindNewest(ushort partition, out Stamp written, out Stamp changed)
    {
        written = changed = Stamp.Zero;
        foreach (Slice?[]? slices in _slices)
        {
            if (slices?[partition] is { } slice)
            {
                (written, changed) = (Stamp.Max(written, slice.WrittenThrough), Stamp.Max(changed, slice.ChangedThrough));
            }
        }
    }

    /// <summary>Replaces unknown timestamp bounds by the clock, which must have observed all records of the partition.</summary>
    public void BoundByClock(ushort partition)
    {
        foreach (Slice?[]? slices in _slices)
        {
            if (slices?[partition] is { } slice && slice.ChangedThrough == Stamp.Latest)
            {
                slice.ChangedThrough = slice.WrittenThrough = clock!.Last;
            }
        }
    }

    /// <summary>Adds keys that only the store has.</summary>
    public void Add(int space, ushort partition, Slice added)
    {
        SliceOf(space, partition).Add(added);
        HasRetained |= added.Retained > 0;
        Keys[partition] += added.Keys;
        KeysWithDeadline[partition] += added.KeysWithDeadline;
        _versions[partition]++;
    }

    private Slice Create(int space, ushort partition)
    {
        lock (_growth)
        {
            Slice?[]?[] slices = _slices;
            Array.Resize(ref slices, Math.Max(slices.Length, space + 1));
            _slices = slices;
            return (slices[space] ??= new Slice?[Limits.Partitions])[partition] = new Slice { ChangedThrough = Stamp.Zero };
        }
    }
}
