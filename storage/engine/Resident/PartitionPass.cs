using System.Collections.Concurrent;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// One pass over the keys of a partition. Those that only the store has, and that fit into a page, come with their rows, so nobody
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

    /// <summary>Each key that may have records, once.</summary>
    /// <param name="isWanted">Tells by its name whether a key is meant.</param>
    /// <exception cref="StorageException">The store failed; the pass is over, though it has not reached the end.</exception>
    public IEnumerable<PassedKey> Read(Func<byte[], bool> isWanted)
    {
        HashSet<byte[]> ahead = new(SuffixComparer.Instance);
        foreach (byte[] name in NamesAhead(name => isWanted(name) && ahead.Add(name)))
        {
            yield return new PassedKey(name);
        }

        RecordWriter rows = spare.TryDequeue(out RecordWriter? used) ? used : new RecordWriter(kept: 2 * PageBytes);
        for (byte[]? from = StorageKeys.RecordsOf(partition); from is not null && StoreVersion() is { } version;)
        {
            from = ReadPage(from, version, name => isWanted(name) && !ahead.Contains(name), rows);
            foreach (PassedKey key in _page)
            {
                yield return key;
            }
        }

        rows.Clear();
        spare.Enqueue(rows);
    }

    /// <summary>Offers the names of all keys that are awake or staged.</summary>
    /// <returns>Those that were taken and may have records.</returns>
    private List<byte[]> NamesAhead(Func<byte[], bool> take)
    {
        lock (_shard.Lock)
        {
            return
            [
                .. _shard.Table.OfPartition(partition).Where(entry => take(entry.Name) && !entry.IsBlank).Select(entry => entry.Name),
                .. _shard.Staged.NamesOf(partition).Where(take),
            ];
        }
    }

    /// <returns>Null while what the store has counts for nothing.</returns>
    private long? StoreVersion()
    {
        lock (_shard.Lock)
        {
            return data.Purge.IsPending ? null : _shard.StoreVersion;
        }
    }

    /// <returns>Where to go on, which is never among the rows of a key: they may be others by then. Null at the end.</returns>
    private byte[]? ReadPage(byte[] from, long version, Func<byte[], bool> isWanted, RecordWriter rows)
    {
        _page.Clear();
        rows.Clear();
        byte[]? last = null;
        bool isListed = false;
        int begun = 0;
        using IStoreScan scan = store.ScanOnce(from, StorageKeys.RecordsOf(partition + 1));
        for ((long bytes, int keys) = (0, 0); scan.MoveNext();)
        {
            ReadOnlySpan<byte> row = scan.Key;
            ReadOnlySpan<byte> name = StorageKeys.NameIn(row, out ReadOnlySpan<byte> suffix);
            bool isNext = last is null || !name.SequenceEqual(last);
            if (bytes >= PageBytes)
            {
                return isNext ? StorageKeys.BeforeKeyOf(row) : EndWithin(row, isListed, isFirst: keys == 1);
            }

            if (isNext)
            {
                (last, begun, keys) = (name.ToArray(), rows.Length, keys + 1);
                if (isListed = isWanted(last))
                {
                    _page.Add(new PassedKey(last) { StoreVersion = version });
                }
            }

            ReadOnlySpan<byte> value = scan.Value;
            bytes += row.Length + value.Length;
            if (isListed)
            {
                _page[^1] = Add(_page[^1], isNext ? FormOf(suffix) : FormOf(_page[^1].Form, suffix), suffix, value, rows, begun);
            }
        }

        return null;
    }

    /// <summary>The page is full among the rows of a key. It begins the next page, or else has too many.</summary>
    private byte[] EndWithin(ReadOnlySpan<byte> row, bool isListed, bool isFirst)
    {
        if (isListed && !isFirst)
        {
            _page.RemoveAt(_page.Count - 1);
            return StorageKeys.BeforeKeyOf(row);
        }

        if (isListed)
        {
            _page[^1] = new PassedKey(_page[^1].Name);
        }

        return StorageKeys.BehindKeyOf(row);
    }

    private PassedKey Add(in PassedKey key, PassedRows form, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> value, RecordWriter rows, int begun)
    {
        if (suffix is [byte tag, ..] && data.Types.IsDerived(tag))
        {
            return key with { Form = form };
        }

        rows.WriteLength(suffix.Length);
        rows.WriteBytes(suffix);
        rows.WriteLength(value.Length);
        rows.WriteBytes(value);
        return key with { Form = form, Rows = rows.WrittenMemory[begun..], Count = key.Count + 1 };
    }

    private PassedRows FormOf(ReadOnlySpan<byte> first) => first switch
    {
        [] => PassedRows.Bundle,
        [byte tag] when tag == data.Types.Single?.Kind.Tag => PassedRows.Value,
        _ => PassedRows.Records,
    };

    /// <remarks>Which elements count where rows lie beside a bundle is for <see cref="KeyReader"/> to say.</remarks>
    private static PassedRows FormOf(PassedRows before, ReadOnlySpan<byte> next) => before switch
    {
        PassedRows.Value or PassedRows.Records => PassedRows.Records,
        PassedRows.Bundle when next is [StorageKeys.RegisterTag] => PassedRows.Bundle,
        _ => PassedRows.None,
    };
}
