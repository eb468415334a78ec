using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Reads one generation of a slice: the unsaved rows over those of the store.</summary>
/// <remarks>The unsaved rows are taken before the store is read, so a checkpoint in between loses none. The generation is checked
/// afterwards, so rows of a rebuild never pass for a complete result.</remarks>
internal class PartitionView(ModuleReads reads, DerivedKeys keys, SliceFeed slice, int generation, CancellationToken cancellation) : IPartitionView
{
    private const int FirstPageRows = 32;

    public int Space => slice.Space;

    public ushort Partition => slice.Partition;

    protected virtual DerivedRows Rows => CheckedRows();

    public byte[]? Find(ReadOnlySpan<byte> key)
    {
        DerivedRows rows = Rows;
        byte[]? value = rows.Find(key.ToArray()) is { } unsaved ? unsaved.Value
            : rows.Stored == StoredRows.Current ? reads.Get([.. keys.RowPrefix(Space, Partition), .. key])
            : null;
        CheckedRows();
        return value;
    }

    public IEnumerable<(byte[] Key, byte[] Value)> Scan(byte[] start, byte[] limit)
    {
        byte[] prefix = keys.RowPrefix(Space, Partition);
        byte[] storeLimit = limit.Length == 0 ? keys.RowPrefix(Space, Partition + 1) : [.. prefix, .. limit];
        for (byte[]? from = start; from is not null && DerivedRow.IsBefore(from, limit);)
        {
            DerivedRows rows = Rows;
            List<DerivedRow> stored = [];
            bool isLast = rows.Stored != StoredRows.Current || reads.ReadPage([.. prefix, .. from], storeLimit, prefix.Length, from == start ? FirstPageRows : int.MaxValue, stored);
            CheckedRows();
            byte[] end = isLast ? limit : [.. stored[^1].Key, 0];
            foreach (DerivedRow row in DerivedRow.Merge(rows.From(from).TakeWhile(row => DerivedRow.IsBefore(row.Key, end)), stored))
            {
                if (row.Value is not null)
                {
                    yield return (row.Key, row.Value);
                }
            }

            from = isLast ? null : end;
        }
    }

    public async ValueTask<T> ReadKeyAsync<T>(byte[] name, KeyFunction<T> read)
    {
        if (KeyAddress.PartitionOf(name) != Partition)
        {
            throw new ArgumentException("the key belongs to another partition", nameof(name));
        }

        CheckedRows();
        return await reads.ReadKeyAsync(Space, name, read, cancellation).ConfigureAwait(false);
    }

    protected DerivedRows CheckedRows()
    {
        cancellation.ThrowIfCancellationRequested();
        return slice.RowsOf(generation) ?? throw QueryErrors.WasReset;
    }
}
