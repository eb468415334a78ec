using System.Numerics;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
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

    /// <summary>A draw skips this many partitions at a time.</summary>
    private const int SkippedPartitions = 128;

    private readonly List<FoundKey> _found = [];

    /// <summary>The names of the packed keys that were found. They are copies, because a visitor may unpack keys.</summary>
    private readonly RecordWriter _names = new();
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
            foreach (FoundKey key in _found)
            {
                visit(NameOf(key), key.Type);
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

        // A batch has one key more than is wanted, for which the next partition would be read.
        int wanted = (int)Math.Clamp(keys - 1, 0, 2 * SliceKeys);

        // If the slice has no live key, the next one is taken, wrapping around once.
        for (int rounds = at == 0 ? 1 : 2; rounds > 0; (readsInline, wanted) = (true, Math.Min((2 * wanted) + 1, Limits.ScanBatchKeys)))
        {
            if (Gather(space, ref at, wanted, now, pages, readsInline) is { } needed)
            {
                return (null, needed);
            }

            if (_found.Count > 0)
            {
                int inSlice = _found.FindLastIndex(key => key.Hash < sliceEnd) + 1;
                return (NameOf(_found[(int)(choice * inSlice)]).ToArray(), null);
            }

            (at, rounds) = at < End ? (at, rounds) : (0, rounds - 1);
        }

        return (null, null);
    }

    private static long SlicesOf(long keys) => 1 + (keys / SliceKeys);

    private static long Sum(ReadOnlySpan<long> counts)
    {
        Vector<long> sums = default;
        foreach (Vector<long> some in MemoryMarshal.Cast<long, Vector<long>>(counts))
        {
            sums += some;
        }

        return Vector.Sum(sums);
    }

    private ReadOnlySpan<byte> NameOf(in FoundKey key) => StoredName.ForClients(key.Name is { } name ? name : _names.Written[key.Copied]);

    /// <summary>The start of a random slice. Partitions are weighted by their keys, which hash tags may distribute unevenly.</summary>
    private ulong DrawSlice(int space, Random random)
    {
        long rank = (long)(random.NextDouble() * (presence.Count(data, space).Keys + _uncounted.Values.Sum()));
        int first = 0;
        for (long skipped; first < Limits.Partitions && rank >= (skipped = CountSkipped(space, first)); first += SkippedPartitions)
        {
            rank -= skipped;
        }

        for (ushort partition = (ushort)first; partition < Limits.Partitions; partition++)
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
        foreach (KeyEntry entry in touched)
        {
            if (!entry.IsCounted && StoredName.SpaceOf(entry.Name) == space)
            {
                _uncounted[entry.Partition] = _uncounted.GetValueOrDefault(entry.Partition) + 1;
            }
        }
    }

    private long CountIn(int space, ushort partition) =>
        data.CountIn(space, partition) + (_uncounted.Count == 0 ? 0 : _uncounted.GetValueOrDefault(partition));

    /// <summary>The sum of <see cref="CountIn"/> over <see cref="SkippedPartitions"/>.</summary>
    private long CountSkipped(int space, int first)
    {
        long sumOf(long[]? counts) => counts is null ? 0 : Sum(counts.AsSpan(first, SkippedPartitions));
        long keys = sumOf(space == 0 ? data.Partitions.Keys : data.Databases.CountsOf(space)?.Keys);
        if (space == 0 && data.Databases.HasSeveral)
        {
            foreach (SpaceCounts other in data.Databases.Counts)
            {
                keys -= sumOf(other.Keys);
            }
        }

        foreach ((ushort partition, int count) in _uncounted)
        {
            keys += partition >= first && partition < first + SkippedPartitions ? count : 0;
        }

        return keys;
    }

    /// <summary>The start of the next partition that may have keys in any space.</summary>
    private ulong SkipEmpty(int after) => _uncounted.Count > 0 ? KeyHash.FirstOf(after + 1)
        : data.Partitions.Keys.AsSpan(after + 1).IndexOfAnyExcept(0) is >= 0 and int empty ? KeyHash.FirstOf(after + 1 + empty)
        : End;

    /// <summary>Finds the next batch of keys in hash order, and moves the cursor behind it. It looks for one key more than is
    /// wanted, so that the last batch is recognized.</summary>
    /// <returns>The page to wait for, if any.</returns>
    private KeyPageRequest? Gather(int space, ref ulong cursor, int wanted, Moment now, KeyPageCache pages, bool readsInline)
    {
        _found.Clear();
        _names.Clear();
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
        if (page is null)
        {
            return null;
        }

        foreach (StoredKey stored in page.Keys)
        {
            if (stored.Hash < cursor && !now.IsPast(stored.Deadline) && presence.IsHere(stored.Partition) &&
                !data.ShardOf(stored.Partition).Has(stored.Hash, stored.Name) && data.Types.TypeOfOrder(stored.TypeOrder) is { } type)
            {
                _found.Add(new FoundKey(stored.Hash, type, stored.Name));
            }
        }

        _found.Sort();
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
            if (CountIn(space, partition) == 0 || !presence.IsHere(partition))
            {
                from = Math.Min(end, SkipEmpty(after: partition));
                continue;
            }

            Shard shard = data.ShardOf(partition);
            _entries.Clear();
            _blocks.Clear();
            from = Math.Min(end, shard.Table.Collect(space, from, _entries, _blocks));
            int first = _found.Count;
            AddLive(shard, end, now, ref dead, ref bytes);
            CollectionsMarshal.AsSpan(_found)[first..].Sort();
        }

        _entries.Clear();
        return from;
    }

    /// <summary>Adds the collected keys before a hash that readers see. It counts the others, and the bytes of unpacked names.</summary>
    private void AddLive(Shard shard, ulong end, Moment now, ref long dead, ref long bytes)
    {
        foreach (KeyEntry entry in _entries)
        {
            bytes += entry.Name.Length;
            if (!entry.IsLive(now))
            {
                dead++;
            }
            else if (entry.Hash < end)
            {
                _found.Add(new FoundKey(entry.Hash, data.Types.TypeOf(entry)!, entry.Name));
            }
        }

        foreach ((ulong hash, uint place) in _blocks)
        {
            ReadOnlySpan<byte> block = shard.Blocks.At(place);
            if (now.IsPast(KeyBlock.DeadlineIn(block)))
            {
                dead++;
            }
            else if (hash < end)
            {
                int start = _names.Length;
                _names.WriteBytes(KeyBlock.NameIn(block));
                _found.Add(new FoundKey(hash, data.Types.TypeOfOrder(KeyBlock.TypeIn(block))!, Name: null, start.._names.Length));
            }
        }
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
    /// <param name="Copied">Where its name is in <see cref="_names"/> then.</param>
    private readonly record struct FoundKey(ulong Hash, KeyType Type, byte[]? Name, Range Copied = default) : IComparable<FoundKey>
    {
        public int CompareTo(FoundKey other) => Hash.CompareTo(other.Hash);
    }
}
