using System.Runtime.InteropServices;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What follows from every change of keys, whoever made it, once it is certain: derived state, tombstones to watch over,
/// memory, and all who wait, watch, keep copies or listen. The shards of the keys are entered, so all of it has one place
/// among the writes of this node.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="context">Says which tombstones may be stored.</param>
/// <param name="notifications">Tells clients.</param>
/// <param name="conflicts">Finds the conflicts of peers' changes.</param>
internal sealed class ChangeCommit(KeyspaceData data, CausalContext context, Notifications notifications, ConflictFinder conflicts)
{
    /// <summary>What notifications call a change whose command only the node knows that ran it.</summary>
    public const string ChangedEvent = "replicated";

    /// <summary>One round of unloading makes up for so many written keys.</summary>
    private const int KeysPerUnload = 16;

    private readonly PeerEvents _peers = notifications.Peers;
    private readonly TombstoneSpill _spill = new(data, context);

    public ConflictFinder Conflicts => conflicts;

    /// <summary>Whether someone is told of peers' changes one by one, and so sees in which order they are concluded.</summary>
    public bool ExposesOrder => Propagate is not null || _peers.ReportsWrites || notifications is { IncludesRemote: true, Enabled: not 0 };

    /// <summary>Sees each change before anything follows from it, while there are replicas.</summary>
    public Action<CallEffects, ChangeCause, EngineCall?>? Propagate { get; set; }

    /// <summary>The same for a space that a peer's flush has emptied.</summary>
    public Action<int>? PropagateFlush { get; set; }

    /// <summary>Concludes a change. <see cref="CallEffects.Changed"/> then lists the keys whose content is another.</summary>
    /// <param name="effects">The change; ready for the next one afterwards.</param>
    /// <param name="cause">What brought it about.</param>
    /// <param name="call">The client's call, if it is one's.</param>
    /// <param name="writer">The peer whose stream has brought it, or 0.</param>
    /// <param name="mayEvict">Whether keys may be unloaded to make room.</param>
    public void Conclude(CallEffects effects, ChangeCause cause, EngineCall? call = null, ushort writer = 0, bool mayEvict = true)
    {
        SettleHidden(effects.Touched, call, mayEvict && cause != ChangeCause.Replay);

        Propagate?.Invoke(effects, cause, call);
        if (data.Subscriptions is { } subscriptions && cause != ChangeCause.Upkeep && effects.Touched.Count > 0)
        {
            ChangeCauses causes = CauseForModules(cause, call);
            subscriptions.Note(effects.Touched, causes, skipsElementFollowers: true);
            ElementNotices.Note(subscriptions, effects, causes);
        }

        if (effects.Tombstones.Count > 0 && cause != ChangeCause.Upkeep)
        {
            _spill.StoreExcess(effects.Tombstones);
        }

        effects.Changed.Clear();
        Dictionary<KeyEntry, ulong>? digests = cause == ChangeCause.Peer ? effects.SumChanges() : null;
        foreach (KeyEntry entry in CollectionsMarshal.AsSpan(effects.Touched))
        {
            Shard shard = data.ShardOf(entry.Partition);
            bool existed = entry.IsCounted;
            if ((cause == ChangeCause.Peer && entry.Elements is not null) || entry.TypeConflicts is not null)
            {
                conflicts.Types.Review(entry, isOfPeer: cause == ChangeCause.Peer, effects.Streamed);
            }

            data.Resident.Settle(shard, entry);
            data.Ledger?.Settle(entry, isWritten: cause is ChangeCause.Client or ChangeCause.Peer);
            if (cause is ChangeCause.Replay or ChangeCause.Upkeep)
            {
                continue;
            }

            if (shard.Waiters.Count > 0)
            {
                shard.Waiters.Offer(entry.NameSpan, entry.IsCounted ? data.Types.TypeOf(entry) : null);
            }

            if (cause == ChangeCause.Sweep)
            {
                shard.Watches.ChangeExisting(entry.NameSpan);
                continue;
            }

            if (digests?.GetValueOrDefault(entry) == 0)
            {
                // What the peer brought was known, or nobody sees it.
                continue;
            }

            effects.Changed.Add(new TouchedKey(entry, existed));
            if (shard.Watches.Count > 0)
            {
                TellWatches(shard, new TouchedKey(entry, existed), cause, call);
            }
        }

        for (int i = 0; i < effects.Tombstones.Count && cause != ChangeCause.Upkeep; i++)
        {
            data.Tombstones.Add(new Tombstone(effects.Tombstones[i].Entry, effects.Tombstones[i].Suffix));
        }

        if (cause != ChangeCause.Replay && mayEvict)
        {
            KeepMemory(effects.Touched);
        }

        if (cause != ChangeCause.Client)
        {
            data.Room.PaceThread();
        }

        effects.Reset();
        if (cause is ChangeCause.Peer or ChangeCause.Departure && effects.Changed.Count > 0)
        {
            Tell(effects.Changed, cause, writer);
        }
        else if (_peers.ReportsWrites && call is { Dot.Stamp.Value: > 0 })
        {
            _peers.TellWrites(effects.Changed, isOfPeer: false, writer);
        }
    }

