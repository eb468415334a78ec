using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The databases that clients select. Each number stands for a space of keys, whose number is part of their
/// <see cref="StoredName"/>. To swap two databases is to swap what their numbers stand for, so no key is touched.
/// </summary>
/// <remarks>
/// What is counted of a space stays when its last key goes: whoever has ever had keys in several spaces knows it.
/// </remarks>
/// <param name="count">How many databases there are.</param>
internal sealed class Databases(int count)
{
    private int[] _spaces = [.. Enumerable.Range(0, count)];
    private SpaceCounts?[] _counts = [];

    /// <summary>How many there are.</summary>
    public int Count => count;

    /// <summary>Whether there are, or have been, keys of another space than 0 since everything was last
    /// removed.</summary>
    public bool HasSeveral => Volatile.Read(ref _counts).Length > 0;

    /// <summary>The spaces that databases stand for, one for each; more where there have been more. They change only
    /// while all shards are entered, and then are others.</summary>
    public int[] Spaces
    {
        get => Volatile.Read(ref _spaces);
        set => Volatile.Write(ref _spaces, value);
    }

    /// <summary>The space that a database stands for.</summary>
    public int SpaceOf(int database) => Spaces[database];

    /// <summary>The database that stands for a space; -1 when there is none.</summary>
    public int NumberOf(int space) => Array.IndexOf(Spaces, space);

    /// <summary>Space 0 and those that have had keys, in order.</summary>
    public int[] SpacesInUse => [0, .. Enumerable.Range(0, Volatile.Read(ref _counts).Length).Where(space => CountsOf(space) is not null)];

    /// <summary>The spaces in which a partition may have keys that only the store has. Uncounted keys stay in memory.</summary>
    public int[] SpacesIn(ushort partition) => Array.FindAll(SpacesInUse, space => space == 0 || CountsOf(space)?.Keys[partition] > 0);

    /// <summary>What is counted of a space other than 0; null when it never had a key.</summary>
    public SpaceCounts? CountsOf(int space)
    {
        SpaceCounts?[] counts = Volatile.Read(ref _counts);
        return space < counts.Length ? counts[space] : null;
    }

    /// <summary>The keys of all numbered spaces in a partition.</summary>
    public long CountNumberedIn(ushort partition, bool withDeadline = false)
    {
        long keys = 0;
        foreach (SpaceCounts? counts in Volatile.Read(ref _counts))
        {
            keys += (withDeadline ? counts?.KeysWithDeadline : counts?.Keys)?[partition] ?? 0;
        }

        return keys;
    }

    /// <summary>What is counted of all spaces but 0.</summary>
    public IEnumerable<SpaceCounts> Counts => Volatile.Read(ref _counts).OfType<SpaceCounts>();

    /// <summary>A key with a marked name has changed; the lock of its shard is held.</summary>
    /// <param name="entry">The key, counted as it is now.</param>
    /// <param name="wasCounted">Whether it was counted before.</param>
    /// <param name="hadDeadline">Whether it was counted as one with a deadline.</param>
    public void Settle(KeyEntry entry, bool wasCounted, bool hadDeadline)
    {
        if (entry.Space is not 0 and int space)
        {
            Find(space).Add(
                entry.Partition, Change(wasCounted, entry.IsIndexed), Change(hadDeadline, entry.HasCountedDeadline));
        }
    }

    /// <summary>Everything was removed; all shards are entered.</summary>
    public void Clear() => Volatile.Write(ref _counts, []);

    /// <summary>Counts keys that only the store has.</summary>
    public void Add(int space, ushort partition, Slice added)
    {
        if (space != 0)
        {
            Find(space).Add(partition, added.Keys, added.KeysWithDeadline);
        }
    }

    private static int Change(bool before, bool after) => (after ? 1 : 0) - (before ? 1 : 0);

    private SpaceCounts Find(int space)
    {
        while (true)
        {
            SpaceCounts?[] counts = Volatile.Read(ref _counts);
            if (space < counts.Length && counts[space] is { } known)
            {
                return known;
            }

            var more = new SpaceCounts?[Math.Max(counts.Length, space + 1)];
            counts.CopyTo(more, 0);
            more[space] = new SpaceCounts();
            if (Interlocked.CompareExchange(ref _counts, more, counts) == counts)
            {
                return more[space]!;
            }
        }
    }
}

/// <summary>What is counted of one space of keys.</summary>
internal sealed class SpaceCounts
{
    private long _keys;
    private long _keysWithDeadline;

    /// <summary>Existing keys of each partition.</summary>
    public long[] Keys { get; } = new long[Limits.Partitions];

    /// <summary>Those of them that have a deadline.</summary>
    public long[] KeysWithDeadline { get; } = new long[Limits.Partitions];

    /// <summary>Existing keys, and those of them that have a deadline, copies of keys that are not held
    /// included.</summary>
    public (long Keys, long KeysWithDeadline) All => (Volatile.Read(ref _keys), Volatile.Read(ref _keysWithDeadline));

    /// <summary>Counts; the lock of the partition's shard is held.</summary>
    public void Add(ushort partition, long keys, long keysWithDeadline)
    {
        Keys[partition] += keys;
        KeysWithDeadline[partition] += keysWithDeadline;
        Interlocked.Add(ref _keys, keys);
        Interlocked.Add(ref _keysWithDeadline, keysWithDeadline);
    }
}
