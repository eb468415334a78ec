using System.Buffers.Binary;
using System.Collections.Immutable;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Tests.Runs;

/// <summary>Seeded batches of rows like the keyspace's, and what a store must hold after each.</summary>
internal sealed class RowModel(Random random, int keys)
{
    private readonly Dictionary<ulong, ImmutableSortedDictionary<byte[], byte[]>> _states = new()
    {
        [0] = ImmutableSortedDictionary.Create<byte[], byte[]>(ByteOrder.Instance),
    };

    /// <summary>A key of the tables with runs, in one of two spaces. A fifth are in a few groups, and half of those have a long common start.</summary>
    public static byte[] KeyOf(int number)
    {
        bool isGrouped = number % 5 == 0;
        byte[] key =
        [
            (byte)(SimulatedDisk.Table + (isGrouped ? 1 : 0)), 0, (byte)(number % 7 == 0 ? 1 : 0), .. new byte[8],
            .. Enumerable.Repeat(byte.MaxValue, number % 10 == 0 ? 70 : 5), (byte)number, (byte)(number >> 8),
        ];
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(3), (ulong)(isGrouped ? number % 35 : number) * 0x9E3779B97F4A7C15);
        return key;
    }

    /// <summary>The next batch for a store, with some deletes and rows of other tables.</summary>
    public WriteBatch NextBatch(ulong watermark, int rowsMax)
    {
        var rows = _states[watermark].ToBuilder();
        WriteBatch[] parts = [.. Enumerable.Range(0, random.Next(4) == 0 ? 2 : 1).Select(static _ => new WriteBatch())];
        foreach (WriteBatch part in parts)
        {
            for (int left = random.Next(rowsMax); left >= 0; left--)
            {
                Add(part, rows);
            }
        }

        parts[^1].Watermark = watermark + 1;
        _states[watermark + 1] = rows.ToImmutable();
        return WriteBatch.Join(parts);
    }

    /// <summary>Compares all rows, a scan between bounds and some lookups with the state at the store's watermark.</summary>
    public void AssertHolds(IStore store, Random choices)
    {
        ImmutableSortedDictionary<byte[], byte[]> rows = _states[store.Watermark];
        AssertScan(rows, store.Scan([], []));
        (byte[] from, byte[] to, bool reverse) = (KeyOf(choices.Next(keys)), KeyOf(choices.Next(keys)), choices.Next(2) == 0);
        AssertScan(Between(rows, from, to, reverse), store.Scan(from, to, reverse));
        byte[] group = KeyOf(5 * choices.Next(keys))[..SimulatedDisk.GroupBytes];
        (from, to) = (group, [.. group, .. Enumerable.Repeat(byte.MaxValue, 80)]);
        AssertScan(Between(rows, from, to, reverse), store.TryScanAtOnce(from, to, reverse)!);
        byte[][] wanted = [.. Enumerable.Range(0, 20).Select(_ => KeyOf(choices.Next(keys)))];
        foreach ((byte[] key, byte[]? value) in wanted.Zip(store.MultiGet(wanted)))
        {
            Assert.IsTrue(rows.TryGetValue(key, out byte[]? expected) ? value?.SequenceEqual(expected) : value is null, Convert.ToHexString(key));
        }
    }

    private static IEnumerable<KeyValuePair<byte[], byte[]>> Between(ImmutableSortedDictionary<byte[], byte[]> rows, byte[] from, byte[] to, bool reverse)
    {
        var inside = rows.Where(row => ByteOrder.Instance.Compare(row.Key, from) >= 0 && ByteOrder.Instance.Compare(row.Key, to) < 0);
        return reverse ? inside.Reverse() : inside;
    }

    private static void AssertScan(IEnumerable<KeyValuePair<byte[], byte[]>> rows, IStoreScan scan)
    {
        using (scan)
        {
            foreach ((byte[] key, byte[] value) in rows)
            {
                if (scan.MoveNext() ? !scan.Key.SequenceEqual(key) || !scan.Value.SequenceEqual(value) : !scan.HasStalled)
                {
                    Assert.Fail($"the scan lacks {Convert.ToHexString(key)} with its value");
                }
            }

            Assert.IsFalse(scan.MoveNext(), "the scan has more rows");
        }
    }

    private void Add(WriteBatch batch, ImmutableSortedDictionary<byte[], byte[]>.Builder rows)
    {
        byte[] key = random.Next(20) > 0 ? KeyOf(random.Next(keys)) : [(byte)(SimulatedDisk.Table + (random.Next(2) == 0 ? 2 : -1)), (byte)random.Next(9)];
        int choice = random.Next(2000);
        if (choice < 1700)
        {
            byte[] value = rows[key] = new byte[random.Next(300) switch { 0 => 17_000, 1 or 2 => 6000, _ => random.Next(200) }];
            random.NextBytes(value.AsSpan(0, value.Length / 2));
            batch.Put(key, value);
        }
        else if (choice < 1996)
        {
            rows.Remove(key);
            batch.Delete(key);
        }
        else
        {
            byte[] to = choice == 1999 || key.Length < 4 ? [(byte)(key[0] + 2)] : [.. key[..3], (byte)Math.Min(0xFF, key[3] + random.Next(64)), 0xFF];
            rows.RemoveRange([.. rows.Keys.Where(row => ByteOrder.Instance.Compare(row, key) >= 0 && ByteOrder.Instance.Compare(row, to) < 0)]);
            batch.DeleteRange(key, to);
        }
    }
}
