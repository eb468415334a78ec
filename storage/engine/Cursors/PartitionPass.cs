using System.Collections.Concurrent;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// One pass over the keys of a partition. Those that only the store has come with their head rows, so nobody
/// has to look them up one by one, and memory stays as it is.
/// </summary>
/// <remarks>Memory is asked first for the keys that the store may not have as they are. Of all others the store has from then
/// on what they were at that moment, or what came later.</remarks>
/// <param name="data">What is in memory.</param>
/// <param name="store">The store.</param>
/// <param name="partition">The partition.</param>
/// <param name="spare">Room for pages that earlier passes have left: it is of the size that is collected last.</param>
internal sealed class PartitionPass(KeyspaceData data, IStore store, ushort partition, ConcurrentQueue<RecordWriter> spare)
{
    /// <summary>So much is read from the store at once. No scan stays open while the caller takes its time.</summary>
    private const int PageBytes = 256 * 1024;

    private readonly Shard _shard = data.ShardOf(partition);
    private readonly List<PassedKey> _page = [];

    /// <summary>Whether it includes the keys of which memory only knows that they have no records.</summary>
    public bool WithBlank { get; init; }

    /// <summary>Each key that may have records, once. Retired collections are no part of the partition.</summary>
    /// <param name="isWanted">Tells by its name whether a key is meant.</param>
    /// <param name="spaces">The only spaces that have such keys, if known.</param>
    /// <exception cref="StorageException">The store failed; the pass is over, though it has not reached the end.</exception>
    public IEnumerable<PassedKey> Read(Func<byte[], bool> isWanted, int[]? spaces = null)
    {
        HashSet<byte[]> ahead = new(SuffixComparer.Instance);
        foreach (byte[] name in NamesAhead(name => IsWanted(name) && ahead.Add(name)))
        {
            yield return new PassedKey(name);
        }

        RecordWriter rows = spare.TryDequeue(out RecordWriter? used) ? used : new RecordWriter(kept: 2 * PageBytes);
        foreach (int space in spaces ?? data.Databases.SpacesIn(partition))
        {
            byte[] to = StorageKeys.Head(space, KeyHash.FirstOf(partition + 1));
            for (byte[]? from = StorageKeys.Head(space, KeyHash.FirstOf(partition)); from is not null && StoreVersion(space) is { } version;)
            {
                // Rows that a flush has yet to filter are withheld.
                bool isUnswept = data.Unswept.Contains(space, partition);
                from = ReadPage(from, to, version, name => IsWanted(name) && !ahead.Contains(name), rows);
                foreach (PassedKey key in _page)
                {
                    yield return isUnswept ? new PassedKey(key.Name) : key;
                }
            }
        }

        rows.Clear();
        spare.Enqueue(rows);

        bool IsWanted(byte[] name) => HiddenName.RoleOf(name) != KeyRole.Retired && isWanted(name);
    }

    /// <summary>Offers the names of all keys that are entries or unsaved blocks.</summary>
    /// <returns>Those that were taken and may have records.</returns>
    private List<byte[]> NamesAhead(Func<byte[], bool> take)
    {
        lock (_shard.Lock)
        {
            return
            [
                .. _shard.Table.OfPartition(partition).Where(entry => take(entry.Name) && (WithBlank || !entry.IsBlank)).Select(entry => entry.Name),
                .. _shard.Table.UnsavedBlocksOf(partition).Where(take),
            ];
        }
    }

    /// <returns>Null while what the store has counts for nothing.</returns>
    private long? StoreVersion(int space)
    {
        lock (_shard.Lock)
        {
            return data.Purge.Hides(space, partition) ? null : _shard.StoreVersion;
        }
    }

    /// <returns>Where to go on; null at the end.</returns>
    private byte[]? ReadPage(byte[] from, byte[] to, long version, Func<byte[], bool> isWanted, RecordWriter rows)
    {
        _page.Clear();
        rows.Clear();
        using IStoreScan scan = store.ScanOnce(from, to);
        for (long bytes = 0; scan.MoveNext(); bytes += scan.Key.Length + scan.Value.Length)
        {
            if (bytes >= PageBytes)
            {
                return scan.Key.ToArray();
            }

            byte[] name = StorageKeys.NameIn(scan.Key).ToArray();
            if (isWanted(name))
            {
                int begun = rows.Length;
                rows.WriteBytes(scan.Value);
                _page.Add(new PassedKey(name) { Head = rows.WrittenMemory[begun..], StoreVersion = version });
            }
        }

        return null;
    }
}
