using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>How many visible elements a collection has of each kind. Most have one kind, or two with an index: these are
/// counted in the fields, others in an array. Looking through so few is the fastest way to find one.</summary>
internal struct ElementCounts
{
    private const int KindBytes = 1 + sizeof(ushort);

    private long _first;
    private long _second;
    private (byte Tag, long Count)[]? _others;
    private byte _firstTag;
    private byte _secondTag;

    // Of the two places in the fields.
    private byte _taken;

    /// <summary>Of all kinds.</summary>
    public long Total { get; private set; }

    /// <summary>How many kinds there are or were.</summary>
    public readonly int Kinds
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _taken + (_others?.Length ?? 0);
    }

    /// <summary>One of these, in the order in which they came.</summary>
    public readonly (byte Tag, long Count) this[int index] =>
        index == 0 ? (_firstTag, _first) : index == 1 ? (_secondTag, _second) : _others![index - 2];

    /// <summary>The least tag from one on of which there are some; null when there is none.</summary>
    public readonly byte? FirstFrom(int tag)
    {
        int least = int.MaxValue;
        for (int i = 0; i < Kinds; i++)
        {
            least = this[i].Count > 0 && this[i].Tag >= tag ? Math.Min(least, this[i].Tag) : least;
        }

        return least == int.MaxValue ? null : (byte)least;
    }

    /// <summary>Whether there are some of a kind whose tag is set in a table.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly bool HasAny(ReadOnlySpan<bool> tags) =>
        (_first > 0 && tags[_firstTag]) || (_second > 0 && tags[_secondTag]) || (_others is not null && HasAnyOther(tags));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly long Of(byte tag)
    {
        if (_taken > 0 && tag == _firstTag)
        {
            return _first;
        }

        if (_taken > 1 && tag == _secondTag)
        {
            return _second;
        }

        return _others is null ? 0 : OfOther(tag);
    }

    /// <summary>The elements with smaller tags: the rank at which a kind begins.</summary>
    public readonly long Before(byte tag)
    {
        long count = 0;
        for (int i = 0; i < Kinds; i++)
        {
            count += this[i].Tag < tag ? this[i].Count : 0;
        }

        return count;
    }

    public void Add(byte tag, long change)
    {
        Total += change;
        if (_taken == 0 || tag == _firstTag)
        {
            (_firstTag, _first, _taken) = (tag, _first + change, Math.Max(_taken, (byte)1));
        }
        else if (_taken == 1 || tag == _secondTag)
        {
            (_secondTag, _second, _taken) = (tag, _second + change, 2);
        }
        else
        {
            AddToOthers(tag, change);
        }
    }

    /// <summary>Writes the counts of a small collection: <c>kinds u8 | { tag u8 | count u16 }</c>.</summary>
    public readonly void Write(RecordWriter writer)
    {
        Span<byte> bytes = writer.Reserve(1 + (Kinds * KindBytes));
        bytes[0] = (byte)Kinds;
        for (int i = 0; i < Kinds; i++)
        {
            (bytes[1 + (i * KindBytes)], long count) = this[i];
            BinaryPrimitives.WriteUInt16LittleEndian(bytes[(2 + (i * KindBytes))..], (ushort)count);
        }
    }

    /// <summary>Adds the counts that <see cref="Write"/> has written, if they are not zero.</summary>
    public void Read(ReadOnlySpan<byte> bytes)
    {
        for (int at = 1; at < LengthIn(bytes); at += KindBytes)
        {
            if (BinaryPrimitives.ReadUInt16LittleEndian(bytes[(at + 1)..]) is > 0 and ushort count)
            {
                Add(bytes[at], count);
            }
        }
    }

    public static int LengthIn(ReadOnlySpan<byte> bytes) => 1 + (bytes[0] * KindBytes);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly long OfOther(byte tag)
    {
        foreach ((byte other, long count) in _others.AsSpan())
        {
            if (other == tag)
            {
                return count;
            }
        }

        return 0;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly bool HasAnyOther(ReadOnlySpan<bool> tags)
    {
        foreach ((byte tag, long count) in _others.AsSpan())
        {
            if (count > 0 && tags[tag])
            {
                return true;
            }
        }

        return false;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void AddToOthers(byte tag, long change)
    {
        foreach (ref (byte Tag, long Count) kind in _others.AsSpan())
        {
            if (kind.Tag == tag)
            {
                kind.Count += change;
                return;
            }
        }

        _others = [.. _others ?? [], (tag, change)];
    }
}
