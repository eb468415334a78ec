using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Marekvs.Abstractions.Crdt;

/// <summary>What the digests of anti-entropy cover of a <see cref="Cell"/>.</summary>
/// <remarks>
/// <code>
/// live dot      'v' | origin u32 | stamp u64 | LiveUnion: payload | patched: length u32, hash of touched blocks u64
/// edits         'd' | XOR of the hashes of their dots, folded or not, and of the patches u64
/// live deadline 't' | origin u32 | stamp u64 | deadline i64, unless an increment has carried it
/// slot          'c' | slot (see CounterSlot) | 'e', if it has an earlier total
/// </code>
/// </remarks>
public static class CellDigest
{
    /// <summary>Writes what the digest of a live record covers: live dots, live register entries and slots, never a
    /// tombstone, so that replicas which forgot tombstones at different moments compare equal.</summary>
    /// <param name="cell">The state.</param>
    /// <param name="writer">Where to.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteDigestInput(this Cell cell, RecordWriter writer)
    {
        ArgumentNullException.ThrowIfNull(cell);
        ArgumentNullException.ThrowIfNull(writer);

        // Nodes forget a final removal, and what it hides, at different moments.
        bool isHidden = cell.HasFinal;
        foreach (CellDot dot in cell.DotList)
        {
            if (dot.IsLive && !isHidden)
            {
                WriteDotDigest(writer, dot.Dot);
                if (dot.State == DotState.LiveUnion)
                {
                    // Others add to it under the same dot.
                    writer.WriteBytes(dot.Payload.Span);
                }

                if (dot.PatchDigest is ulong patches && !cell.HasEdits)
                {
                    writer.WriteUInt32((uint)dot.Length);
                    writer.WriteUInt64(patches);
                }
            }
        }

        if (cell.Edits is { } edits)
        {
            writer.WriteByte((byte)'d');
            writer.WriteUInt64(cell.HashOfBase() ^ edits.Hash);
        }

        foreach (CellDeadline entry in cell.DeadlineList)
        {
            if (entry.IsLive && !cell.IsOfIncrement(entry))
            {
                WriteDeadlineDigest(writer, entry);
            }
        }

        // A slot that was reset whole is a tombstone: replicas forget it at different moments.
        foreach (CounterSlot slot in cell.SlotList)
        {
            if (slot.IsPresent)
            {
                WriteSlotDigest(writer, slot);
            }
        }
    }

    /// <summary>The part of <see cref="WriteDigestInput"/> that one live dot contributes.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="dot">The dot; it stands for its value, since an origin writes one value per dot but for sketches
    /// and patches.</param>
    public static void WriteDotDigest(RecordWriter writer, Dot dot)
    {
        ArgumentNullException.ThrowIfNull(writer);
        Span<byte> bytes = writer.Reserve(1 + sizeof(uint) + sizeof(ulong));
        bytes[0] = (byte)'v';
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[1..], dot.Origin.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[(1 + sizeof(uint))..], dot.Stamp.Value);
    }

    /// <summary>The part of <see cref="WriteDigestInput"/> that one counter slot contributes.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="slot">The slot.</param>
    public static void WriteSlotDigest(RecordWriter writer, in CounterSlot slot)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteByte((byte)'c');
        slot.Write(writer);
        if (slot.HasEarlier)
        {
            writer.WriteByte((byte)'e');
        }
    }

    /// <summary>The part of <see cref="WriteDigestInput"/> that one live register entry contributes.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="entry">The entry.</param>
    public static void WriteDeadlineDigest(RecordWriter writer, CellDeadline entry)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteByte((byte)'t');
        writer.WriteUInt32(entry.Origin.Value);
        writer.WriteUInt64(entry.Stamp.Value);
        writer.WriteInt64(entry.Deadline);
    }
}
