using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>
/// Where the parts of a row lie in a block. The rows of a block follow one another in key order.
/// <code>key length varint | value length + 1 varint, 0 for a tombstone | key | value</code>
/// </summary>
internal readonly record struct BlockRow(int KeyAt, int ValueAt, int End, bool IsTombstone)
{
    public static BlockRow Read(ReadOnlySpan<byte> block, int at)
    {
        int keyLength = (int)Varints.Read(block, ref at);
        int value = (int)Varints.Read(block, ref at);
        return new BlockRow(at, at + keyLength, at + keyLength + Math.Max(0, value - 1), IsTombstone: value == 0);
    }

    public static void Write(RecordWriter block, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isTombstone)
    {
        block.WriteLength(key.Length);
        block.WriteLength(isTombstone ? 0 : value.Length + 1);
        block.WriteBytes(key);
        block.WriteBytes(value);
    }

    public static BlockRow? Find(ReadOnlySpan<byte> block, ReadOnlySpan<byte> key)
    {
        for (int at = 0; at < block.Length;)
        {
            BlockRow row = Read(block, at);
            if (key.SequenceEqual(block[row.KeyAt..row.ValueAt]))
            {
                return row;
            }

            at = row.End;
        }

        return null;
    }
}
