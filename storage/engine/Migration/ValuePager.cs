using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Converts a value that an older version stored in one row to page rows, without copying it whole.</summary>
/// <remarks>The pages go to the store ahead of the batch that has their head row and their object IDs. After a crash the same values get
/// the same IDs again, so no page is left behind.</remarks>
/// <param name="data">The empty keyspace.</param>
/// <param name="batchBytes">The size of a batch of pages.</param>
/// <param name="load">Writes such a batch to the store, and clears it.</param>
internal sealed class ValuePager(KeyspaceData data, long batchBytes, Action<WriteBatch> load)
{
    private readonly WriteBatch _pages = new();
    private readonly RecordWriter _row = new();

    /// <summary>The size of the pages since the last <see cref="Flush"/>.</summary>
    public long Bytes { get; private set; }

    /// <returns>The cell without its long payloads, and <see cref="HeadRow.PagedValues"/>. Null if it has none, or is damaged.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public (byte[] Cell, byte[] Paged)? Page(ulong hash, ReadOnlySpan<byte> name, ReadOnlySpan<byte> cell)
    {
        List<(Dot Dot, EncodedPayload Payload)> payloads = [];
        if (cell.Length <= KeyRows.InlineValueBytesMax || ReadStubs(cell, payloads) is not { } stubs || payloads.Count == 0)
        {
            return null;
        }

        (int space, RecordWriter paged) = (StoredName.SpaceOf(name), new RecordWriter());
        foreach ((Dot dot, EncodedPayload payload) in payloads)
        {
            ulong id = data.Objects.Next(KeyHash.PartitionOf(hash));
            ulong? digest = payload.WritePages(cell, _row, index => Add(StorageKeys.ValuePage(space, hash, id, index)));
            new StoredValue(dot, hash, id, payload.Length, digest).Write(paged, hash);
        }

        _row.Clear();
        stubs.Write(_row);
        return (_row.ToArray(), paged.ToArray());
    }

    /// <summary>Writes the remaining pages. It must precede the batch with their head rows.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Flush()
    {
        if (_pages.ByteCount > 0)
        {
            load(_pages);
        }

        Bytes = 0;
    }

    private Cell? ReadStubs(ReadOnlySpan<byte> cell, List<(Dot, EncodedPayload)> payloads)
    {
        try
        {
            return CellCodec.ReadWithout(cell, (dot, payload) =>
            {
                bool isPaged = payload.Length > KeyRows.InlineValueBytesMax && data.ValuePages.CanPage(dot);
                if (isPaged)
                {
                    payloads.Add((dot.Dot, payload));
                }

                return isPaged;
            });
        }
        catch (RecordFormatException)
        {
            return null;
        }
    }

    private void Add(byte[] key)
    {
        _pages.Put(key, _row.Written);
        Bytes += key.Length + _row.Length;
        if (_pages.ByteCount >= batchBytes)
        {
            load(_pages);
        }
    }
}
