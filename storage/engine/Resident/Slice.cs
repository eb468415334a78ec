using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The counts and the digest of the keys of one space in one partition: the unit that a flush drops. Guarded by the lock of the
/// partition's shard. Its row in the store:
/// <code>keys i64 | keys with deadline i64 | changed through u64 | flags u8 | BucketSums</code>
/// </summary>
internal sealed class Slice
{
    private const byte UnsweptFlag = 1;
    private const byte SharesObjectsFlag = 2;

    public long Keys;
    public long KeysWithDeadline;
    public BucketSums Digest;

    /// <summary>The node's clock at the last change, which no record exceeds; <see cref="Stamp.Latest"/> if unknown.</summary>
    public Stamp ChangedThrough = Stamp.Latest;

    /// <summary>Whether it may still hold records that a flush has deleted.</summary>
    public bool IsUnswept;

    /// <summary>Whether a key has moved to or from another slice and kept its object ID. Rows of objects can then be range-deleted only
    /// with the whole space.</summary>
    public bool SharesObjects;

    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static Slice Read(ReadOnlySpan<byte> row)
    {
        var reader = new RecordReader(row);
        var slice = new Slice { Keys = reader.ReadInt64(), KeysWithDeadline = reader.ReadInt64(), ChangedThrough = new Stamp(reader.ReadUInt64()) };
        byte flags = reader.ReadByte();
        (slice.IsUnswept, slice.SharesObjects) = ((flags & UnsweptFlag) != 0, (flags & SharesObjectsFlag) != 0);
        slice.Digest = BucketSums.Read(ref reader);
        return slice;
    }

    /// <summary>Adds the keys of another.</summary>
    public void Add(Slice other)
    {
        Keys += other.Keys;
        KeysWithDeadline += other.KeysWithDeadline;
        ChangedThrough = Stamp.Max(ChangedThrough, other.ChangedThrough);
        IsUnswept |= other.IsUnswept;
        SharesObjects |= other.SharesObjects;
        Digest.Toggle(other.Digest);
    }

    public void Write(RecordWriter row)
    {
        row.Clear();
        row.WriteInt64(Keys);
        row.WriteInt64(KeysWithDeadline);
        row.WriteUInt64(ChangedThrough.Value);
        row.WriteByte((byte)((IsUnswept ? UnsweptFlag : 0) | (SharesObjects ? SharesObjectsFlag : 0)));
        Digest.Write(row);
    }
}
