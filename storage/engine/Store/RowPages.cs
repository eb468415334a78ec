using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Reads a range of the store in pages, so that a slow consumer keeps no scan open.</summary>
internal static class RowPages
{
    /// <exception cref="StorageException">The store failed.</exception>
    public static IEnumerable<KeyValuePair<byte[], byte[]>> Read(IStore store, byte[] from, byte[] to)
    {
        List<KeyValuePair<byte[], byte[]>> rows = [];
        for (byte[]? next = from; next is not null; rows.Clear())
        {
            next = ReadPage(store, next, to, rows);
            foreach (KeyValuePair<byte[], byte[]> row in rows)
            {
                yield return row;
            }
        }
    }

    /// <returns>Where the next page starts; null after the last.</returns>
    private static byte[]? ReadPage(IStore store, byte[] from, byte[] to, List<KeyValuePair<byte[], byte[]>> rows)
    {
        using IStoreScan scan = store.Scan(from, to);
        for (long bytes = 0; scan.MoveNext(); bytes += scan.Key.Length + scan.Value.Length)
        {
            if (bytes >= Limits.ValuePartBytes)
            {
                return scan.Key.ToArray();
            }

            rows.Add(KeyValuePair.Create(scan.Key.ToArray(), scan.Value.ToArray()));
        }

        return null;
    }
}
