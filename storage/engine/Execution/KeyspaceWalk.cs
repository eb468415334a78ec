using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>
/// Visits the whole key space in hash order: resident keys from the tables, the rest from pages of the store's key
/// rows. A cursor is the next hash to look at, so a key that stays keeps its place whatever happens to others. Copies
/// of keys whose partitions are not held are passed over, and so are keys of other databases, of which there are few
/// where a numbered one lies. All locks are held by the caller.
/// </summary>
internal sealed class KeyspaceWalk(KeyspaceData data, Presence presence, KeyReader reader)
{
    private const int PageRows = 1000;
    private const int Draws = 200;

    /// <summary>Keys of other databases that one step may pass.</summary>
    private const int LookedAtMax = 10_000;

    /// <summary>Draws from one table; nearly all hit something long before.</summary>
    private const int DrawsOfTable = 64;

    private readonly List<FoundKey> _found = [];
    private readonly List<KeyEntry> _awake = [];
    private readonly List<(ulong Hash, uint Block)> _resting = [];

    /// <summary>Visits about <paramref name="count"/> keys, or names the page to wait for. A large count is served in
    /// batches, so memory does not grow with the keys passed: only the first page is waited for, and the others are read on
    /// this thread and not kept.</summary>
    public (ulong Next, KeyPageRequest? Needed) Visit(
        int space, ulong cursor, long count, Moment now, KeyPageCache? pages, bool readsInline, KeyVisitor visit)
    {
        (ulong first, ulong last) = Databases.RangeOf(space);
        cursor = Math.Max(cursor, first);
        if (cursor > last)
        {
            return (0, null);
        }

        bool isLarge = count > Limits.ScanBatchKeys;
        int batch = (int)Math.Clamp(count, 1, Limits.ScanBatchKeys);
        int looked = data.Databases.HasSeveral ? Math.Max(batch, CountToLookAt(space, cursor, batch)) : batch;
        int perShard = isLarge ? looked / data.Shards.Length : looked;
        bool needsStore = pages is not null && data.HasColdKeys;
        KeyPage? page = needsStore ? pages!.Find(cursor, data.StoreVersion) : null;
        do
        {
            if (needsStore && (page is null || page.To <= cursor))
            {
                var request = new KeyPageRequest(cursor, Math.Max(looked, PageRows), last, Limits.ScanBatchBytes);
                if (page is null && !readsInline)
                {
                    return (0, request);
                }

                page = reader.ReadPage(request);
            }

            ulong? bound = Gather(space, cursor, perShard, now, page, withResting: pages is not null);
            bound = Truncate((int)Math.Clamp(count, 1, int.MaxValue)) ?? bound;
            cursor = bound <= last ? bound.Value : 0;
            count -= _found.Count;

            // Whoever is shown a key may wake others.
            foreach ((byte[] name, KeyType type) in _found.ConvertAll(static key => (key.Name ?? key.ReadName(), key.Type)))
            {
                visit(StoredName.ForClients(name), type);
            }
        }
        while (isLarge && count > 0 && cursor != 0);
        return (cursor, null);
    }

