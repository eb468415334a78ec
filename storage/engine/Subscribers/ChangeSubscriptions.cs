using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Records changes for the subscribers of modules, and adds their state to checkpoints. It calls no subscriber for that.</summary>
/// <remarks>Each subscriber's header has a <em>seal</em>, the hash of the checkpoint's state row and watermark. A program that runs without
/// the subscriber breaks the seal with its first checkpoint, and the rows are rebuilt.</remarks>
/// <param name="all">The subscriptions.</param>
/// <param name="partitions">Knows which slices exist.</param>
/// <param name="held">The partitions that the store says are held.</param>
internal sealed class ChangeSubscriptions(ChangeSubscription[] all, PartitionTable partitions, PartitionSet held)
{
    private readonly Lock _versions = new();
    private readonly Lock _following = new();
    private readonly RecordWriter _scratch = new();
    private readonly ConcurrentQueue<(SliceFeed Slice, StrongBox<(int, DerivedRows)> Saved)> _saving = [];

    // A partition that arrives is followed before its slices are reset, and readable afterwards.
    private volatile PartitionSet _followed = held;
    private volatile PartitionSet _readable = held;

    public IReadOnlyList<ChangeSubscription> All => all;

    /// <summary>Those with a <see cref="ChangeSubscription.Kind"/>.</summary>
    public ChangeSubscription[] ElementFollowers { get; } = Array.FindAll(all, static one => one.Kind is not null);

    public bool HasUnsaved => Array.Exists(all, static one => one.Backlog.HasUnsaved);

    /// <summary>The held partitions, whose resets are all queued.</summary>
    public PartitionSet Held
    {
        get
        {
            lock (_following)
            {
                return _followed;
            }
        }
    }

    public bool IsFollowed(ushort partition) => _followed.Contains(partition);

    public bool IsReadable(ushort partition) => _readable.Contains(partition);

    /// <summary>Restores the subscriptions whose stored state is valid, and deletes the rest. The slices of the store are loaded.</summary>
    /// <param name="store">The store.</param>
    /// <param name="kinds">The store has no record of a kind that is not in use yet, so its followers need no scan.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Load(IStore store, KindsInUse kinds)
    {
        List<ChangeSubscription> valid = [];
        var obsolete = new WriteBatch();
        using (IStoreScan headers = store.Scan([DerivedKeys.Headers], [DerivedKeys.Headers + 1]))
        {
            while (headers.MoveNext())
            {
                string name = DerivedKeys.SubscriberIn(headers.Key);
                if (Array.Find(all, one => one.Name == name) is { Subscriber.RebuildsAtStart: false } known &&
                    headers.Value.SequenceEqual(HeaderOf(known.Version, store.Get(StorageKeys.State), store.Watermark)))
                {
                    valid.Add(known);
                    continue;
                }

                var keys = new DerivedKeys(name);
                obsolete.DeleteRange(keys.AllStates.From, keys.AllStates.To);
                obsolete.DeleteRange(keys.AllRows.From, keys.AllRows.To);
                obsolete.DeleteRange(keys.AllNodeRows.From, keys.AllNodeRows.To);
                obsolete.Delete(keys.Header);
            }
        }

        foreach (ChangeSubscription rebuilt in all.Except(valid))
        {
            // Never valid; it lets a later start find what an unfinished checkpoint has written.
            obsolete.Put(rebuilt.Keys.Header, []);
            if (rebuilt.Kind is null || kinds.RefusalOf(rebuilt.Kind.Tag) is null)
            {
                Reset(rebuilt, PartitionSet.All);
            }
        }

        if (obsolete.Count > 0)
        {
            store.Commit(obsolete);
        }

        valid.ForEach(subscription => LoadStates(subscription, store));
    }

    /// <summary>Records changed keys; their shards are locked.</summary>
    public void Note(List<KeyEntry> changed, ChangeCauses causes, bool skipsElementFollowers = false)
    {
        foreach (KeyEntry entry in CollectionsMarshal.AsSpan(changed))
        {
            foreach (ChangeSubscription subscription in all)
            {
                if ((subscription.Kind is null || (!skipsElementFollowers && subscription.Concerns(entry))) &&
                    subscription.Follows(entry.NameSpan) && IsFollowed(entry.Partition))
                {
                    subscription.SliceOf(entry.Space, entry.Partition).Note(entry.Name, causes);
                }
            }
        }
    }

    /// <summary>Records the flush of a space, or of all; all shards are locked.</summary>
    public void NoteFlush(int? space)
    {
        foreach (ChangeSubscription subscription in all)
        {
            for (ushort partition = 0; partition < Limits.Partitions && !subscription.KnowsNothing; partition++)
            {
                foreach (SliceFeed slice in KnownSlices(subscription, partition))
                {
                    if (slice.Space == (space ?? slice.Space))
                    {
                        slice.Reset();
                    }
                }
            }
        }
    }

    /// <summary>Records that partitions were gained or lost.</summary>
    public void Follow(PartitionSet now)
    {
        lock (_following)
        {
            PartitionSet changed = now.Except(_followed).Union(_followed.Except(now));
            (_readable, _followed) = (_readable.Intersect(now), now);
            Array.ForEach(all, subscription => Reset(subscription, changed));
            _readable = now;
        }
    }

