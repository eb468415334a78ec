using System.Runtime.InteropServices;

namespace Marekvs.Abstractions.Crdt;

/// <summary>The last section of an encoded <see cref="Cell"/>, which tells its lives apart.</summary>
/// <remarks>
/// <code>
/// hidden through varint | previous end varint
/// | for each live expiry entry: varint of (stamp - since) * 4 + (1 if it is carried, 2 if it is kept) | [kept from varint]
/// | for each slot: varint of the earlier generation, 0 for none | [its sum]
/// </code>
/// The common records do without it: those with no live entry, with only one that a write has set, and those of
/// <see cref="Cell.HasOwnDeadlineOnly"/>. Any other record without it is of data format 3.
/// </remarks>
internal static class LifeCodec
{
    private const uint Carried = 1;
    private const uint Kept = 2;

    public static bool IsDefault(in CellDeadline entry) => entry is { IsCarried: false, KeptFrom.Value: 0 } && entry.Since == entry.Stamp;

    public static bool IsNeeded(Cell cell) =>
        cell.HiddenThrough != Stamp.Zero || cell.PreviousEnd != Stamp.Zero ||
        cell.SlotList.Exists(static slot => slot.HasEarlier) ||
        (cell.DeadlineList.Exists(static entry => entry.IsLive) && !cell.IsOfFormat3 && !cell.HasOwnDeadlineOnly &&
            !(cell is { DotList: [], SlotList: [], DeadlineList: [var only] } && IsDefault(only)));

    /// <summary>Completes a record that has no such section.</summary>
    public static void Imply(Cell cell)
    {
        if (cell.HasOwnDeadlineOnly)
        {
            CellDeadline given = cell.DeadlineList[0];
            cell.AddOwnDeadline(new Dot(given.Stamp, given.Origin), given.Deadline);
        }
        else if (IsNeeded(cell))
        {
            // All its entries were one life.
            cell.IsOfFormat3 = true;
            Stamp since = Stamp.Min(cell.ContentAfter(Stamp.Zero).Oldest, cell.DeadlineList.Min(static entry => entry.Stamp));
            foreach (ref CellDeadline entry in CollectionsMarshal.AsSpan(cell.DeadlineList))
            {
                entry = entry.IsLive ? entry with { Since = since } : entry;
            }
        }
    }

    public static void Write(
        RecordWriter writer, Stamp hiddenThrough, Stamp previousEnd, ReadOnlySpan<CellDeadline> entries,
        ReadOnlySpan<CounterSlot> slots)
    {
        writer.WriteVarint(hiddenThrough.Value);
        writer.WriteVarint(previousEnd.Value);
        foreach (CellDeadline entry in entries)
        {
            if (entry.IsLive)
            {
                uint kind = entry.IsCarried ? Carried : entry.KeptFrom != Stamp.Zero ? Kept : 0;
                writer.WriteVarint(((UInt128)(entry.Stamp.Value - entry.Since.Value) << 2) | kind);
                if (kind == Kept)
                {
                    writer.WriteVarint(entry.KeptFrom.Value);
                }
            }
        }

        foreach (CounterSlot slot in slots)
        {
            writer.WriteVarint(slot.EarlierSince.Value);
            if (slot.HasEarlier)
            {
                slot.Earlier.Write(writer);
            }
        }
    }

    /// <exception cref="RecordFormatException">The section is damaged.</exception>
    public static void Read(ref RecordReader reader, Cell cell)
    {
        cell.HiddenThrough = StampOf(reader.ReadVarint());
        Stamp previousEnd = cell.PreviousEnd = StampOf(reader.ReadVarint());

        foreach (ref CellDeadline entry in CollectionsMarshal.AsSpan(cell.DeadlineList))
        {
            if (entry.IsLive)
            {
                UInt128 packed = reader.ReadVarint();
                (UInt128 age, uint kind) = (packed >> 2, (uint)(packed & 3));
                Stamp keptFrom = kind >= Kept ? StampOf(reader.ReadVarint()) : Stamp.Zero;
                entry = (age == 0 || age < entry.Stamp.Value) && kind <= Kept && (kind == Kept) == (keptFrom != Stamp.Zero)
                    ? entry with { IsCarried = kind == Carried, KeptFrom = keptFrom, Since = new Stamp(entry.Stamp.Value - (ulong)age) }
                    : throw Damaged();
            }
        }

        foreach (ref CounterSlot slot in CollectionsMarshal.AsSpan(cell.SlotList))
        {
            if (StampOf(reader.ReadVarint()) is { Value: > 0 } since)
            {
                slot = since < slot.Generation && slot.ResetAt == Stamp.Zero
                    ? slot with { EarlierSince = since, Earlier = CounterSum.Read(ref reader) }
                    : throw Damaged();
            }
        }

        if (previousEnd != cell.PreviousEnd)
        {
            throw Damaged();
        }
    }

    private static Stamp StampOf(UInt128 value) => value <= ulong.MaxValue ? new Stamp((ulong)value) : throw Damaged();

    private static RecordFormatException Damaged() => new("the lives of a record are invalid");
}
