using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Sketches;

/// <summary>Unites sketches that were written on several nodes at once, and tells what was added to one.</summary>
public static class HyperLogLogUnion
{
    /// <summary>Unites values.</summary>
    /// <param name="values">The bytes of each, which may be hostile; their order does not matter.</param>
    /// <returns>The union, a function of the values alone; null when one of them is no sketch.</returns>
    public static byte[]? TryUnite(IEnumerable<ReadOnlyMemory<byte>> values)
    {
        ArgumentNullException.ThrowIfNull(values);
        byte[] registers = new byte[HyperLogLog.Registers];
        bool isDense = false;
        try
        {
            foreach (ReadOnlyMemory<byte> value in values)
            {
                if (!HyperLogLogView.TryOpen(value.Span, out HyperLogLogView sketch))
                {
                    return null;
                }

                isDense |= sketch.IsDense;
                sketch.RaiseTo(registers);
            }
        }
        catch (RecordFormatException)
        {
            return null;
        }

        var union = HyperLogLog.Create();
        Raise(union, registers, isDense);
        return union.Bytes.ToArray();
    }

    /// <summary>Whether a value is a sketch with all registers side by side: then its bytes follow from its registers, in
    /// whatever order they were raised.</summary>
    internal static bool IsDense(ReadOnlySpan<byte> value) =>
        HyperLogLogView.TryOpen(value, out HyperLogLogView sketch) && sketch.IsDense;

    /// <summary>What has to be joined into one dense sketch to make a larger one of it.</summary>
    /// <returns>A sketch of the raised registers alone; null when either value is no dense sketch.</returns>
    internal static byte[]? TryFindAdded(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        if (!IsDense(before) || !IsDense(after))
        {
            return null;
        }

        var added = HyperLogLog.Create();
        DenseRegisters.FindRaised(before[HyperLogLog.HeaderBytes..], after[HyperLogLog.HeaderBytes..], added);
        added.RaiseCount(new HyperLogLogView(after));
        return added.Bytes.ToArray();
    }

    /// <summary>Joins what was said of one sketch: commutative, associative and idempotent for any bytes. Two different
    /// sketches give a dense one.</summary>
    internal static ReadOnlyMemory<byte> Join(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right)
    {
        int order = left.Span.SequenceCompareTo(right.Span);
        if (order == 0)
        {
            return left;
        }

        bool isLeftSound = HyperLogLogView.TryOpen(left.Span, out HyperLogLogView one) && one.IsSound;
        bool isRightSound = HyperLogLogView.TryOpen(right.Span, out HyperLogLogView other) && other.IsSound;
        if (!isLeftSound || !isRightSound)
        {
            // No sketch can be made of them any more.
            return isLeftSound || (!isRightSound && order < 0) ? right : left;
        }

        HyperLogLog union = one.IsDense ? one.Copy() : other.Copy();
        union.Unite(one.IsDense ? other : one);
        return union.Memory;
    }

    /// <summary>Raises a sketch to registers.</summary>
    /// <param name="sketch">The sketch.</param>
    /// <param name="registers">All registers, one byte each.</param>
    /// <param name="isDense">Whether all are to lie side by side.</param>
    /// <exception cref="RecordFormatException">The sketch is corrupt.</exception>
    public static void Raise(HyperLogLog sketch, ReadOnlySpan<byte> registers, bool isDense)
    {
        ArgumentNullException.ThrowIfNull(sketch);
        if (isDense)
        {
            sketch.MakeDense();
        }

        // A sparse sketch becomes dense when it has grown too long.
        for (int at = 0; !sketch.IsDense && registers[at..].IndexOfAnyExcept((byte)0) is >= 0 and int zeros; at++)
        {
            at += zeros;
            sketch.Raise(at, registers[at]);
        }

        if (sketch.IsDense)
        {
            sketch.RaiseDense(registers);
        }

        sketch.MarkStale();
    }
}
