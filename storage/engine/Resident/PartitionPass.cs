using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// One pass over the keys of a partition. Small ones that only the store has come with their rows, so nobody has to look
/// them up one by one, and memory stays as it is.
/// </summary>
/// <remarks>Memory is asked first for the keys that the store may not have as they are. Of all others the store has from then
/// on what they were at that moment, or what came later.</remarks>
internal sealed class PartitionPass(KeyspaceData data, IStore store, ushort partition)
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

        for (byte[]? from = StorageKeys.RecordsOf(partition); from is not null && StoreVersion() is { } version;)
        {
            from = ReadPage(from, version, name => isWanted(name) && !ahead.Contains(name));
            foreach (PassedKey key in _page)
            {
                yield return key;
            }
        }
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
    private byte[]? ReadPage(byte[] from, long version, Func<byte[], bool> isWanted)
    {
        _page.Clear();
        byte[]? last = null;
        bool isListed = false;
        using IStoreScan scan = store.ScanOnce(from, StorageKeys.RecordsOf(partition + 1));
        for (long bytes = 0; scan.MoveNext();)
        {
            ReadOnlySpan<byte> row = scan.Key;
            ReadOnlySpan<byte> value = scan.Value;
            ReadOnlySpan<byte> name = StorageKeys.NameIn(row, out ReadOnlySpan<byte> suffix);
            bool isNext = last is null || !name.SequenceEqual(last);
            if (!isNext && isListed)
            {
                bool isRegister = _page[^1].Bundle is not null && suffix is [StorageKeys.RegisterTag] && bytes < PageBytes;
                _page[^1] = isRegister ? _page[^1] with { Register = value.ToArray() } : new PassedKey(last!);
            }

            if (bytes >= PageBytes)
            {
                return isNext ? StorageKeys.BeforeKeyOf(row) : StorageKeys.BehindKeyOf(row);
            }

            if (isNext && (isListed = isWanted(last = name.ToArray())))
            {
                _page.Add(new PassedKey(last)
                {
                    StoreVersion = version,
                    Value = suffix is [byte tag] && tag == data.Types.Single?.Kind.Tag ? value.ToArray() : null,
                    Bundle = suffix.IsEmpty ? value.ToArray() : null,
                });
            }

            bytes += row.Length + value.Length;
        }

        return null;
    }
}

/// <summary>A key of a <see cref="PartitionPass"/>. It comes with all its rows or with none.</summary>
/// <param name="Name">Its name.</param>
internal readonly record struct PassedKey(byte[] Name)
{
    /// <summary>The record of a key that is a value and nothing else.</summary>
    public byte[]? Value { get; init; }

    /// <summary>The <see cref="ElementBundle"/> of a small collection.</summary>
    public byte[]? Bundle { get; init; }

    /// <summary>The register beside that, if there is one.</summary>
    public byte[]? Register { get; init; }

    /// <summary>See <see cref="Shard.StoreVersion"/>; of a time before the rows were read.</summary>
    public long StoreVersion { get; init; }

    public bool HasRows => Value is not null || Bundle is not null;
}
