namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// Up to <see cref="Limits.ValuePartBytes"/> of a large value with the revisions of its blocks, as anti-entropy repair sends it.
/// It is for the storage engine.
/// </summary>
/// <remarks>
/// <code>
/// origin u32 | stamp u64 | is patched u8 | from u32 | a Patch whose length is the end of the part
/// </code>
/// Blocks that no patch has touched have revision zero, and are left out if they hold only zeros.
/// </remarks>
public sealed class ValuePart
{
    private readonly Patch _content;
    private readonly bool _isPatched;

    private ValuePart(Dot dot, bool isPatched, int from, Patch content) => (Dot, _isPatched, From, _content) = (dot, isPatched, from, content);

    /// <summary>The write that made the value.</summary>
    public Dot Dot { get; }

    /// <summary>The offset of its first byte.</summary>
    public int From { get; }

    /// <summary>Encodes a part. Missing pages are read on this thread, and not kept.</summary>
    /// <param name="value">A live dot.</param>
    /// <param name="from">A multiple of <see cref="Limits.ValuePartBytes"/>.</param>
    /// <param name="writer">Where to.</param>
    /// <returns>The end of the part.</returns>
    public static int Write(in CellDot value, int from, RecordWriter writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        int to = Math.Min(value.Length, from + Limits.ValuePartBytes);
        var blocks = new List<ValueBlock>(ValueBlock.CountFor(to - from));
        ValuePage? page = null;
        for (int index = from / ValueBlock.Size; index < ValueBlock.CountFor(to); index++)
        {
            int at = index % ValuePage.Blocks;
            page = at == 0 ? value.Paged?.Peek(index / ValuePage.Blocks) : page;
            ValueBlock block = page is null ? ValueBlock.In(value, index) : ValueBlock.Of(page.Bytes, at, page.Revisions[at]) with { Index = index };
            block.Revision = value.HasPatches ? block.Revision : default;
            if (block.Revision != default || block.Bytes[..].ContainsAnyExcept((byte)0))
            {
                blocks.Add(block);
            }
        }

        writer.WriteUInt32(value.Origin.Value);
        writer.WriteUInt64(value.Stamp.Value);
        writer.WriteByte(value.HasPatches ? (byte)1 : (byte)0);
        writer.WriteUInt32((uint)from);
        new Patch(to, [.. blocks]).Write(writer);
        return to;
    }

    /// <summary>Decodes a part.</summary>
    /// <param name="bytes">What <see cref="Write"/> wrote.</param>
    /// <exception cref="RecordFormatException">The bytes are no valid part.</exception>
    public static ValuePart Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        var origin = new Origin(reader.ReadUInt32());
        var dot = new Dot(new Stamp(reader.ReadUInt64()), origin);
        (byte isPatched, uint from) = (reader.ReadByte(), reader.ReadUInt32());
        var content = Patch.Read(ref reader, mayBeUntouched: true);
        return reader.Remaining == 0 && isPatched <= 1 && from % Limits.ValuePartBytes == 0 && content.Length - from is > 0 and <= Limits.ValuePartBytes &&
            Array.TrueForAll(content.Blocks, block => block.Index >= from / ValueBlock.Size && (isPatched == 1 || block.Revision == default))
            ? new ValuePart(dot, isPatched == 1, (int)from, content)
            : throw new RecordFormatException("a part of a value is malformed");
    }

    /// <summary>What a node that has the value may lack of this part; null if the value was never patched.</summary>
    public Patch? ToPatch() => _isPatched ? new Patch(_content.Length, Array.FindAll(_content.Blocks, static block => block.Revision != default)) : null;

    /// <summary>Joins it into a value that is being put together.</summary>
    /// <param name="value">It reaches at least to <see cref="From"/>.</param>
    public void AddTo(PagedValue value)
    {
        ArgumentNullException.ThrowIfNull(value);
        bool isPatched = _isPatched || value.Digest is not null;
        value.Apply(_content);
        value.SetSummary(value.Length, isPatched ? value.Digest : null);
    }
}
