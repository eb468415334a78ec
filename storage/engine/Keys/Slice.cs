using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The counts and the digest of the keys of one space in one partition: the unit that a flush drops. Guarded by the lock of the
/// partition's shard. Its row in the store:
/// <code>keys i64 | keys with deadline i64 | changed through u64 | flags u8 | [0 u8 | sequence u64] | [retained i64] | BucketSums</code>
/// Flag 4 is unused.
/// </summary>
internal sealed class Slice
{
    private const byte UnsweptFlag = 1;
    private const byte SharesObjectsFlag = 2;
    private const byte SequenceFlag = 8;
    private const byte RetainedFlag = 16;
    private const int FlagsAt = 24;
    private const int SequenceAt = FlagsAt + 2;

    public long Keys;
    public long KeysWithDeadline;

    /// <summary>Those of its keys that clients do not count; see <see cref="KeyEntry.IsRetained"/>. It is always current.</summary>
    public long Retained;

    public BucketSums Digest;

    /// <summary>An upper bound of the timestamps in its records; <see cref="Stamp.Latest"/> if unknown.</summary>
    public Stamp ChangedThrough = Stamp.Latest;

    /// <summary>The same for this node's own writes; not stored.</summary>
    public Stamp WrittenThrough;

    /// <summary>The last journal entry that its stored keys include, or 0 if unknown. That can be later than the watermark.</summary>
    public ulong Sequence;

    /// <summary>The number of the flush for which it has to be swept, or 0; see <see cref="UnsweptSlices"/>.</summary>
    public int AwaitedFlush;

    /// <summary>Whether a key has moved to or from another slice and kept its object ID. Rows of objects can then be range-deleted only
    /// with the whole space.</summary>
    public bool SharesObjects;

    /// <summary>Not stored; used only by whoever writes to the store.</summary>
    public SavedRows Saved;

    /// <summary>The hash of what precedes the digest in the row that was written last.</summary>
    private ulong _savedHeader;

    /// <param name="row">A full row or a delta row.</param>
    /// <param name="digest">The buckets that a delta row overrides; taken over.</param>
    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static Slice Read(ReadOnlySpan<byte> row, BucketSums digest = default)
    {
        var reader = new RecordReader(row);
        var slice = new Slice { Keys = reader.ReadInt64(), KeysWithDeadline = reader.ReadInt64(), ChangedThrough = new Stamp(reader.ReadUInt64()) };
        byte flags = reader.ReadByte();
        (slice.AwaitedFlush, slice.SharesObjects) = (flags & UnsweptFlag, (flags & SharesObjectsFlag) != 0);
        if ((flags & SequenceFlag) != 0)
        {
            reader.ReadByte();
            slice.Sequence = reader.ReadUInt64();
        }

        slice.Retained = (flags & RetainedFlag) != 0 ? reader.ReadInt64() : 0;
        slice.Digest = digest;
        slice.Digest.Read(ref reader);
        return slice;
    }

    /// <summary>Makes a row valid beside another journal.</summary>
    public static void ClearSequence(Span<byte> row)
    {
        if (row.Length >= SequenceAt + sizeof(ulong) && (row[FlagsAt] & SequenceFlag) != 0)
        {
            row.Slice(SequenceAt, sizeof(ulong)).Clear();
        }
    }

    /// <summary>Adds the keys of another.</summary>
    public void Add(Slice other)
    {
        Keys += other.Keys;
        KeysWithDeadline += other.KeysWithDeadline;
        Retained += other.Retained;
        ChangedThrough = Stamp.Max(ChangedThrough, other.ChangedThrough);
        WrittenThrough = ChangedThrough;
        Sequence = other.Sequence;
        AwaitedFlush = Math.Max(AwaitedFlush, other.AwaitedFlush);
        SharesObjects |= other.SharesObjects;
        Digest.Toggle(other.Digest);
        Saved = SavedRows.Unknown;
    }

    /// <summary>Whether its rows are current, so that a checkpoint can skip it.</summary>
    public bool IsSaved(RecordWriter scratch) =>
        !Digest.IsDirty && Saved is SavedRows.Full or SavedRows.FullAndDelta && WriteHeader(scratch) == _savedHeader;

    public void Write(RecordWriter row, bool changedOnly = false)
    {
        _savedHeader = WriteHeader(row);
        if (Sequence > 0)
        {
            row.At(FlagsAt, 1)[0] |= SequenceFlag;
            row.WriteByte(0);
            row.WriteUInt64(Sequence);
        }

        if (Retained != 0)
        {
            row.At(FlagsAt, 1)[0] |= RetainedFlag;
            row.WriteInt64(Retained);
        }

        Digest.Write(row, changedOnly);
    }

    /// <returns>Its hash.</returns>
    private ulong WriteHeader(RecordWriter row)
    {
        row.Clear();
        row.WriteInt64(Keys);
        row.WriteInt64(KeysWithDeadline);
        row.WriteUInt64(ChangedThrough.Value);
        row.WriteByte((byte)((AwaitedFlush > 0 ? UnsweptFlag : 0) | (SharesObjects ? SharesObjectsFlag : 0)));
        return XxHash3.HashToUInt64(row.Written, seed: Retained);
    }
}
