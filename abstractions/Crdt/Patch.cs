namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// A change of a part of a value: the blocks that it touched, and how long the value is at least. Patches go under the dot
/// of the value, in any order and any number of times. It never changes.
/// </summary>
/// <remarks>
/// <code>
/// length u32 | n varint | n x { index u32 | revision: stamp u64, origin u32 | 128 bytes }      sorted by index
/// </code>
/// </remarks>
public sealed class Patch
{
    private readonly ValueBlock[] _run;

    /// <summary>More of it. Patches that wait for their value are joined one by one, perhaps by the million: they lie in
    /// sorted runs, each more than twice as long as the one above, so that a block is copied a few times only.</summary>
    private readonly Patch? _below;

    internal Patch(int length, ValueBlock[] run, Patch? below = null) => (Length, _run, _below) = (length, run, below);

    /// <summary>How long the value is at least.</summary>
    public int Length { get; }

    /// <summary>The offsets of the blocks that it changes, in ascending order.</summary>
    public IEnumerable<int> Offsets => Blocks.Select(static block => block.Index * ValueBlock.Size);

    internal ValueBlock[] Blocks => _below is null ? _run : Merge(_run, _below.Blocks);

    /// <summary>The patch that writes bytes into a value, zeros filling a gap behind its end.</summary>
    /// <param name="value">A live dot that is not empty.</param>
    /// <param name="offset">Where.</param>
    /// <param name="bytes">What.</param>
    /// <param name="write">The write; null when it only sets bits.</param>
    public static Patch Of(in CellDot value, int offset, ReadOnlySpan<byte> bytes, Dot? write)
    {
        int first = offset / ValueBlock.Size;
        var blocks = new ValueBlock[bytes.IsEmpty ? 0 : ValueBlock.CountFor(offset + bytes.Length) - first];
        int length = Math.Max(value.Length, offset + bytes.Length);
        for (int i = 0, at = offset % ValueBlock.Size; i < blocks.Length; i++, at = 0)
        {
            blocks[i] = ValueBlock.In(value, first + i);
            blocks[i].Revision = RevisionAfter(blocks[i].Revision, write);
            int taken = Math.Min(bytes.Length, ValueBlock.Size - at);
            bytes[..taken].CopyTo(blocks[i].Bytes[at..]);
            bytes = bytes[taken..];
        }

        return new Patch(length, blocks);
    }

    /// <summary>The part of it that would change a value; null if there is none.</summary>
    /// <param name="value">A live dot.</param>
    public Patch? MissingFrom(CellDot value)
    {
        ValueBlock[] missing = Array.FindAll(Blocks, block =>
        {
            ValueBlock held = ValueBlock.In(value, block.Index);
            block.Join(held);
            return block.Revision != held.Revision || !block.Bytes[..].SequenceEqual(held.Bytes);
        });
        return missing.Length > 0 || Length > value.Length || !value.HasPatches ? new Patch(Length, missing) : null;
    }

    internal static Patch Read(ref RecordReader reader, bool mayBeUntouched = false)
    {
        uint length = reader.ReadUInt32();
        int count = reader.ReadLength();
        if (length > Limits.ValueBytesMax || count > reader.Remaining / ValueBlock.Size)
        {
            throw new RecordFormatException("a patch is too long, or cut short");
        }

        var blocks = new ValueBlock[count];
        for (int i = 0; i < count; i++)
        {
            blocks[i] = ValueBlock.ReadHead(ref reader, i == 0 ? -1 : blocks[i - 1].Index, (int)length, mayBeUntouched);
            ReadOnlySpan<byte> bytes = reader.ReadBytes(ValueBlock.Size);
            int used = Math.Min(ValueBlock.Size, (int)length - (blocks[i].Index * ValueBlock.Size));
            if (bytes[used..].ContainsAnyExcept((byte)0))
            {
                throw new RecordFormatException("a patch has bytes behind its end");
            }

            bytes.CopyTo(blocks[i].Bytes);
        }

        return new Patch((int)length, blocks);
    }

    internal void Write(RecordWriter writer)
    {
        ReadOnlySpan<ValueBlock> blocks = Blocks;
        writer.WriteUInt32((uint)Length);
        writer.WriteLength(blocks.Length);
        foreach (ref readonly ValueBlock block in blocks)
        {
            ValueBlock.WriteHead(writer, block.Index, block.Revision);
            writer.WriteBytes(block.Bytes);
        }
    }

    /// <summary>Both as one; it costs by the size of the other.</summary>
    internal Patch Join(Patch other)
    {
        ValueBlock[] run = other.Blocks;
        Patch? below = this;
        for (; below is not null && below._run.Length <= 2 * run.Length; below = below._below)
        {
            run = Merge(run, below._run);
        }

        return new Patch(Math.Max(Length, other.Length), run, below);
    }

    /// <summary>A write wins over what it has seen whatever the clocks say, also over one of the same call.</summary>
    private static Dot RevisionAfter(Dot seen, Dot? write) =>
        write is { } dot ? dot with { Stamp = Stamp.Max(dot.Stamp, new Stamp(seen.Stamp.Value + 1)) }
        : seen == default ? ValueBlock.FirstRevision
        : seen;

    private static ValueBlock[] Merge(ValueBlock[] left, ValueBlock[] right)
    {
        var merged = new ValueBlock[left.Length + right.Length];
        int count = 0;
        for (int l = 0, r = 0; l < left.Length || r < right.Length; count++)
        {
            int order = l == left.Length ? 1 : r == right.Length ? -1 : left[l].Index.CompareTo(right[r].Index);
            merged[count] = order <= 0 ? left[l++] : right[r++];
            if (order == 0)
            {
                merged[count].Join(right[r++]);
            }
        }

        Array.Resize(ref merged, count);
        return merged;
    }
}
