using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Removes what is past its deadline: whole keys, and elements with a deadline of their own. Nothing is journaled, for
/// the deadline in the record says it all, here and on every other node.
/// </summary>
/// <remarks>Expired keys are removed beside checkpoints, and for half of the time while more are due: a
/// checkpoint under load takes seconds, and a cache's keys expire as fast as they come.</remarks>
/// <param name="data">The data.</param>
/// <param name="context">Says up to when deadlines are final.</param>
/// <param name="reader">Reads the store.</param>
/// <param name="expiry">Removes a key.</param>
/// <param name="call">A call of its own.</param>
/// <param name="commit">Concludes what was read first.</param>
internal sealed class Reaper(
    KeyspaceData data, CausalContext context, ColdReader reader, Expiry expiry, EngineCall call, CallCommit commit)
{
    /// <summary>What goes while a lock is held, or is read from the store in one step.</summary>
    private const int BatchMax = 1000;

    /// <summary>Batches of one paged collection in a round.</summary>
    private const int PagedBatchesMax = 16;

    /// <summary>How long a round goes on while more is due: half of the time between rounds.</summary>
    private const long RoundMilliseconds = 50;

    private readonly CallTicket _ticket = new();
    private readonly List<(Shard Shard, KeyEntry Entry)> _incomplete = [];
    private readonly List<(Shard Shard, KeyEntry Entry)> _kept = [];
    private long _checkpoints;

    // The memory that removals have taken, less what they have freed, since the last round that was not short of it.
    private long _grownBytes;

    // While it does, only a few deadline rows are read between scans, for other databases and for elements.
    private bool _scanPays;

    /// <inheritdoc cref="Keyspace.ActiveExpiry"/>
    public bool IsEnabled { get; set; } = true;

    /// <summary>Whether the last round has left keys in the store that are long overdue. At half of the time, clients can write
    /// them faster than they are removed, so the next round does not wait for a tick.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>One round over everything due, in memory and in the store.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public ValueTask<JobStatus> StepAsync()
    {
        IsBehind = IsEnabled && RunRound(readsStore: !AwaitsCheckpoint());
        return ValueTask.FromResult(IsBehind ? JobStatus.More : JobStatus.Idle);
    }

    /// <returns>See <see cref="IsBehind"/>.</returns>
    private bool RunRound(bool readsStore)
    {
        // Up to here every node has seen what might have prolonged a life.
        long now = context.ReapedThrough;
        long end = context.Times.ElapsedMilliseconds + RoundMilliseconds;
        bool isMoreDue;
        long? reached;
        do
        {
            isMoreDue = false;
            foreach (Shard shard in data.Shards)
            {
                isMoreDue |= (readsStore || _grownBytes < data.Memory.WorkingBytes) && ReapQueued(shard, now);
            }

            reached = readsStore && data.HasUnqueuedKeys ? ReapCold(now) : null;
            isMoreDue |= reached is not null;
        }
        while (isMoreDue && context.Times.ElapsedMilliseconds < end);

        foreach ((Shard shard, KeyEntry entry) in _kept)
        {
            lock (shard.Lock)
            {
                shard.QueueDeadline(entry);
            }
        }

        _kept.Clear();
        _grownBytes = readsStore ? 0 : _grownBytes;
        foreach ((Shard shard, KeyEntry entry) in _incomplete)
        {
            // Calls do not reap a paged collection, so this has to keep up with its writers.
            for (long version = -1, batches = 0; readsStore && version != entry.Version && batches < PagedBatchesMax; batches++)
            {
                version = entry.Version;
                ReapPaged(shard, entry, now);
            }
        }

        _incomplete.Clear();
        return now - reached > Limits.ExpiryLagMilliseconds;
    }

    /// <summary>What is removed from the store stays in memory until the next checkpoint, so a node that is short of memory reads it in one round
    /// per checkpoint. Writes wait earlier, or they would starve expiry.</summary>
    /// <remarks>Keys in memory still go, while that takes less than the working memory. On a full disk, the checkpoint may depend on it.</remarks>
    private bool AwaitsCheckpoint()
    {
        (long last, _checkpoints) = (_checkpoints, data.Checkpoints.Completed);
        bool waits = last == _checkpoints && Array.Exists(data.Shards, data.Memory.IsFarExceeded);
        if (waits)
        {
            data.Checkpoints.Ask();
        }

        return waits;
    }

    /// <summary>Reaps a batch of what is due in memory.</summary>
    /// <returns>Whether there may be more.</returns>
    private bool ReapQueued(Shard shard, long now)
    {
        lock (shard.Lock)
        {
            call.Begin(Moment.At(now), default, readOnly: false, _ticket);
            (int left, long bytes) = (BatchMax, shard.ResidentBytes);
            for (; left > 0 && shard.Deadlines.First is { } entry && entry.QueuedAttention <= now; left--)
            {
                Reap(shard, entry, now);
            }

            Span<ulong> hashes = stackalloc ulong[KeysAhead.Together];
            for (int count; left > 0 && (count = shard.BlockDeadlines.TakeDue(now, hashes)) > 0; left -= count)
            {
                ReapPacked(shard, hashes[..count], now);
            }

            _grownBytes += shard.ResidentBytes - bytes;
            call.Notices.Tell(call.Session, hasFlushed: false);
            return left <= 0;
        }
    }

    /// <summary>Follows hints of packed keys, some of which are stale.</summary>
    private void ReapPacked(Shard shard, ReadOnlySpan<ulong> hashes, long now)
    {
        var ahead = new KeysAhead(data, areWritten: true);
        foreach (ulong hash in hashes)
        {
            ahead.Add(space: 0, hash, digestSeed: 0);
        }

        ahead.Fetch();
        using var loans = new Lending(data.Shards, 1UL << shard.Index, call.Loans);
        foreach (ulong hash in hashes)
        {
            KeySlot slot = shard.Table.Locate(hash);
            long deadline = slot.Block == 0 ? Cell.NoDeadline : KeyBlock.DeadlineIn(shard.Blocks.At(slot.Block));
            if (deadline <= now)
            {
                Reap(shard, shard.Unpack(hash, slot), now);
            }
            else if (deadline != Cell.NoDeadline && deadline != KeyBlock.StoredDeadlineIn(shard.Blocks.At(slot.Block)))
            {
                // The key was renewed.
                shard.BlockDeadlines.Add(hash, deadline);
            }
        }
    }

    private void Reap(Shard shard, KeyEntry entry, long now)
    {
        shard.Deadlines.Remove(entry);
        bool isComplete = TryReap(shard, entry, now);
        if (entry.IsDropped)
        {
            return;
        }

        entry.Keep();
        if (entry.IsExpired(now) || !isComplete || (entry.Attention <= now && entry.Attention > context.ReapedThroughOf(entry)))
        {
            // It cannot go yet. In the queue, where the attempt may have put it, it would be looked at again and again.
            shard.Deadlines.Remove(entry);
            _kept.Add((shard, entry));
        }
        else
        {
            shard.QueueDeadline(entry);
        }
    }

    /// <summary>Brings a batch of keys in that are due in the store, and reaps them before they can be dropped from memory
    /// again. Their rows stay until the next checkpoint, so the next batch begins behind them.</summary>
    /// <returns>The last deadline of the batch; null if nothing was due.</returns>
    private long? ReapCold(long now)
    {
        List<(ColdKey Key, DeadlineRow Row)> due = reader.Keys.ReadDue(now, _scanPays ? KeyPrefetcher.KeysMax : BatchMax);

        // Keys that are close in the store share the index and filter blocks of a lookup.
        foreach ((ColdKey Key, DeadlineRow Row)[] group in due.OrderBy(static one => one.Key.Hash).Chunk(KeyPrefetcher.KeysMax))
        {
            reader.Prefetch(Array.ConvertAll(group, static one => one.Key));
            Array.ForEach(group, one => ReapStored(one.Key, one.Row, now));
        }

        if (!_scanPays && due.Count > 0)
        {
            // Keys with one deadline are listed by partition. A scan behind their lookups would find them removed, and never catch up.
            reader.Expired.SkipThrough(due[^1].Key.Partition);
        }

        _scanPays = due is [.., var last] && now - last.Row.Deadline > Limits.ExpiryLagMilliseconds &&
            reader.Expired.Run(StoredName.SpaceOf(last.Key.Name), now, key => ReapStored(key, row: null, now));
        return due.Count > 0 ? due[^1].Row.Deadline : null;
    }

    /// <param name="key">The key.</param>
    /// <param name="row">The row that named it, if one did.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <returns>Whether this has removed the key.</returns>
    private bool ReapStored(ColdKey key, DeadlineRow? row, long now)
    {
        var kept = new CallSupplies();
        bool isRemoved = false;
        reader.Load(key, kept);
        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            if (shard.Find(key.Hash, key.Name) is { } entry)
            {
                if (row is { } listed && listed.Deadline != entry.StoredAttention && listed.Deadline != entry.Attention &&
                    data.StoredDeadlines.AddOrphan(listed, data.Memory.WorkingBytes))
                {
                    data.Checkpoints.Ask();
                }

                call.Begin(Moment.At(now), default, readOnly: false, _ticket);
                isRemoved = entry.IndexedAttention <= now && TryReap(shard, entry, now) && !entry.IsClientKey;
                if (entry.IsCounted && entry.Attention > entry.StoredAttention)
                {
                    // The row was only a lower bound. The next checkpoint moves it.
                    shard.MarkDirty(entry);
                }

                call.Notices.Tell(call.Session, hasFlushed: false);
            }
        }

        kept.Release();
        return isRemoved;
    }

    /// <summary>Removes what is due of a key, or notes it for the end of the round.</summary>
    private bool TryReap(Shard shard, KeyEntry entry, long now)
    {
        bool isComplete = expiry.TryReap(call, entry, now);
        if (!isComplete)
        {
            _incomplete.Add((shard, entry));
        }

        return isComplete;
    }

    /// <summary>Reaps elements of a paged collection, whose records have to be read first.</summary>
    private void ReapPaged(Shard shard, KeyEntry entry, long now)
    {
        try
        {
            while (TryReapPaged(shard, entry, now) is { } missing)
            {
                reader.ReadAtOnce(missing);
            }
        }
        finally
        {
            _ticket.Finish();
        }
    }

    /// <returns>What has to be read first; null when the batch is done.</returns>
    private ColdRequest? TryReapPaged(Shard shard, KeyEntry entry, long now)
    {
        lock (shard.Lock)
        {
            if (entry.IsDropped || !(entry.Elements?.NextDeadline <= now))
            {
                return null;
            }

            call.Begin(Moment.At(now), default, readOnly: false, _ticket);
            call.Expiry.ReapElements(entry, Expiry.ElementsAtOnce(entry));
            if (call.Needs.IsEmpty)
            {
                commit.Conclude(call);
                return null;
            }

            call.Effects.Undo();
            return call.Needs.For(_ticket);
        }
    }
}
