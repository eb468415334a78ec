using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>What a row has after its key.</summary>
internal enum RowForm
{
    /// <summary>Nothing: it deletes the key.</summary>
    Tombstone,

    /// <summary>The offset u64 and length u32 of a frame with its value, so that passing the row does not read that.</summary>
    Reference,

    /// <summary>Its value.</summary>
    Inline,
}

/// <summary>
/// Where the parts of a row lie in a block. The rows of a block follow one another in key order.
/// <code>key length varint | RowForm + length of an inline value, varint | key | value or reference</code>
/// </summary>
internal readonly record struct BlockRow(int Start, int KeyAt, int ValueAt, int End, RowForm Form)
{
    public const int ReferenceBytes = sizeof(long) + sizeof(int);

    /// <summary>The place between two rows.</summary>
    public static BlockRow Gap(int at) => new(at, at, at, at, RowForm.Tombstone);

    public static BlockRow Read(ReadOnlySpan<byte> block, int start)
    {
        int at = start;
        int keyLength = (int)Varints.Read(block, ref at);
        int value = (int)Varints.Read(block, ref at);
        int length = value >= (int)RowForm.Inline ? value - (int)RowForm.Inline : value * ReferenceBytes;
        return new BlockRow(start, at, at + keyLength, at + keyLength + length, (RowForm)Math.Min(value, (int)RowForm.Inline));
    }

    public static BlockRow Write(RecordWriter block, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, RowForm form)
    {
        int start = block.Length;
        block.WriteLength(key.Length);
        block.WriteLength((int)form + (form == RowForm.Inline ? value.Length : 0));
        block.WriteBytes(key);
        block.WriteBytes(value);
        return new BlockRow(start, block.Length - value.Length - key.Length, block.Length - value.Length, block.Length, form);
    }

    /// <summary>The first row whose key is not below one, or the gap at the end.</summary>
    public static BlockRow Seek(ReadOnlySpan<byte> block, ReadOnlySpan<byte> key)
    {
        for (int at = 0; at < block.Length;)
        {
            BlockRow row = Read(block, at);
            if (row.KeyIn(block).SequenceCompareTo(key) >= 0)
            {
                return row;
            }

            at = row.End;
        }

        return Gap(block.Length);
    }

    public ReadOnlySpan<byte> KeyIn(ReadOnlySpan<byte> block) => block[KeyAt..ValueAt];

    public BlockRow PreviousIn(ReadOnlySpan<byte> block)
    {
        BlockRow row = Read(block, 0);
        while (row.End < Start)
        {
            row = Read(block, row.End);
        }

        return row;
    }
}

/// <summary>A compressed block that a merge can copy, because all its rows are inline and stay as they are.</summary>
internal readonly record struct WholeBlock(ArraySegment<byte> Frame, ArraySegment<byte> Content, int Rows, BlockRow Last);
