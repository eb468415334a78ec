using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// How far a migration has come. Its row exists only until the migration is complete.
/// <code>keys i64 | length varint | next row | suspended key</code>
/// </summary>
/// <param name="Keys">Keys converted.</param>
/// <param name="Next">The first legacy row that is not converted.</param>
/// <param name="Suspended">See <see cref="KeyConverter.Suspend"/>; empty if that row is the first of its key.</param>
internal sealed record MigrationCursor(long Keys, byte[] Next, byte[] Suspended)
{
    public static ReadOnlySpan<byte> Row => [StorageKeys.Counters, (byte)'m'];

    public static MigrationCursor? Find(IStore store)
    {
        if (store.Get(Row) is not { } row)
        {
            return null;
        }

        var reader = new RecordReader(row);
        return new MigrationCursor(reader.ReadInt64(), reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadRest().ToArray());
    }

    public void Write(WriteBatch batch)
    {
        var row = new RecordWriter();
        row.WriteInt64(Keys);
        row.WriteLength(Next.Length);
        row.WriteBytes(Next);
        row.WriteBytes(Suspended);
        batch.Put(Row, row.Written);
    }
}
