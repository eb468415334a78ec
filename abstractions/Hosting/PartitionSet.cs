using System.Numerics;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>Some of the partitions; a value that never changes.</summary>
/// <remarks>
/// <code>
/// set = kind u8, 0: none, 1: all, 2: bits follow | 512 bytes, the lowest bit of the first one for partition 0
/// </code>
/// </remarks>
public sealed class PartitionSet : IEquatable<PartitionSet>
{
    private const int WordBits = 64;
    private const int Words = Limits.Partitions / WordBits;

    private readonly ulong[] _bits;

    private PartitionSet(ulong[] bits)
    {
        _bits = bits;
        foreach (ulong word in bits)
        {
            Count += BitOperations.PopCount(word);
        }
    }

    /// <summary>Every partition.</summary>
    public static PartitionSet All { get; } = new([.. Enumerable.Repeat(ulong.MaxValue, Words)]);

    /// <summary>No partition.</summary>
    public static PartitionSet None { get; } = new(new ulong[Words]);

    /// <summary>How many there are.</summary>
    public int Count { get; }

    /// <summary>Whether none is missing.</summary>
    public bool IsAll => Count == Limits.Partitions;

    /// <summary>The partitions, in order.</summary>
    public IEnumerable<ushort> Members
    {
        get
        {
            for (int i = 0; i < Words; i++)
            {
                for (ulong rest = _bits[i]; rest != 0; rest &= rest - 1)
                {
                    yield return Lowest(i, rest);
                }
            }
        }
    }

    /// <summary>The partitions for which something holds.</summary>
    /// <param name="holds">What.</param>
    public static PartitionSet Where(Func<ushort, bool> holds) => All.Filter(holds);

    /// <summary>The partitions listed.</summary>
    /// <param name="partitions">They.</param>
    public static PartitionSet Of(IEnumerable<ushort> partitions)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        ulong[] bits = new ulong[Words];
        foreach (ushort partition in partitions)
        {
            if (partition < Limits.Partitions)
            {
                bits[partition / WordBits] |= BitOf(partition);
            }
        }

        return new PartitionSet(bits);
    }

    /// <summary>Those of these for which something holds.</summary>
    /// <param name="holds">What.</param>
    public PartitionSet Filter(Func<ushort, bool> holds)
    {
        ArgumentNullException.ThrowIfNull(holds);
        ulong[] bits = new ulong[Words];
        for (int i = 0; i < Words; i++)
        {
            for (ulong rest = _bits[i]; rest != 0; rest &= rest - 1)
            {
                ushort partition = Lowest(i, rest);
                bits[i] |= holds(partition) ? BitOf(partition) : 0;
            }
        }

        return new PartitionSet(bits);
    }

    /// <summary>These and those of another set.</summary>
    /// <param name="other">The other set.</param>
    public PartitionSet Union(PartitionSet other) =>
        other?.Count == 0 ? this : Combine(other, static (mine, theirs) => mine | theirs);

    /// <summary>Those of these that are in another set.</summary>
    /// <param name="other">The other set.</param>
    public PartitionSet Intersect(PartitionSet other) =>
        Count == 0 || Equals(other) ? this : Combine(other, static (mine, theirs) => mine & theirs);

    /// <summary>Those of these that are not in another set.</summary>
    /// <param name="other">The other set.</param>
    public PartitionSet Except(PartitionSet other) =>
        Count == 0 || other?.Count == 0 ? this : Equals(other) ? None : Combine(other, static (mine, theirs) => mine & ~theirs);

    /// <summary>Whether a partition is among them.</summary>
    /// <param name="partition">0 to 4095.</param>
    public bool Contains(ushort partition) => (_bits[partition / WordBits] & BitOf(partition)) != 0;

    /// <summary>Whether all of these are in another set.</summary>
    /// <param name="other">The other set.</param>
    public bool IsWithin(PartitionSet other)
    {
        ArgumentNullException.ThrowIfNull(other);
        for (int i = 0; i < Words; i++)
        {
            if ((_bits[i] & ~other._bits[i]) != 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Encodes the set.</summary>
    /// <param name="writer">Receives it.</param>
    public void Write(RecordWriter writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteByte(Count == 0 ? (byte)0 : IsAll ? (byte)1 : (byte)2);
        if (Count > 0 && !IsAll)
        {
            Array.ForEach(_bits, writer.WriteUInt64);
        }
    }

    /// <summary>Decodes a set.</summary>
    /// <param name="reader">Stands at it.</param>
    /// <exception cref="RecordFormatException">That is none.</exception>
    public static PartitionSet Read(ref RecordReader reader) => reader.ReadByte() switch
    {
        0 => None,
        1 => All,
        2 => ReadBits(ref reader),
        _ => throw new RecordFormatException("a set of partitions of an unknown kind"),
    };

    /// <inheritdoc/>
    public bool Equals(PartitionSet? other) => other is not null && _bits.AsSpan().SequenceEqual(other._bits);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as PartitionSet);

    /// <inheritdoc/>
    public override int GetHashCode() => Count;

    private static ulong BitOf(ushort partition) => 1UL << (partition % WordBits);

    private static ushort Lowest(int word, ulong bits) => (ushort)((word * WordBits) + BitOperations.TrailingZeroCount(bits));

    private static PartitionSet ReadBits(ref RecordReader reader)
    {
        ulong[] bits = new ulong[Words];
        for (int i = 0; i < Words; i++)
        {
            bits[i] = reader.ReadUInt64();
        }

        return new PartitionSet(bits);
    }

    private PartitionSet Combine(PartitionSet? other, Func<ulong, ulong, ulong> combine)
    {
        ArgumentNullException.ThrowIfNull(other);
        ulong[] bits = new ulong[Words];
        for (int i = 0; i < Words; i++)
        {
            bits[i] = combine(_bits[i], other._bits[i]);
        }

        return new PartitionSet(bits);
    }
}
