using System.Buffers.Binary;
using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Gives the elements of a published collection the dot of the publication whenever they are read, as if that had written
/// them. Their digest is unknown until all have been read, so a provisional one stands in for it.
/// <code>vector | origin u32 | stamp u64 | is provisional u8 | if so: length varint, first suffix to recount | recounted u64</code>
/// </summary>
/// <param name="Before">Covers the elements that have moved in, and none that is written later.</param>
/// <param name="Dot">The publication.</param>
internal sealed record Restamp(VersionVector Before, Dot Dot)
{
    /// <summary>The first suffix that <see cref="Recounted"/> lacks; null once the collection has its exact digest.</summary>
    public byte[]? RecountFrom { get; set; } = [];

    /// <summary>The exact digest of the elements before <see cref="RecountFrom"/>.</summary>
    public ulong Recounted { get; set; }

    public bool IsProvisional => RecountFrom is not null;

    /// <summary>Stands for all elements at the time of the publication, on every replica that has applied it.</summary>
    public ulong ProvisionalDigest
    {
        get
        {
            Span<byte> origin = stackalloc byte[sizeof(uint)];
            BinaryPrimitives.WriteUInt32LittleEndian(origin, Dot.Origin.Value);
            return XxHash3.HashToUInt64(origin, (long)Dot.Stamp.Value);
        }
    }

    /// <exception cref="RecordFormatException">The bytes are no restamp.</exception>
    public static Restamp Read(ReadOnlySpan<byte> bytes)
    {
        VersionVector before = VersionVector.Read(bytes, out int length);
        var reader = new RecordReader(bytes[length..]);
        var origin = new Origin(reader.ReadUInt32());
        var restamp = new Restamp(before, new Dot(new Stamp(reader.ReadUInt64()), origin));
        restamp.RecountFrom = reader.ReadByte() == 0 ? null : reader.ReadBytes(reader.ReadLength()).ToArray();
        restamp.Recounted = restamp.IsProvisional ? reader.ReadUInt64() : 0;
        return restamp;
    }

    public void Write(RecordWriter writer)
    {
        Before.Write(writer.Reserve(Before.EncodedLength));
        writer.WriteUInt32(Dot.Origin.Value);
        writer.WriteUInt64(Dot.Stamp.Value);
        writer.WriteByte(IsProvisional ? (byte)1 : (byte)0);
        if (RecountFrom is { } from)
        {
            writer.WriteLength(from.Length);
            writer.WriteBytes(from);
            writer.WriteUInt64(Recounted);
        }
    }

    /// <summary>Whether a dot is that of an element which has moved in. Derived records have none.</summary>
    public bool Replaces(Dot dot) => dot.Stamp != Stamp.Zero && Before.Covers(dot);

    /// <summary>Whether an element is one that has moved in.</summary>
    public bool Replaces(in RecordState state) => state.Cell is { HasCounter: true } cell
        ? cell.FindSlot(Dot.Origin) is { IsPresent: true } slot && Replaces(new Dot(slot.Updated, slot.Origin))
        : state.IsVisible && Replaces(state.Dot);

    /// <summary>An element as the cluster knows it. Applying this twice changes nothing.</summary>
    public RecordState Apply(in RecordState state) => !Replaces(state) ? state : state.HasCounter ? ApplyToCounter(state) : new RecordState
    {
        Payload = state.Payload,
        Length = state.Length,
        Origin = Dot.Origin,
        Stamp = Dot.Stamp,
        Generation = state.Inserted,
        Deadline = state.Deadline,
        DeadlineStamp = state.Deadline == Cell.NoDeadline ? Stamp.Zero : Dot.Stamp,
    };

    /// <summary>Keeps <see cref="Recounted"/> exact when the digest of an element changes.</summary>
    public void NoteChange(ReadOnlySpan<byte> suffix, ulong change) => Recounted ^= suffix.SequenceCompareTo(RecountFrom) < 0 ? change : 0;

    /// <summary>As in a copy, the total becomes the first increment of a new generation, which replaces any that the destination had.</summary>
    private RecordState ApplyToCounter(in RecordState state)
    {
        if (state.IsCounter)
        {
            Stamp deadline = state.Deadline == Cell.NoDeadline ? Stamp.Zero : Dot.Stamp;
            return RecordState.Counter(Dot, Dot.Stamp, state.Total) with { Deadline = state.Deadline, DeadlineStamp = deadline };
        }

        var cell = new Cell();
        cell.AddSlot(CounterSlot.Add(current: null, Dot, state.CounterWorth), Dot.Stamp);
        if (state.Payload is not null)
        {
            cell.AddDot(new CellDot(Dot.Origin, Dot.Stamp, DotState.Live, state.Visible.ToArray()) { Inserted = state.Inserted });
        }

        if (state.Deadline != Cell.NoDeadline)
        {
            cell.AddDeadline(new CellDeadline(Dot.Origin, Dot.Stamp, state.Deadline));
        }

        return RecordState.From(cell);
    }
}