    /// <summary>Finds the next batch of keys, in hash order.</summary>
    /// <returns>The hash before which the batch is complete; null at the end.</returns>
    private ulong? Gather(int space, ulong cursor, int perShard, Moment now, KeyPage? page, bool withResting)
    {
        _found.Clear();
        ulong? bound = page?.To;
        ulong last = Math.Min(Databases.RangeOf(space).Last, bound ?? ulong.MaxValue);
        foreach (Shard shard in data.Shards)
        {
            bound = Least(bound, Collect(shard, space, cursor, last, perShard, now));
            if (withResting)
            {
                bound = Least(bound, CollectResting(shard, space, cursor, last, perShard, now));
            }
        }

        foreach (StoredKey stored in page?.Keys ?? [])
        {
            if (stored.Hash >= cursor && (bound is null || stored.Hash < bound) && !now.IsPast(stored.Deadline) &&
                presence.IsHere(stored.Partition) && StoredName.SpaceOf(stored.Name) == space &&
                !data.ShardOf(stored.Partition).Has(stored.Hash, stored.Name) &&
                data.Types.TypeOfOrder(stored.TypeOrder) is { } type)
            {
                _found.Add(new FoundKey(stored.Hash, type, stored.Name));
            }
        }

        _found.RemoveAll(key => key.Hash >= bound);
        _found.Sort(static (left, right) => left.Hash.CompareTo(right.Hash));
        return bound;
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

    /// <summary>Draws a key. The only draw of a call goes on where it has missed a page; of several, each has to come to
    /// the same point in every run.</summary>
    public (byte[]? Name, KeyPageRequest? Needed) Draw(
        int space, Moment now, Random random, KeyPageCache? pages, bool readsInline, bool isOnly)
    {
        if (pages is null || !data.HasColdKeys)
        {
            for (int i = 0; i < Draws; i++)
            {
                if (Draw(data.Shards[random.Next(data.Shards.Length)], now, random, pages is not null) is { } drawn &&
                    StoredName.SpaceOf(drawn) == space)
                {
                    return (StoredName.ForClients(drawn).ToArray(), null);
                }
            }
        }

        (ulong first, ulong last) = Databases.RangeOf(space);

        // From a random point on, the first key there is: about as fair as hashes are even.
        byte[]? name = null;
        ulong at = isOnly && pages?.Count > 0 ? pages.Latest : first + (ulong)random.NextInt64((long)(last - first));
        KeyPageRequest? needed = null;
        for (int rounds = at == 0 ? 1 : 2; rounds > 0 && name is null && needed is null; rounds -= at == 0 ? 1 : 0)
        {
            (at, needed) = Visit(space, at, PageRows, now, pages, readsInline, (found, _) => name ??= found.ToArray());
        }

        return (name, needed);
    }

    /// <summary>Among how many keys of a shard some of a space are to be expected, so that a small database beside a
    /// large one takes few steps.</summary>
    private int CountToLookAt(int space, ulong cursor, int wanted)
    {
        double ofFirst = (double)new SpaceKeys(data, 0).Count / Databases.Ranges;
        double own = space == 0 ? ofFirst : new SpaceKeys(data, space).Count;
        double expected = wanted * (ofFirst + data.Databases.CountNumberedAt(cursor)) / Math.Max(1, own);
        return (int)(Math.Min(LookedAtMax, expected) / data.Shards.Length);
    }

    private static ulong? Least(ulong? left, ulong? right) =>
        left is null ? right : right is null ? left : Math.Min(left.Value, right.Value);

    private ulong? Collect(Shard shard, int space, ulong from, ulong last, int atLeast, Moment now)
    {
        _awake.Clear();
        ulong? reached = from;
        while (reached <= last && _awake.Count < atLeast)
        {
            reached = shard.Table.Collect(reached.Value, atLeast: 1, _awake);
        }

        foreach (KeyEntry entry in _awake)
        {
            if (IsSeen(entry, now) && StoredName.SpaceOf(entry.Name) == space)
            {
                _found.Add(new FoundKey(entry.Hash, data.Types.TypeOf(entry)!, entry.Name));
            }
        }

        return reached;
    }

    private ulong? CollectResting(Shard shard, int space, ulong from, ulong last, int atLeast, Moment now)
    {
        _resting.Clear();
        ulong? reached = from;
        while (reached <= last && _resting.Count < atLeast)
        {
            reached = shard.Resting.Collect(reached.Value, atLeast: 1, _resting);
        }

        foreach ((ulong hash, uint block) in _resting)
        {
            ReadOnlySpan<byte> bytes = shard.Resting.At(block);
            if (IsSeen(bytes, now) && StoredName.SpaceOf(RestingForm.NameIn(bytes)) == space)
            {
                KeyType type = data.Types.TypeOfOrder(RestingForm.TypeIn(bytes))!;
                _found.Add(new FoundKey(hash, type, Name: null, shard.Resting, block));
            }
        }

        return reached;
    }

    /// <summary>The name of a key of a shard that readers see, every one with the same chance; null when none was hit.
    /// </summary>
    private byte[]? Draw(Shard shard, Moment now, Random random, bool hasResting)
    {
        int resting = hasResting ? shard.Resting.Count : 0;
        bool isResting = random.Next(Math.Max(1, shard.Table.Count + resting)) < resting;
        for (int i = 0; i < DrawsOfTable; i++)
        {
            if (isResting && shard.Resting.Draw(random) is not 0 and uint block)
            {
                ReadOnlySpan<byte> bytes = shard.Resting.At(block);
                return IsSeen(bytes, now) ? RestingForm.NameIn(bytes).ToArray() : null;
            }

            if (!isResting && shard.Table.Draw(random) is { } entry)
            {
                return IsSeen(entry, now) ? entry.Name : null;
            }
        }

        return null;
    }

    private bool IsSeen(ReadOnlySpan<byte> resting, Moment now) =>
        !now.IsPast(RestingForm.DeadlineIn(resting)) && presence.IsHere(RestingForm.PartitionIn(resting));

    private bool IsSeen(KeyEntry entry, Moment now) =>
        entry.HasContent && !now.IsPast(entry.Deadline) && !entry.IsAllDue(now) && presence.IsHere(entry.Partition);

    /// <summary>A key that a walk has come to.</summary>
    /// <param name="Hash">Its place in the order.</param>
    /// <param name="Type">What it shows.</param>
    /// <param name="Name">Its name, unless it is at rest.</param>
    /// <param name="Resting">Where it is then.</param>
    /// <param name="Block">And which.</param>
    private readonly record struct FoundKey(
        ulong Hash, KeyType Type, byte[]? Name, RestingKeys? Resting = null, uint Block = 0)
    {
        public byte[] ReadName() => RestingForm.NameIn(Resting!.At(Block)).ToArray();
    }
}
