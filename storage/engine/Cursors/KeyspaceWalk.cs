using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Visits the keys of a space in hash order: resident keys from the tables, the rest from pages of the store's head
/// rows. A cursor is the next hash to look at, so a key that stays keeps its place whatever happens to others. Partitions
/// that are empty or not held are skipped. All locks are held by the caller.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="presence">Which partitions are held.</param>
/// <param name="reader">Reads the store.</param>
/// <param name="touched">The keys that the running call has changed; new ones are not counted yet.</param>
internal sealed class KeyspaceWalk(KeyspaceData data, Presence presence, KeyReader reader, List<KeyEntry> touched)
{
    private const ulong End = KeyHash.Last + 1;

    /// <summary>A page has this many rows more than are wanted, since some may be of expired or deleted keys.</summary>
    private const int SpareRows = 32;

    /// <summary>A random key is chosen from a slice of a partition with about this many keys.</summary>
    private const int SliceKeys = 32;

    private readonly List<FoundKey> _found = [];
    private readonly List<KeyEntry> _entries = [];
    private readonly List<(ulong Hash, uint Block)> _blocks = [];
    private readonly Dictionary<ushort, int> _uncounted = [];

    /// <summary>The bytes of names that a batch takes from the store, and again from unpacked keys.</summary>
    private long BatchBytes => Math.Min(Limits.ScanBatchBytes, data.Memory.WorkingBytes);

    /// <summary>Visits about <paramref name="count"/> keys, or names the page to wait for. A large count is served in
    /// batches, so memory does not grow with the keys passed: only the first page is waited for, and the others are read on
    /// this thread and not kept.</summary>
    public (ulong Next, KeyPageRequest? Needed) Visit(
        int space, ulong cursor, long count, Moment now, KeyPageCache pages, bool readsInline, KeyVisitor visit)
    {
        FindUncounted(space);
        bool isLarge = count > Limits.ScanBatchKeys;
        do
        {
            if (Gather(space, ref cursor, (int)Math.Clamp(count, 1, Limits.ScanBatchKeys), now, pages, readsInline) is { } needed)
            {
                return (0, needed);
            }

            cursor = Truncate((int)Math.Clamp(count, 1, int.MaxValue)) ?? cursor;
            count -= _found.Count;
            readsInline = true;

            // Whoever is shown a key may wake others.
            foreach ((byte[] name, KeyType type) in _found.ConvertAll(static key => (key.ReadName(), key.Type)))
            {
                visit(StoredName.ForClients(name), type);
            }
        }
        while (isLarge && count > 0 && cursor < End);
        return (cursor < End ? cursor : 0, null);
    }

    /// <summary>Draws a key. The only draw of a call goes on where it has missed a page; of several, each has to come to
    /// the same point in every run.</summary>
    public (byte[]? Name, KeyPageRequest? Needed) Draw(
        int space, Moment now, Random random, KeyPageCache pages, bool readsInline, bool isOnly)
    {
        FindUncounted(space);
        ulong at = isOnly && pages.Count > 0 ? pages.Latest : DrawSlice(space, random);
        double choice = random.NextDouble();
        long keys = CountIn(space, KeyHash.PartitionOf(at));
        ulong sliceEnd = at + (KeyHash.FirstOf(1) / (ulong)SlicesOf(keys));
        int wanted = (int)Math.Min(keys, 2 * SliceKeys);

        // If the slice has no live key, the next one is taken, wrapping around once.
        for (int rounds = at == 0 ? 1 : 2; rounds > 0; (readsInline, wanted) = (true, Math.Min((2 * wanted) + 1, Limits.ScanBatchKeys)))
        {
            if (Gather(space, ref at, wanted, now, pages, readsInline) is { } needed)
            {
                return (null, needed);
            }

            if (_found.Count > 0)
            {
                FoundKey drawn = _found[(int)(choice * _found.Count(key => key.Hash < sliceEnd))];
                return (StoredName.ForClients(drawn.ReadName()).ToArray(), null);
            }

            (at, rounds) = at < End ? (at, rounds) : (0, rounds - 1);
        }

        return (null, null);
    }

    private static long SlicesOf(long keys) => 1 + (keys / SliceKeys);

    /// <summary>The start of a random slice. Partitions are weighted by their keys, which hash tags may distribute unevenly.</summary>
    private ulong DrawSlice(int space, Random random)
    {
        long rank = (long)(random.NextDouble() * (presence.Count(data, space).Keys + _uncounted.Values.Sum()));
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            long keys = CountIn(space, partition);
            if (rank < keys)
            {
                long slices = SlicesOf(keys);
                return KeyHash.FirstOf(partition) + (KeyHash.FirstOf(1) / (ulong)slices * (ulong)(rank % slices));
            }

            rank -= keys;
        }