    /// <summary>Makes the reset of a slice part of the batch of a bulk load, which no journal records.</summary>
    public void SaveLoad(int space, ushort partition, WriteBatch load)
    {
        foreach (ChangeSubscription subscription in all.Where(one => IsFollowed(partition) && one.Follows(space)))
        {
            load.Put(subscription.Keys.State(space, partition), SliceFeed.NeedsScanState);
        }
    }

    /// <summary>Records that the store has that batch.</summary>
    public void NoteLoad(int space, ushort partition)
    {
        foreach (ChangeSubscription subscription in all.Where(one => IsFollowed(partition) && one.Follows(space)))
        {
            subscription.SliceOf(space, partition).Reset();
        }
    }

    /// <summary>Resets everything for a subscriber whose version has changed.</summary>
    public void CheckVersion(ChangeSubscription subscription)
    {
        if (subscription.Subscriber.Version == subscription.Version)
        {
            return;
        }

        lock (_versions)
        {
            if (subscription.Subscriber.Version is var version && version != subscription.Version)
            {
                Reset(subscription, PartitionSet.All);
                subscription.Version = version;
            }
        }
    }

    /// <summary>Adds the partitions with unsaved state to a checkpoint that has fixed its watermark.</summary>
    public void BeginCheckpoint()
    {
        Array.ForEach(all, static one => (one.SavedVersion, one.Backlog.HasUnsaved) = (one.Version, false));
        Interlocked.MemoryBarrier();
        foreach (SliceFeed slice in all.Where(static one => !one.KnowsNothing).SelectMany(static one => PartitionSet.All.Members.SelectMany(one.In)).Where(static slice => slice.IsUnsaved))
        {
            partitions.IsQueued[slice.Partition] = true;
        }
    }

    /// <summary>Adds a partition's state to the batch that has its keys; its shard is locked. Partitions are saved concurrently.</summary>
    public void Save(ushort partition, WriteBatch batch, RecordWriter scratch)
    {
        foreach (ChangeSubscription subscription in all)
        {
            foreach (SliceFeed slice in subscription.In(partition))
            {
                if (slice.IsUnsaved)
                {
                    // Listed first, so that a failure halfway leaves it unsaved.
                    var saved = new StrongBox<(int, DerivedRows)>();
                    _saving.Enqueue((slice, saved));
                    saved.Value = slice.Save(subscription.Keys, batch, scratch);
                }
            }
        }
    }

    /// <summary>Adds the headers to the last batch of a checkpoint.</summary>
    public void Seal(ReadOnlySpan<byte> state, WriteBatch batch)
    {
        foreach (ChangeSubscription subscription in all)
        {
            batch.Put(subscription.Keys.Header, HeaderOf(subscription.SavedVersion, state, batch.Watermark!.Value));
        }
    }

    /// <summary>Adds the node-wide rows to a batch, after its slices and before the journal is synced.</summary>
    public void SaveNodeRows(WriteBatch batch) => Array.ForEach(all, one => one.NodeRows.Save(one.Keys.AllNodeRows.From, batch));

    public void EndBatch(bool isStored)
    {
        Array.ForEach(all, one => one.NodeRows.EndSave(isStored));
        while (_saving.TryDequeue(out (SliceFeed Slice, StrongBox<(int, DerivedRows)> Saved) saving))
        {
            saving.Slice.EndSave(isStored ? saving.Saved.Value : null);
        }

        Array.ForEach(isStored ? [] : all, static one => one.Backlog.HasUnsaved = true);
    }

    private static void LoadStates(ChangeSubscription subscription, IStore store)
    {
        subscription.LoadFilter(store);
        using IStoreScan states = store.ScanOnce(subscription.Keys.AllStates.From, subscription.Keys.AllStates.To);
        while (states.MoveNext())
        {
            (int space, ushort partition) = DerivedKeys.SliceIn(states.Key);
            subscription.SliceOf(space, partition).Load(states.Value);
        }
    }

    /// <summary>The slices whose keys a subscriber may know. One with a filter lists existing keys itself, so a blank slice proves nothing.</summary>
    private static IEnumerable<SliceFeed> KnownSlices(ChangeSubscription subscription, ushort partition)
    {
        IEnumerable<SliceFeed> noted = subscription.In(partition).Where(static slice => !slice.IsBlank);
        return subscription.Filter?.Space is { } space ? noted.Where(slice => slice.Space != space).Append(subscription.SliceOf(space, partition)) : noted;
    }

    private ReadOnlySpan<byte> HeaderOf(long version, ReadOnlySpan<byte> state, ulong watermark)
    {
        _scratch.Clear();
        _scratch.WriteInt64(version);
        _scratch.WriteUInt64(XxHash3.HashToUInt64(state, (long)watermark));
        return _scratch.Written;
    }

    /// <summary>Resets the slices that the subscriber knows, and those with keys that it has to know.</summary>
    private void Reset(ChangeSubscription subscription, PartitionSet where)
    {
        foreach (ushort partition in subscription.IsUnused ? [] : where.Members)
        {
            IEnumerable<SliceFeed> withKeys = !IsFollowed(partition) ? []
                : partitions.SlicesOf(partition).Where(one => subscription.Follows(one.Space)).Select(one => subscription.SliceOf(one.Space, partition));
            foreach (SliceFeed slice in KnownSlices(subscription, partition).Union(withKeys))
            {
                slice.Reset();
            }
        }
    }
}
