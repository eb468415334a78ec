using System.Numerics;
using System.Runtime.CompilerServices;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Decides when the entries are packed that no write has borrowed (<see cref="KeyLoans"/>): those of loaded keys, and of complex ones.
/// Most are packed a few commands later, so their objects die young. A key that is costly to open stays unpacked while it is hot.
/// </summary>
internal sealed class KeyPacking(KeyspaceData data)
{
    /// <summary>Entries that wait before they are packed, because a command is about to use a key that was loaded.</summary>
    private const int RecentKeys = 64;

    /// <summary>Up to this many entries, every key counts as hot that is costly to open.</summary>
    private const int FewEntries = 4096;

    /// <summary>Beyond this many, none does.</summary>
    private const int HotEntriesMax = 128 * 1024;

    private const int IdleSeconds = 60;

    /// <summary>The same where the hot entries have reached their limit.</summary>
    private const int IdleSecondsOfMany = 2;

    /// <summary>Keys that are packed or freed in one step under the lock.</summary>
    private const int StepKeys = 2000;

    /// <summary>Steps of slab compaction per shard and second; each takes about a millisecond.</summary>
    private const int CompactionsMax = 100;

    private readonly int _recentKeys = Math.Max(8, RecentKeys / data.Shards.Length);
    private readonly int _fewEntries = Math.Max(256, FewEntries / data.Shards.Length);
    private readonly int _hotEntriesMax = HotEntriesMax / data.Shards.Length;

    /// <summary>Whether every write first packs all recent entries, so that tests with few keys meet dirty blocks.</summary>
    public bool IsEager { get; set; }

    /// <summary>Whether a write can open and update its block without decoding or encoding much.</summary>
    public static bool IsCheapToOpen(KeyEntry entry) => entry.Value.Cell is null &&
        entry.Elements is null or { Tree: { IsPacked: true } or { IsView: true }, Register.Cell: null, PendingCut: null, Hidden: null };

    /// <summary>Begins a write in locked shards: packs their recent entries, and lends entries until the result is disposed. The caller
    /// holds no entry that is not pinned.</summary>
    public Lending BeginWrite(ulong shards, LoanPool loans)
    {
        PackRecent(shards);
        return new Lending(data.Shards, shards, loans);
    }

    /// <summary>Packs recent entries. The caller holds the shards' locks, and no entry that is not pinned.</summary>
    public void PackRecent(ulong shards)
    {
        for (; shards != 0; shards &= shards - 1)
        {
            PackRecent(data.Shards[BitOperations.TrailingZeroCount(shards)]);
        }
    }

    /// <inheritdoc cref="PackRecent(ulong)"/>
    public void PackRecent(Shard shard)
    {
        // New keys reuse the memory of flushed ones, however fast they come.
        if (shard.HasDetached)
        {
            shard.FreeDetached(SliceIndex.PageKeys);
        }

        if (shard.Recent.Count > 0)
        {
            PackRecent(shard, keep: IsEager ? 0 : _recentKeys);
        }
    }

    /// <summary>Packs idle entries and returns unused memory. Runs once a second, without locks held.</summary>
    /// <param name="now">Unix seconds.</param>
    public void PackIdle(long now)
    {
        foreach (Shard shard in data.Shards)
        {
            Repeat(shard, int.MaxValue, () => shard.FreeDetached(StepKeys));
            Repeat(shard, 1 + (shard.Recent.Count / StepKeys), () => PackRecent(shard, keep: 0));
            PackIdle(shard, now);
            Repeat(shard, int.MaxValue, () => shard.HotRows.BundleIdle(shard, now, isUrgent: data.Memory.IsNearlyFull(shard)));
            Compact(shard);
        }
    }

    /// <summary>Returns sparse slabs to the system; no lock is held.</summary>
    public static void Compact(Shard shard) => Repeat(shard, CompactionsMax, shard.TryCompact);

    private static void Repeat(Shard shard, int times, Func<bool> step)
    {
        for (bool hasMore = true; hasMore && times > 0; times--)
        {
            lock (shard.Lock)
            {
                hasMore = step();
            }

            if (hasMore)
            {
                Thread.Yield();
                shard.Queue.GiveWay();
            }
        }
    }

    /// <returns>Whether more are left.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool PackRecent(Shard shard, int keep)
    {
        for (int left = StepKeys; shard.Recent.Count > keep && left > 0; left--)
        {
            KeyEntry entry = shard.Recent.Dequeue();
            if (!entry.IsDropped && (IsHot(shard, entry) || !shard.TryPack(entry)))
            {
                shard.Hot.Add(entry);
                shard.HotUsedSince = Math.Min(shard.HotUsedSince, entry.LastUsedSeconds);
                entry.Elements?.Expand();
                shard.Account(entry);
            }
        }

        return shard.Recent.Count > keep;
    }

    /// <summary>A key with few writes stays unpacked only among few, and a collection not in a full shard, where it would displace several.</summary>
    private bool IsHot(Shard shard, KeyEntry entry) => !IsEager && shard.Hot.Count < _hotEntriesMax && !IsCheapToOpen(entry) &&
        (entry.Version > 2 || (shard.Hot.Count < _fewEntries && (entry.Elements is null || !data.Memory.IsNearlyFull(shard))));

    private void PackIdle(Shard shard, long now)
    {
        int left;
        long usedBefore;
        lock (shard.Lock)
        {
            // Each entry is a cache miss, so they are visited only if one may be due, or most have been dropped.
            usedBefore = now - (shard.Hot.Count >= _hotEntriesMax ? IdleSecondsOfMany : IdleSeconds);
            if (shard.HotUsedSince > usedBefore && shard.Hot.Count <= 2 * shard.Table.Counts.Entries)
            {
                return;
            }

            (left, shard.HotUsedSince) = (shard.Hot.Count, uint.MaxValue);
        }

        Repeat(shard, int.MaxValue, () =>
        {
            int end = Math.Min(left, shard.Hot.Count);
            left = Math.Max(0, end - StepKeys);
            PackIdle(shard, left, end, usedBefore);
            return left > 0;
        });
    }

    private static void PackIdle(Shard shard, int from, int end, long usedBefore)
    {
        List<KeyEntry> hot = shard.Hot;
        int kept = from;
        for (int i = from; i < end; i++)
        {
            KeyEntry entry = hot[i];
            if (!entry.IsDropped && entry.LastUsedSeconds > usedBefore)
            {
                hot[kept++] = entry;
                shard.HotUsedSince = Math.Min(shard.HotUsedSince, entry.LastUsedSeconds);
                continue;
            }

            // One that cannot be packed is listed again by its next write or checkpoint.
            entry.IsListed = false;
            shard.TryPack(entry);
        }

        hot.RemoveRange(kept, end - kept);
    }
}