    /// <summary>Concludes the end of an expired key, and notifies clients if they have counted it until now.</summary>
    /// <param name="effects">The removal.</param>
    /// <param name="entry">The key.</param>
    /// <param name="ofCall">Collects the notifications of the running call; null to send them at once.</param>
    public void ConcludeExpiry(CallEffects effects, KeyEntry entry, CallNotices? ofCall = null)
    {
        bool wasCounted = entry.IsCounted;
        Conclude(effects, ChangeCause.Expiry);
        if (!wasCounted)
        {
            return;
        }

        data.ShardOf(entry.Partition).Expired++;
        CallNotices notices = ofCall ?? new CallNotices(notifications);
        notices.AddExpired(entry);
        if (ofCall is null)
        {
            notices.Tell(by: null, hasFlushed: false);
        }
    }

    /// <summary>The same for a key that stays, because another node may still renew it.</summary>
    public void Retain(CallEffects effects, KeyEntry entry, CallNotices? ofCall = null)
    {
        entry.AnnouncedThrough = entry.Deadline;
        effects.Touch(entry);
        effects.Tombstones.Add((entry, Tombstones.Expired));
        ConcludeExpiry(effects, entry, ofCall);
    }

    /// <summary>Notifies Redis replicas and tracking clients of a peer's flush.</summary>
    /// <param name="emptied">The spaces that it dropped whole.</param>
    public void ConcludeFlush(List<int> emptied)
    {
        emptied.ForEach(space => PropagateFlush?.Invoke(space));
        notifications.Raise(by: null, hasFlushed: true, [], []);
    }

    /// <summary>Takes the hidden keys out of a change: nobody is notified of them.</summary>
    private void SettleHidden(List<KeyEntry> touched, EngineCall? call, bool mayEvict)
    {
        for (int i = touched.Count - 1; i >= 0; i--)
        {
            if (touched[i] is { IsHidden: true } entry)
            {
                touched.RemoveAt(i);
                Shard shard = data.ShardOf(entry.Partition);
                data.Resident.Settle(shard, entry);
                call?.NoteWritten(entry);
                if (touched.Count == 0 && mayEvict)
                {
                    data.Memory.EvictExcess(shard);
                }
            }
        }
    }

    private static ChangeCauses CauseForModules(ChangeCause cause, EngineCall? call) => cause switch
    {
        ChangeCause.Client when call!.Session is NodeSession { IsEvictor: true } => ChangeCauses.Eviction,
        ChangeCause.Client when call.Session is not null => ChangeCauses.Command,
        ChangeCause.Client or ChangeCause.Expiry => ChangeCauses.Expiry,
        ChangeCause.Replay => ChangeCauses.Recovery,
        _ => ChangeCauses.Replication,
    };

    /// <summary>A key that is gone has changed for those who saw it. For the others it has if a call made and deleted it.</summary>
    private static void TellWatches(Shard shard, TouchedKey key, ChangeCause cause, EngineCall? call)
    {
        if (!key.Entry.IsCounted && (key.Existed || call is null))
        {
            shard.Watches.ChangeExisting(key.Entry.NameSpan);
        }
        else if (cause != ChangeCause.Expiry)
        {
            shard.Watches.Change(key.Entry.NameSpan);
        }
    }

    private void KeepMemory(List<KeyEntry> entries)
    {
        Shard? last = null;
        for (int i = 0; i < entries.Count; i++)
        {
            Shard shard = data.ShardOf(entries[i].Partition);
            if (!ReferenceEquals(shard, last) || i % KeysPerUnload == 0)
            {
                data.Memory.EvictExcess(shard);
                last = shard;
            }
        }
    }

    /// <summary>Tells clients of what none of them did.</summary>
    private void Tell(List<TouchedKey> changed, ChangeCause cause, ushort writer)
    {
        if (notifications.Observer.IsWatching)
        {
            notifications.Observer.Changed(by: null, changed.ConvertAll(static key => key.Entry.NameSpan.ToArray()));
        }

        if (cause == ChangeCause.Peer && (notifications.IncludesRemote || _peers.ReportsWrites))
        {
            _peers.TellWrites(changed, isOfPeer: true, writer);
        }
    }
}

/// <summary>A key that a change has touched.</summary>
/// <param name="Entry">The key.</param>
/// <param name="Existed">Whether it existed before.</param>
internal readonly record struct TouchedKey(KeyEntry Entry, bool Existed)
{
    /// <summary>Whether the change made it.</summary>
    public bool IsNew => !Existed && Entry.IsCounted;
}
