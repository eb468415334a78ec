using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Fills a batch with the next converted rows. It depends only on the store and the cursor, so a batch after a crash is
/// made like any other.</summary>
internal sealed class BatchConverter(KeyspaceData data, IStore store, long hashSeed, WriteBatch batch, ValuePager pager, long batchBytes)
{
    /// <summary>About what converting a row allocates besides copies of its value.</summary>
    private const int RowGarbageBytes = 512;

    private readonly KeyConverter _key = new(data, batch, pager);
    private readonly SortedDictionary<int, Slice> _slices = [];
    private readonly RecordWriter _row = new();

    public long RowsRead { get; private set; }

    public long DamagedRows => _key.DamagedRows;

    private long Bytes => batch.ByteCount + pager.Bytes;

    /// <returns>The cursor behind the batch.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public MigrationCursor Fill(MigrationCursor cursor) =>
        cursor.Next[0] == LegacyLayout.Records ? ConvertRecords(cursor) : cursor with { Next = ConvertMarks(cursor.Next) };

    private MigrationCursor ConvertRecords(MigrationCursor cursor)
    {
        using IStoreScan scan = store.ScanOnce(cursor.Next, [LegacyLayout.Records + 1]);
        (long keys, byte[] suspended, bool hasRow) = (cursor.Keys, cursor.Suspended, scan.MoveNext());

        // Batches that end with a partition do not overlap, so the store need not merge them.
        while (hasRow && Bytes < batchBytes / 2)
        {
            ushort partition = LegacyLayout.PartitionIn(scan.Key);
            bool hasMarks = HasMarks(partition);
            while (hasRow && Bytes < batchBytes && LegacyLayout.PartitionIn(scan.Key) == partition)
            {
                hasRow = AddKey(scan, ref suspended);
                if (suspended.Length == 0)
                {
                    _key.Finish(SliceOf(StoredName.SpaceOf(_key.Name), partition), hasMarks, FindKeyRow);
                    keys++;
                }
            }

            WriteSlices(partition);
        }

        return new MigrationCursor(keys, hasRow ? scan.Key.ToArray() : [LegacyLayout.Tombstones], suspended);
    }

    /// <summary>Adds the rows of the key at which a scan stands, or suspends the key when the batch is full.</summary>
    /// <returns>Whether the scan has another row.</returns>
    private bool AddKey(IStoreScan scan, ref byte[] suspended)
    {
        _key.Begin(LegacyLayout.PartitionIn(scan.Key), LegacyLayout.NameIn(scan.Key, out _));
        if (suspended.Length > 0)
        {
            _key.Resume(suspended);
            suspended = [];
        }

        while (LegacyLayout.NameIn(scan.Key, out ReadOnlySpan<byte> suffix).SequenceEqual(_key.Name))
        {
            if (Bytes >= batchBytes && _key.CanSuspend)
            {
                suspended = _key.Suspend();
                break;
            }

            _key.Add(suffix, scan.Value);
            RowsRead++;
            data.Room.Pace(RowGarbageBytes + (2L * scan.Value.Length));
            if (!scan.MoveNext())
            {
                return false;
            }
        }

        return true;
    }

    private byte[] ConvertMarks(byte[] from)
    {
        using IStoreScan scan = store.ScanOnce(from, [LegacyLayout.Tombstones + 1]);
        for (; scan.MoveNext(); RowsRead++)
        {
            if (Bytes >= batchBytes)
            {
                return scan.Key.ToArray();
            }

            batch.Put(LegacyLayout.ConvertMark(scan.Key), default);
        }

        return [LegacyLayout.End];
    }

    private bool HasMarks(ushort partition)
    {
        using IStoreScan scan = store.Scan(
            LegacyLayout.StartOf(LegacyLayout.Tombstones, partition), LegacyLayout.StartOf(LegacyLayout.Tombstones, partition + 1));
        return scan.MoveNext();
    }

    private LegacyKeyRow? FindKeyRow(byte[] name) =>
        store.Get(LegacyLayout.KeyRowOf(name, hashSeed)) is { } row ? LegacyLayout.ReadKeyRow(row) : null;

    private Slice SliceOf(int space, ushort partition) => _slices.TryGetValue(space, out Slice? slice)
        ? slice
        : _slices[space] = store.Get(StorageKeys.Slice(space, partition)) is { } row ? Slice.Read(row) : new Slice();

    private void WriteSlices(ushort partition)
    {
        foreach ((int space, Slice slice) in _slices)
        {
            slice.Write(_row);
            batch.Put(StorageKeys.Slice(space, partition), _row.Written);
        }

        _slices.Clear();
    }
}
