using System.Collections.Immutable;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// The edits of a <see cref="Cell"/>: an <see cref="EditFold"/> of the stable ones, and the <i>pending</i> ones in the
/// order of their dots. It is immutable, and adding an edit takes logarithmic time.
/// </summary>
/// <remarks>
/// <code>
/// has fold u8 | fold: first origin u32, stamp u64 | through u64 | hash u64 | version vector | length varint, bytes
/// n varint | n x { origin u32 | stamp - previous stamp varint | length varint | StringEdit }
/// </code>
/// </remarks>
internal sealed record EditLog
{
    public static EditLog Empty { get; } = new();

    public EditFold? Fold { get; init; }

    public ImmutableList<LoggedEdit> Pending { get; private init; } = [];

    /// <summary>The XOR of the pending edits' hashes.</summary>
    public ulong Hash { get; private init; }

    /// <summary>The encoded size of the pending edits.</summary>
    public long Bytes { get; private init; }

    /// <summary>For each origin with pending edits, bounds of their timestamps. A fold does not raise the lower one.
    /// </summary>
    public ImmutableArray<(Origin Origin, Stamp First, Stamp Last)> Writers { get; private init; } = [];

    /// <summary>Shared by the versions of a log.</summary>
    public EditEvaluation? Evaluation { get; private init; }

    public bool IsEmpty => Fold is null && Pending.IsEmpty;

    private long End { get; init; }

    private long Growth { get; init; }

    /// <summary>About how long the pending edits make a string.</summary>
    public int EstimateLength(int baseLength) => (int)Math.Min(Limits.ValueBytesMax, Math.Max(baseLength, End) + Growth);

    public bool Has(Dot dot) => Find(dot) >= 0;

    /// <summary>The number of pending edits up to a timestamp.</summary>
    public int CountThrough(Stamp stamp) =>
        Find(new Dot(stamp, new Origin(uint.MaxValue))) is var at && at >= 0 ? at + 1 : ~at;

    /// <summary>Whether an edit is stamped within a range. The fold counts as one edit, with its newest timestamp.
    /// </summary>
    public bool HoldsBetween(Stamp after, Stamp through) =>
        (Fold?.Through > after && Fold.Through <= through) || CountThrough(through) > CountThrough(after);

    /// <summary>Adds an edit, unless the log has it or stands for it.</summary>
    public EditLog Add(LoggedEdit logged)
    {
        int at = Find(logged.Dot);
        if (at >= 0 || logged.Dot.Stamp <= Fold?.Through)
        {
            return this;
        }

        StringEdit edit = logged.Edit;
        return this with
        {
            Pending = Pending.Insert(~at, logged),
            Hash = Hash ^ logged.Hash,
            Bytes = Bytes + logged.Bytes.Length,
            Writers = WithWriter(Writers, logged.Dot),
            End = Math.Max(End, edit.End),
            Growth = Growth + edit.Growth,
            Evaluation = Evaluation ?? new EditEvaluation(),
        };
    }

    public EditLog Join(EditLog other)
    {
        EditLog joined = EditFold.Later(Fold, other.Fold) is { } fold && !ReferenceEquals(fold, Fold) ? With(fold) : this;
        foreach (LoggedEdit edit in other.Pending)
        {
            joined = joined.Add(edit);
        }

        return joined;
    }

    /// <summary>Replaces the fold, and drops the edits that the new one stands for.</summary>
    public EditLog With(EditFold fold)
    {
        int count = CountThrough(fold.Through);
        if (count == Pending.Count)
        {
            return Empty with { Fold = fold };
        }

        EditLog folded = Take(count);
        return this with
        {
            Fold = fold,
            Pending = Pending.RemoveRange(0, count),
            Hash = Hash ^ folded.Hash,
            Bytes = Bytes - folded.Bytes,
            Writers = Writers.RemoveAll(writer => writer.Last <= fold.Through),
            Growth = Growth - folded.Growth,
        };
    }

    /// <summary>The log with only its first pending edits.</summary>
    public EditLog Take(int count) => count == Pending.Count ? this : Of(Pending.Take(count));

    /// <summary>Drops pending edits.</summary>
    /// <param name="isCovered">If it holds for a dot, it holds for the earlier ones of that origin.</param>
    public EditLog Without(Func<Dot, bool> isCovered) =>
        Writers.Any(writer => isCovered(new Dot(writer.First, writer.Origin)))
            ? Of(Pending.Where(edit => !isCovered(edit.Dot)))
            : this;

