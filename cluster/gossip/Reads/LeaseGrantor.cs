using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// The one who is asked: sends keys of partitions it holds, remembers who copied them, and reads in its own journal what
/// happens to them, by whomever. A holder is not told of its own writes.
/// <para>
/// It tells how a changed record is, with its applied vector, and not what was written: joined causally that says the
/// same, removals included, whatever the holder has missed, and needs the holder to remember nothing.
/// </para>
/// </summary>
internal sealed class LeaseGrantor(
    IReplica replica, ReadOptions options, Queue<Outgoing> outbox, long seed, CausalBarrier barrier, RegionPeers peers,
    DistributedLocks locks, WritePermits permits, Action wake)
{
    private const int EndedAtOnce = 1024;

    private readonly LeaseRegistry _registry = new(seed);
    private readonly SortedList<ushort, Subscriber> _subscribers = [];
    private readonly HashSet<Subscriber> _overrun = [];
    private PartitionSet _held = replica.Holdings.Held;
    private long _changesAt;
    private long _now;

    /// <summary>Leases given, on keys and on partitions.</summary>
    public int Leases => _registry.Count + _subscribers.Values.Sum(subscriber => subscriber.Partitions.Count);

    /// <summary>Whether there is more to send than one turn allows.</summary>
    public bool HasMore => _subscribers.Values.Any(subscriber => subscriber.HasMore);

    /// <summary>Keys that were asked for.</summary>
    public long Fetches { get; private set; }

    private bool HasLeases => _registry.Count > 0 || Leases > 0;

    public void Connect(ushort node) =>
        _subscribers[node] = new Subscriber(node, replica, options, outbox, ReadChanges, wake);

    public void Disconnect(ushort node)
    {
        if (_subscribers.Remove(node, out Subscriber? subscriber))
        {
            subscriber.Leave();
            _overrun.Remove(subscriber);
        }

        _registry.RemoveAll(node);
    }

    public void Take(ushort node, in FetchMessage fetch, long now)
    {
        Fetches++;
        Subscriber subscriber = _subscribers[node];
        ushort partition = fetch.Key.Partition;
        if (!replica.Holdings.IsHeld(partition))
        {
            subscriber.Answer(MessageKind.Refused, fetch.Id);
            return;
        }

        if (!HasLeases)
        {
            // Nobody needed to know what happened before.
            _changesAt = replica.Copies.End;
        }

        long until = now + options.LeaseMilliseconds;
        var permit = Stamp.FromUnixMilliseconds(replica.History.Clock.NowMilliseconds + options.LeaseMilliseconds);
        if (fetch.Scope == FetchScope.Partition)
        {
            permits.Extend(node, partition, permit);
            subscriber.Partitions[partition] = until;
            subscriber.Answer(MessageKind.Fresh, fetch.Id, permit);
            return;
        }

        // First the lease, then the look: what happens in between is told as well.
        if (!(subscriber.Partitions.TryGetValue(partition, out long told) && told >= until))
        {
            _registry.Grant(fetch.Key, node, until);
        }

        if (replica.Copies.ReadEarlyDeletes(partition, fetch.Key.Name).Count > 0)
        {
            // They travel with changes only, and those go before the key.
            Note(subscriber, new ChangedKey(partition, fetch.Key.Name), record: default);
        }

        bool mayWrite = !fetch.IsReadOnly && locks.TryPermit(node, WritePermits.IdOf(partition, fetch.Key.Name), permit);
        subscriber.Serve(fetch, mayWrite ? permit : Stamp.Zero);
    }

    public void Take(ushort node, UpdateMessage update, long now) => _subscribers[node].Refreshes.Add(update, now);

    /// <summary>Whether a subscriber has yet to be sent changes in some partitions.</summary>
    public bool HasUnpushed(ushort node, ushort[] partitions)
    {
        ReadChanges();
        return _overrun.Contains(_subscribers[node]) || Array.Exists(partitions, _subscribers[node].HasUnpushed);
    }

    public void Taken(ushort node, ulong number) => _subscribers[node].Taken(number);

    public void Release(ushort node, KeyName[] keys)
    {
        foreach (KeyName key in keys)
        {
            _registry.Release(key.Name, node);
        }
    }

    /// <summary>A record has changed, or may have in copies.</summary>
    public void Note(Origin origin, ChangedKey key, ReadOnlySpan<byte> record)
    {
        if (key.Partition >= Abstractions.Limits.Partitions)
        {
            // Everything was deleted.
            _overrun.UnionWith(_subscribers.Values);
            return;
        }

        foreach ((ushort node, long until) in _registry.HoldersOf(key.Name))
        {
            if (node != origin.Node && until >= _now)
            {
                Note(_subscribers[node], key, record);
            }
        }

        foreach (Subscriber subscriber in _subscribers.Values)
        {
            if (subscriber.Partitions.Count > 0 && subscriber.Node != origin.Node &&
                subscriber.Partitions.TryGetValue(key.Partition, out long until) && until >= _now)
            {
                Note(subscriber, key, record);
            }
        }
    }

    /// <summary>Has all copies of keys of some partitions compared at their next use.</summary>
    public void Doubt(PartitionSet partitions)
    {
        if (partitions.Count == 0)
        {
            return;
        }

        ResetWhere(partitions.Contains);
        foreach (KeyName key in _registry.KeysWhere(partitions.Contains))
        {
            foreach ((ushort node, _) in _registry.HoldersOf(key.Name))
            {
                _subscribers[node].Doubt(key);
            }
        }
    }

    public void Tick(long now)
    {
        _now = now;
        FollowHoldings();
        foreach (Subscriber subscriber in _subscribers.Values)
        {
            subscriber.Refreshes.FindApplied(barrier, now);
        }

        // In this order: all that is known to be applied lies in the part of the journal that is read.
        VersionVector? applied = HasLeases ? ReadApplied() : null;
        ReadChanges();
        PushProgress? progress = applied is null ? null : new PushProgress(_changesAt, applied);
        _overrun.UnionWith(_subscribers.Values.Where(static subscriber => subscriber.HasUnreadableChanges));
        foreach (Subscriber subscriber in _overrun)
        {
            Reset(subscriber);
        }

        _overrun.Clear();
        Forget(now);
        foreach (Subscriber subscriber in _subscribers.Values)
        {
            subscriber.HasLeases = _registry.CountOf(subscriber.Node) > 0 || subscriber.Partitions.Count > 0;
            subscriber.Tick(now, progress);
        }
    }

    private VersionVector ReadApplied()
    {
        var applied = new VersionVector();
        foreach (Origin writer in peers.Writers.Append(replica.Origin))
        {
            applied.Raise(writer, replica.History.AppliedOf(writer));
        }

        return applied;
    }

    /// <summary>Ends leases on what is held no more: no stream tells of its changes.</summary>
    private void FollowHoldings()
    {
        if (ReferenceEquals(_held, replica.Holdings.Held))
        {
            return;
        }

        _held = replica.Holdings.Held;
        foreach (KeyName key in _registry.KeysWhere(partition => !replica.Holdings.IsHeld(partition)))
        {
            End(key);
        }

        ResetWhere(partition => !replica.Holdings.IsHeld(partition));
    }

    /// <summary>Whoever has a lease on the whole of such a partition begins anew: its keys are not known.</summary>
    private void ResetWhere(Func<ushort, bool> partition)
    {
        foreach (Subscriber subscriber in _subscribers.Values.Where(subscriber => subscriber.Partitions.Keys.Any(partition)))
        {
            Reset(subscriber);
        }
    }

    /// <summary>Notes all that has changed by now for those who have copies of it.</summary>
    private void ReadChanges()
    {
        replica.Streams.ReportSkipped();
        long end = replica.Copies.End;
        while (_changesAt < end && HasLeases)
        {
            long next = replica.Copies.ReadChanges(_changesAt, options.ChangesBytes, Note);
            if (next < 0)
            {
                // The journal has gone on without it.
                _overrun.UnionWith(_subscribers.Values);
            }

            _changesAt = next > _changesAt ? next : end;
        }

        _changesAt = Math.Max(_changesAt, end);
    }

    private void Note(Subscriber subscriber, ChangedKey key, ReadOnlySpan<byte> record)
    {
        if (!subscriber.Note(key, record))
        {
            _overrun.Add(subscriber);
        }
    }

    /// <summary>Forgets leases that are over, and the oldest when there are too many.</summary>
    private void Forget(long now)
    {
        while (_registry.Oldest is { } oldest && oldest.Until < now)
        {
            _registry.Remove(oldest.Key.Name);
        }

        for (int i = 0; i < EndedAtOnce &&
            (_registry.Count > options.LeasesMax || _registry.NameBytes > options.LeasedNameBytesMax); i++)
        {
            End(_registry.Oldest!.Value.Key);
        }

        foreach (Subscriber subscriber in _subscribers.Values.Where(subscriber => subscriber.Partitions.Count > 0))
        {
            foreach ((ushort partition, long until) in subscriber.Partitions.ToArray())
            {
                if (until < now)
                {
                    subscriber.Partitions.Remove(partition);
                }
            }
        }
    }

    private void End(KeyName key)
    {
        foreach ((ushort node, _) in _registry.Remove(key.Name))
        {
            _subscribers[node].End([key]);
        }
    }

    private void Reset(Subscriber subscriber)
    {
        subscriber.Reset();
        _registry.RemoveAll(subscriber.Node);
    }
}