        return 0;
    }

    private void FindUncounted(int space)
    {
        _uncounted.Clear();
        foreach (KeyEntry entry in touched.Where(entry => !entry.IsCounted && StoredName.SpaceOf(entry.Name) == space))
        {
            _uncounted[entry.Partition] = _uncounted.GetValueOrDefault(entry.Partition) + 1;
        }
    }

    private long CountIn(int space, ushort partition) =>
        data.CountIn(space, partition) + (_uncounted.Count == 0 ? 0 : _uncounted.GetValueOrDefault(partition));

    /// <summary>Finds the next batch of keys in hash order, and moves the cursor behind it. It looks for one key more than is
    /// wanted, so that the last batch is recognized.</summary>
    /// <returns>The page to wait for, if any.</returns>
    private KeyPageRequest? Gather(int space, ref ulong cursor, int wanted, Moment now, KeyPageCache pages, bool readsInline)
    {
        _found.Clear();
        KeyPage? page = null;
        if (data.HasColdKeys && cursor < End)
        {
            KeyPageRequest request = RequestPage(space, cursor, wanted + SpareRows);
            page = pages.Find(request, data.StoreVersion) ?? (readsInline ? reader.ReadPage(request) : null);
            if (page is null)
            {
                return request;
            }
        }

        cursor = GatherResident(space, cursor, page?.To ?? End, wanted, now);
        foreach (StoredKey stored in page?.Keys ?? [])
        {
            if (stored.Hash < cursor && !now.IsPast(stored.Deadline) && presence.IsHere(stored.Partition) &&
                !data.ShardOf(stored.Partition).Has(stored.Hash, stored.Name) && data.Types.TypeOfOrder(stored.TypeOrder) is { } type)
            {
                _found.Add(new FoundKey(stored.Hash, type, stored.Name));
            }
        }

        _found.Sort(static (left, right) => left.Hash.CompareTo(right.Hash));
        return null;
    }

    /// <summary>Covers as many partitions as it takes to fill the page. A key that is added to an empty one stays resident until the
    /// store's version changes.</summary>
    private KeyPageRequest RequestPage(int space, ulong from, int rows)
    {
        List<(ulong From, ulong To)> occupied = [];
        int partition = KeyHash.PartitionOf(from);

        // The first partition's keys may all lie before the cursor.
        for (long keys = -CountIn(space, (ushort)partition); partition < Limits.Partitions && keys <= rows; partition++)
        {
            if (CountIn(space, (ushort)partition) is > 0 and long count)
            {
                keys += count;
                (ulong low, ulong high) = (KeyHash.FirstOf(partition), KeyHash.FirstOf(partition + 1));
                if (occupied is [.., var last] && last.To == low)
                {
                    occupied[^1] = (last.From, high);
                }
                else
                {
                    occupied.Add((low, high));
                }
            }
        }

        return new KeyPageRequest(space, from, rows, KeyHash.FirstOf(partition) - 1, BatchBytes) { Occupied = occupied, StoreVersion = data.StoreVersion };
    }

    /// <returns>The hash before which all resident keys were seen.</returns>
    private ulong GatherResident(int space, ulong from, ulong end, int wanted, Moment now)
    {
        for (long dead = 0, bytes = 0; from < end && _found.Count <= wanted && dead < Limits.ScanBatchKeys && bytes < BatchBytes;)
        {
            ushort partition = KeyHash.PartitionOf(from);
            ulong to = Math.Min(end, KeyHash.FirstOf(partition + 1));
            if (CountIn(space, partition) > 0 && presence.IsHere(partition))
            {
                Shard shard = data.ShardOf(partition);
                to = Collect(shard, space, from, to);
                dead += AddLive(shard, now);
                bytes += _entries.Sum(static entry => (long)entry.Name.Length);
            }

            from = to;
        }

        _entries.Clear();
        return from;
    }

    /// <summary>Collects the next few resident keys of a partition.</summary>
    /// <returns>The hash before which they are complete.</returns>
    private ulong Collect(Shard shard, int space, ulong from, ulong to)
    {
        _entries.Clear();
        _blocks.Clear();
        to = Math.Min(to, shard.Table.Collect(space, from, _entries, _blocks));
        _entries.RemoveAll(entry => entry.Hash >= to);
        _blocks.RemoveAll(key => key.Hash >= to);
        return to;
    }

    /// <summary>Adds the collected keys that readers see.</summary>
    /// <returns>How many others there were.</returns>
    private int AddLive(Shard shard, Moment now)
    {
        int all = _found.Count + _entries.Count + _blocks.Count;
        foreach (KeyEntry entry in _entries)
        {
            if (entry.IsLive(now))
            {
                _found.Add(new FoundKey(entry.Hash, data.Types.TypeOf(entry)!, entry.Name));
            }
        }

        foreach ((ulong hash, uint block) in _blocks)
        {
            ReadOnlySpan<byte> bytes = shard.Blocks.At(block);
            if (!now.IsPast(KeyBlock.DeadlineIn(bytes)))
            {
                _found.Add(new FoundKey(hash, data.Types.TypeOfOrder(KeyBlock.TypeIn(bytes))!, Name: null, shard.Blocks, block));
            }
        }

        return all - _found.Count;
    }

    /// <summary>Cuts the batch to a length. Keys of one hash stay together, since the cursor cannot point between them.</summary>
    /// <returns>The hash of the first key that was cut off; null for none.</returns>
    private ulong? Truncate(int length)
    {
        while (length < _found.Count && _found[length].Hash == _found[length - 1].Hash)
        {
            length++;
        }

        if (length >= _found.Count)
        {
            return null;
        }

        ulong next = _found[length].Hash;
        _found.RemoveRange(length, _found.Count - length);
        return next;
    }

    /// <summary>A key that a walk has come to.</summary>
    /// <param name="Hash">Its place in the order.</param>
    /// <param name="Type">What it shows.</param>
    /// <param name="Name">Its name, unless it is packed.</param>
    /// <param name="Blocks">Where it is then.</param>
    /// <param name="Block">And which.</param>
    private readonly record struct FoundKey(
        ulong Hash, KeyType Type, byte[]? Name, KeyBlocks? Blocks = null, uint Block = 0)
    {
        public byte[] ReadName() => Name ?? KeyBlock.NameIn(Blocks!.At(Block)).ToArray();
    }
}