    /// <exception cref="RecordFormatException">The bytes are no valid log.</exception>
    public static EditLog Read(ref RecordReader reader)
    {
        EditFold? fold = reader.ReadByte() switch
        {
            0 => null,
            1 => ReadFold(ref reader),
            _ => throw new RecordFormatException("unknown flags of edits"),
        };
        List<LoggedEdit> edits = [];
        Dot previous = default;
        for (int n = reader.ReadLength(); n > 0; n--)
        {
            var origin = new Origin(reader.ReadUInt32());
            UInt128 distance = reader.ReadVarint();
            var dot = new Dot(new Stamp(unchecked(previous.Stamp.Value + (ulong)distance)), origin);
            if (distance > ulong.MaxValue || !(dot > previous) || dot.Stamp <= fold?.Through)
            {
                throw new RecordFormatException("edits are not sorted by their dots");
            }

            edits.Add(new LoggedEdit(previous = dot, reader.ReadBytes(reader.ReadLength()).ToArray()));
        }

        return (Empty with { Fold = fold }).Of(edits) is { IsEmpty: false } log
            ? log
            : throw new RecordFormatException("a flag announces edits that are missing");
    }

    public void Write(RecordWriter writer)
    {
        writer.WriteByte(Fold is null ? (byte)0 : (byte)1);
        if (Fold is not null)
        {
            writer.WriteUInt32(Fold.First.Origin.Value);
            writer.WriteUInt64(Fold.First.Stamp.Value);
            writer.WriteUInt64(Fold.Through.Value);
            writer.WriteUInt64(Fold.Hash);
            Fold.Writes.Write(writer.Reserve(Fold.Writes.EncodedLength));
            writer.WriteLength(Fold.Value.Length);
            writer.WriteBytes(Fold.Value.Payload.Span);
        }

        writer.WriteLength(Pending.Count);
        Stamp previous = Stamp.Zero;
        foreach ((Dot dot, byte[] bytes) in Pending)
        {
            writer.WriteUInt32(dot.Origin.Value);
            writer.WriteVarint(dot.Stamp.Value - previous.Value);
            writer.WriteLength(bytes.Length);
            writer.WriteBytes(bytes);
            previous = dot.Stamp;
        }
    }

    private static EditFold ReadFold(ref RecordReader reader)
    {
        var origin = new Origin(reader.ReadUInt32());
        var first = new Dot(new Stamp(reader.ReadUInt64()), origin);
        (var through, ulong hash) = (new Stamp(reader.ReadUInt64()), reader.ReadUInt64());
        RecordReader ahead = reader;
        var writes = VersionVector.Read(ahead.ReadRest(), out int consumed);
        reader.ReadBytes(consumed);
        CellDot value = EditFold.Name(through, hash) with { Payload = reader.ReadBytes(reader.ReadLength()).ToArray() };
        return writes.Newest == through && writes.Covers(first)
            ? new EditFold(first, through, writes, hash, value)
            : throw new RecordFormatException("a fold does not match its writes");
    }

    private static ImmutableArray<(Origin, Stamp, Stamp)> WithWriter(
        ImmutableArray<(Origin Origin, Stamp First, Stamp Last)> writers, Dot dot)
    {
        for (int i = 0; i < writers.Length; i++)
        {
            if (writers[i] is var (origin, first, last) && origin == dot.Origin)
            {
                return writers.SetItem(i, (origin, Stamp.Min(first, dot.Stamp), Stamp.Max(last, dot.Stamp)));
            }
        }

        return writers.Add((dot.Origin, dot.Stamp, dot.Stamp));
    }

    private int Find(Dot dot) => Pending.BinarySearch(new LoggedEdit(dot, []), LoggedEdit.ByDot);

    /// <summary>The same fold with other pending edits, which are sorted.</summary>
    private EditLog Of(IEnumerable<LoggedEdit> sorted)
    {
        LoggedEdit[] edits = [.. sorted];
        Dictionary<Origin, (Origin, Stamp First, Stamp)> writers = [];
        (ulong hash, long bytes, long end, long growth) = (0, 0, 0, 0);
        foreach (LoggedEdit logged in edits)
        {
            StringEdit edit = logged.Edit;
            (Stamp stamp, Origin origin) = logged.Dot;
            writers[origin] = (origin, writers.TryGetValue(origin, out var known) ? known.First : stamp, stamp);
            (hash, bytes) = (hash ^ logged.Hash, bytes + logged.Bytes.Length);
            (end, growth) = (Math.Max(end, edit.End), growth + edit.Growth);
        }

        return new EditLog
        {
            Fold = Fold,
            Pending = [.. edits],
            Hash = hash,
            Bytes = bytes,
            Writers = [.. writers.Values],
            End = end,
            Growth = growth,
            Evaluation = edits.Length == 0 ? null : Evaluation ?? new EditEvaluation(),
        };
    }
}
