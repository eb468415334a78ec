using System.Buffers.Binary;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// For each origin the newest stamp up to which something holds. Three uses with one shape: the applied vector ("I
/// have applied all of this origin up to here"), the clear vector of a collection ("everything of this origin up to
/// here is deleted") and the clear vector of a partition (FLUSHALL). The join is the pointwise maximum.
/// </summary>
/// <remarks>
/// <code>
/// vector = count u16 | count x { origin u32 | stamp u64 }     little-endian, sorted by origin
/// </code>
/// </remarks>
public sealed class VersionVector
{
    private const int EntryBytes = 12;

    private KeyValuePair<Origin, Stamp>[] _entries = [];

    /// <summary>How many origins are listed.</summary>
    public int Count { get; private set; }

    /// <summary>The entries, sorted by origin.</summary>
    public IEnumerable<KeyValuePair<Origin, Stamp>> Entries
    {
        get
        {
            for (int i = 0; i < Count; i++)
            {
                yield return _entries[i];
            }
        }
    }

    /// <summary>The greatest stamp, or <see cref="Stamp.Zero"/>.</summary>
    public Stamp Newest
    {
        get
        {
            Stamp newest = Stamp.Zero;
            foreach ((_, Stamp stamp) in Listed)
            {
                newest = Stamp.Max(newest, stamp);
            }

            return newest;
        }
    }

    /// <summary>Bytes that <see cref="Write"/> needs.</summary>
    public int EncodedLength => 2 + (Count * EntryBytes);

    /// <summary>The stamp of an origin, or <see cref="Stamp.Zero"/>.</summary>
    /// <param name="origin">The origin asked for.</param>
    public Stamp this[Origin origin] => IndexOf(origin) is >= 0 and int at ? _entries[at].Value : Stamp.Zero;

    private ReadOnlySpan<KeyValuePair<Origin, Stamp>> Listed => _entries.AsSpan(0, Count);

    /// <summary>Whether a dot lies at or below the vector.</summary>
    /// <param name="dot">The dot.</param>
    /// <returns>True when the vector covers it.</returns>
    public bool Covers(Dot dot) => dot.Stamp <= this[dot.Origin];

    /// <summary>Raises one entry; a smaller stamp changes nothing.</summary>
    /// <param name="origin">The origin.</param>
    /// <param name="stamp">The stamp it reaches at least.</param>
    public void Raise(Origin origin, Stamp stamp)
    {
        int at = IndexOf(origin);
        if (at >= 0)
        {
            _entries[at] = new(origin, Stamp.Max(stamp, _entries[at].Value));
        }
        else if (stamp > Stamp.Zero)
        {
            Insert(~at, origin, stamp);
        }
    }

    /// <summary>Pointwise maximum with another vector.</summary>
    /// <param name="other">The other vector; not changed.</param>
    public void Join(VersionVector other)
    {
        ArgumentNullException.ThrowIfNull(other);
        foreach ((Origin origin, Stamp stamp) in other.Listed)
        {
            Raise(origin, stamp);
        }
    }

    /// <summary>Forgets entries that no longer say anything new.</summary>
    /// <param name="isCovered">True for a dot that the local applied vector covers.</param>
    public void Forget(Func<Dot, bool> isCovered)
    {
        ArgumentNullException.ThrowIfNull(isCovered);
        for (int i = Count - 1; i >= 0; i--)
        {
            if (isCovered(new Dot(_entries[i].Value, _entries[i].Key)))
            {
                Listed[(i + 1)..].CopyTo(_entries.AsSpan(i));
                Count--;
            }
        }
    }

    /// <summary>A copy.</summary>
    public VersionVector Clone() => new() { _entries = Listed.ToArray(), Count = Count };

    /// <summary>Encodes the vector.</summary>
    /// <param name="destination">At least <see cref="EncodedLength"/> bytes.</param>
    /// <returns>The bytes written.</returns>
    public int Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(destination, checked((ushort)Count));
        int at = 2;
        foreach ((Origin origin, Stamp stamp) in Listed)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(destination[at..], origin.Value);
            BinaryPrimitives.WriteUInt64LittleEndian(destination[(at + 4)..], stamp.Value);
            at += EntryBytes;
        }

        return at;
    }

    /// <summary>Decodes a vector.</summary>
    /// <param name="source">Bytes that begin with a vector.</param>
    /// <param name="consumed">The bytes the vector took.</param>
    /// <returns>The vector.</returns>
    /// <exception cref="RecordFormatException">The bytes are not a vector in canonical order, or it is too long.</exception>
    public static VersionVector Read(ReadOnlySpan<byte> source, out int consumed)
    {
        var reader = new RecordReader(source);
        int count = reader.ReadUInt16();
        if (count > Limits.VectorEntriesMax)
        {
            throw new RecordFormatException($"a vector of {count} origins where {Limits.VectorEntriesMax} are the most");
        }

        var vector = new VersionVector();
        long previous = -1;
        for (int i = 0; i < count; i++)
        {
            uint origin = reader.ReadUInt32();
            if (origin <= previous)
            {
                throw new RecordFormatException("vector entries are not sorted by origin");
            }

            previous = origin;
            var stamp = new Stamp(reader.ReadUInt64());
            if (stamp == Stamp.Zero)
            {
                throw new RecordFormatException("a vector lists an origin of which nothing was seen");
            }

            vector.Insert(i, new Origin(origin), stamp);
        }

        consumed = reader.Position;
        return vector;
    }

    /// <summary>Where an origin is listed; else the complement of where it belongs.</summary>
    private int IndexOf(Origin origin)
    {
        (int low, int high) = (0, Count - 1);
        while (low <= high)
        {
            int middle = (low + high) >> 1;
            uint found = _entries[middle].Key.Value;
            if (found == origin.Value)
            {
                return middle;
            }

            (low, high) = found < origin.Value ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }

    private void Insert(int at, Origin origin, Stamp stamp)
    {
        if (Count == _entries.Length)
        {
            Array.Resize(ref _entries, Math.Max(4, 2 * Count));
        }

        Listed[at..].CopyTo(_entries.AsSpan(at + 1));
        _entries[at] = new(origin, stamp);
        Count++;
    }
}
