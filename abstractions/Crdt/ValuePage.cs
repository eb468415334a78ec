namespace Marekvs.Abstractions.Crdt;

/// <summary>One page of a <see cref="PagedValue"/> in memory.</summary>
/// <remarks>
/// Its row in the store. Bytes that the row lacks are zeros, and so is a page without a row.
/// <code>
/// length varint | bytes | n varint | n x { block index in the page u32 | revision: stamp u64, origin u32 }      sorted by index
/// </code>
/// </remarks>
internal sealed class ValuePage
{
    public const int Size = Limits.ValuePageBytes;
    public const int Blocks = Size / ValueBlock.Size;

    /// <summary>The memory of a page, with its revisions.</summary>
    public const int Cost = Size + (Blocks * 16) + 128;

    public byte[] Bytes { get; } = new byte[Size];

    public Dot[] Revisions { get; } = new Dot[Blocks];

    /// <summary>The <see cref="PagedValue.Version"/> of its last change.</summary>
    public long Version { get; set; }

    /// <summary>Whether it was used since the last <see cref="PagedValue.Trim"/>.</summary>
    public bool IsUsed { get; set; } = true;

    /// <summary>How many pages so many bytes take.</summary>
    public static int CountFor(int length) => (length + Size - 1) / Size;

    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static ValuePage Read(byte[]? row)
    {
        var page = new ValuePage();
        Parse(row, page.Revisions).CopyTo(page.Bytes);
        return page;
    }

    /// <summary>The bytes that a row has.</summary>
    /// <param name="row">The row; null for none.</param>
    /// <param name="revisions">Gets its revisions, unless it is empty.</param>
    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public static ReadOnlySpan<byte> Parse(byte[]? row, Span<Dot> revisions)
    {
        if (row is null)
        {
            return [];
        }

        var reader = new RecordReader(row);
        ReadOnlySpan<byte> bytes = reader.ReadBytes(reader.ReadLength());
        if (bytes.Length > Size)
        {
            throw new RecordFormatException("a page of a value is too long");
        }

        for (int n = reader.ReadLength(), previous = -1; n > 0; n--)
        {
            ValueBlock head = ValueBlock.ReadHead(ref reader, previous, Size);
            previous = head.Index;
            if (!revisions.IsEmpty)
            {
                revisions[head.Index] = head.Revision;
            }
        }

        return reader.Remaining == 0 ? bytes : throw new RecordFormatException("bytes follow the end of a page");
    }

    /// <summary>Replaces the content of a writer with a row.</summary>
    public static void Write(RecordWriter row, ReadOnlySpan<byte> bytes, ReadOnlySpan<Dot> revisions)
    {
        row.Clear();
        row.WriteLength(bytes.Length);
        row.WriteBytes(bytes);
        ValueBlock.WriteRevisions(row, revisions);
    }

    /// <summary>Encodes the pages of a whole value in turn: all, or the wanted ones.</summary>
    public static void WriteAll(ReadOnlySpan<byte> bytes, ReadOnlySpan<Dot> revisions, bool[]? isWanted, RecordWriter row, Action<int> written)
    {
        for (int index = 0; index < CountFor(bytes.Length); index++)
        {
            if (isWanted?[index] != false)
            {
                Write(row, Slice(bytes, index, Size), Slice(revisions, index, Blocks));
                written(index);
            }
        }
    }

    /// <summary>The part of a whole value's bytes or revisions that belongs to a page.</summary>
    public static Span<T> Slice<T>(Span<T> whole, int index, int perPage) =>
        whole[Math.Min(whole.Length, index * perPage)..Math.Min(whole.Length, (index + 1) * perPage)];

    /// <inheritdoc cref="Slice{T}(Span{T}, int, int)"/>
    public static ReadOnlySpan<T> Slice<T>(ReadOnlySpan<T> whole, int index, int perPage) =>
        whole[Math.Min(whole.Length, index * perPage)..Math.Min(whole.Length, (index + 1) * perPage)];
}
