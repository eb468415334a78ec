using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Asks owners for keys, and for leases on whole partitions: the first one, another as well when that one is slow, the next
/// when one cannot answer. While owners change nobody may be able to, so that they are looked for anew for a while.
/// </summary>
internal sealed class OwnerQuestions(
    IReplica replica, ReadOptions options, Queue<Outgoing> outbox, LeaseSources sources, PartitionKeeper partitions,
    CausalBarrier barrier, Action wake)
{
    private readonly Dictionary<KeyLease, KeyFetch> _keys = [];
    private readonly Dictionary<ushort, KeyFetch> _partitions = [];
    private readonly Dictionary<uint, OwnerQuestion> _asked = [];
    private readonly PriorityQueue<KeyFetch, long> _slow = new();
    private readonly Queue<KeyFetch> _awaitingStore = new();
    private readonly Queue<Outgoing> _behindStreams = new();
    private uint _lastId;

    /// <summary>Questions to owners.</summary>
    public long Asked { get; private set; }

    /// <summary>Keys that calls wait for.</summary>
    public int Waiting => _keys.Values.Sum(fetch => fetch.Waiting.Count);

    /// <summary>Told of what no owner could answer; <see cref="Finish"/> has to follow, unless it returns false.</summary>
    public required Func<KeyFetch, long, bool> TryGiveUp { private get; init; }

    /// <summary>Asks for a key, unless that is under way.</summary>
    /// <param name="lease">The key.</param>
    /// <param name="now">Milliseconds.</param>
    /// <param name="request">The call that waits for it, or null.</param>
    public void Ask(KeyLease lease, long now, BringRequest? request = null)
    {
        bool isNew = !_keys.TryGetValue(lease, out KeyFetch? fetch);
        if (fetch is null)
        {
            ushort partition = lease.Key.Partition;
            lease.IsFetching = true;
            fetch = new KeyFetch(lease.Key, lease, sources.ToAsk(partition, lease.Grant?.Source), sources.PatienceFor(partition, now))
            {
                HopefulUntil = now + options.AnswerMilliseconds,
            };
            _keys.Add(lease, fetch);
        }

        if (request is not null)
        {
            fetch.Waiting.Add(request);
        }

        if (isNew)
        {
            AskNext(fetch, now);
        }
    }

    /// <summary>Asks for a lease on a whole partition, unless that is under way.</summary>
    public void AskForWhole(ushort partition, long now)
    {
        if (!_partitions.ContainsKey(partition))
        {
            var fetch = new KeyFetch(new KeyName(partition, []), lease: null, sources.ToAsk(partition), patientUntil: now)
            {
                HopefulUntil = now + options.AnswerMilliseconds,
            };
            _partitions.Add(partition, fetch);
            AskNext(fetch, now);
        }
    }

    /// <summary>A question that an owner was asked and that is still open; null when there is none.</summary>
    public OwnerQuestion? Find(LeaseSource source, uint id) =>
        _asked.TryGetValue(id, out OwnerQuestion? question) && question.Owner == source ? question : null;

    /// <summary>Whether an owner was asked for a key and has not answered in full.</summary>
    public bool IsAsked(LeaseSource source, KeyLease lease) =>
        _keys.TryGetValue(lease, out KeyFetch? fetch) && fetch.Asked.Exists(id => Find(source, id) is not null);

    /// <summary>An owner cannot answer: the next one is asked.</summary>
    public void Fail(LeaseSource source, uint id, long now)
    {
        if (Find(source, id) is { } question)
        {
            _asked.Remove(id);
            if (source.IsConnected)
            {
                question.Fetch.Hope(now + options.PatienceMilliseconds);
            }

            AskNext(question.Fetch, now);
        }
    }

    /// <summary>An answer does not count, and its owner is asked once more, behind the others.</summary>
    public void AskAgain(LeaseSource source, uint id, long now)
    {
        Find(source, id)?.Fetch.Owners.Enqueue(source.Node);
        Fail(source, id, now);
    }

    /// <summary>Demotes the owner that was asked first, if another one has answered before it.</summary>
    public void NoteWinner(OwnerQuestion winner)
    {
        if (_asked.GetValueOrDefault(winner.Fetch.Asked[0]) is { } first && first.Owner != winner.Owner)
        {
            sources.Replicas.Demote(first.Owner);
        }
    }

    /// <summary>An owner is gone.</summary>
    public void FailAll(LeaseSource source, long now)
    {
        foreach (uint id in _asked.Where(asked => asked.Value.Owner == source).Select(asked => asked.Key).ToArray())
        {
            Fail(source, id, now);
        }
    }

    /// <summary>What was asked for is known: calls that wait for it go on.</summary>
    public void Finish(KeyFetch fetch)
    {
        fetch.IsOver = true;
        fetch.Kept?.Dispose();
        fetch.Asked.ForEach(id => _asked.Remove(id));
        if (fetch.Lease is { } lease)
        {
            _keys.Remove(lease);
            lease.IsFetching = false;
        }
        else
        {
            _partitions.Remove(fetch.Key.Partition);
        }

        fetch.Waiting.ForEach(request => request.Brought());
    }

    /// <summary>Sends the questions that had to follow a blind write, now that the replication streams have had their turn.</summary>
    public void SendDeferred()
    {
        while (_behindStreams.TryDequeue(out Outgoing question))
        {
            outbox.Enqueue(question);
        }
    }

    public void Tick(long now)
    {
        for (int left = _awaitingStore.Count; left > 0; left--)
        {
            AskNext(_awaitingStore.Dequeue(), now);
        }

        while (_slow.TryPeek(out KeyFetch? slow, out long at) && at <= now)
        {
            _slow.Dequeue();
            if (!slow.IsOver && now < slow.NextAt)
            {
                _slow.Enqueue(slow, slow.NextAt);
            }
            else if (!slow.IsOver && IsInLine(slow, now))
            {
                slow.HopefulUntil = now + options.AnswerMilliseconds;
                Wait(slow, now + options.NextOwnerMilliseconds);
            }
            else if (!slow.IsOver)
            {
                AskNext(slow, now);
            }
        }
    }

    /// <summary>Whether an owner is busy answering what it was asked before. To ask again would make its line longer.
    /// </summary>
    private bool IsInLine(KeyFetch fetch, long now) => fetch.Asked is [uint id, ..] &&
        _asked.TryGetValue(id, out OwnerQuestion? question) && question.Owner.Answered is var (answered, at) &&
        (int)(id - answered) > 0 && at > question.AskedAt && now - at < options.PatienceMilliseconds;

    /// <summary>Asks the next owner, waits a last time for those that were asked, or looks for owners anew.</summary>
    private void AskNext(KeyFetch fetch, long now)
    {
        if (fetch.IsOver)
        {
            return;
        }

        using var locked = new PartitionLock(replica.Copies, fetch.Key.Partition);
        if (!locked.IsHeld || fetch.Lease?.Trim is { IsCompleted: false })
        {
            // The owners are not to blame for this delay.
            fetch.HopefulUntil = Math.Max(fetch.HopefulUntil, now + options.PatienceMilliseconds);
            _awaitingStore.Enqueue(fetch);
            return;
        }

        if (now >= Math.Max(fetch.HopefulUntil, fetch.PatientUntil) && options.Fault != ReadFault.WaitForEver)
        {
            GiveUp(fetch, now);
            return;
        }

        if (fetch is { Lease: not null, Owners.Count: > 0 } && !(fetch.Kept ??= replica.Copies.Keep(fetch.Key.Partition, fetch.Key.Name, wake)).IsHere)
        {
            _awaitingStore.Enqueue(fetch);
            return;
        }

        if (partitions.AwaitsOwners && partitions.IsOutOfReach(fetch.Key.Partition))
        {
            GiveUp(fetch, now);
            return;
        }

        while (fetch.Owners.TryDequeue(out ushort node))
        {
            if (sources.Of(node) is { IsConnected: true } owner)
            {
                Ask(fetch, owner, now);
                return;
            }
        }

        // Who is connected and has not answered is busy.
        bool isOpen = fetch.Asked.Exists(_asked.ContainsKey);
        if (now < fetch.NextAt && isOpen)
        {
            Wait(fetch, fetch.NextAt);
        }
        else if (now < fetch.PatientUntil || isOpen)
        {
            fetch.Owners = sources.ToAsk(fetch.Key.Partition);
            Wait(fetch, now + options.RetryMilliseconds);
        }
        else
        {
            GiveUp(fetch, now);
        }
    }

    private void GiveUp(KeyFetch fetch, long now)
    {
        if (!TryGiveUp(fetch, now))
        {
            _awaitingStore.Enqueue(fetch);
        }
    }

    private void Wait(KeyFetch fetch, long until)
    {
        // Thousands of fetches may wait for a slow owner. The join loads the copy again if necessary.
        fetch.Kept?.Dispose();
        (fetch.Kept, fetch.NextAt) = (null, until);
        _slow.Enqueue(fetch, until);
    }

    private void Ask(KeyFetch fetch, LeaseSource owner, long now)
    {
        Asked++;
        uint id = ++_lastId;
        ulong hash = fetch.Kept is { HasFailed: false } && sources.MayConfirm(owner, fetch.Key.Partition)
            ? replica.Copies.HashOf(fetch.Key.Partition, fetch.Key.Name)
            : 0;
        FetchScope scope = fetch.Lease is null ? FetchScope.Partition
            : hash == 0 ? FetchScope.Key
            : FetchScope.KeyUnlessSame;
        bool skipsLarge = fetch.Lease is { WantsLarge: false } && !replica.Copies.IsAwaited(fetch.Key.Partition, fetch.Key.Name);
        _asked.Add(id, new OwnerQuestion(fetch, owner, now)
        {
            SkipsLarge = skipsLarge,
            HasPastOf = partitions.HasOwnPast(owner.Node, fetch.Key.Partition) ? replica.Origin : null,
        });
        fetch.Asked.Add(id);

        // Owners that are slow would get slower if they had to send a large key again and again.
        int open = fetch.Asked.Count(_asked.ContainsKey);
        bool isFirstRead = fetch is { Asked.Count: 1, Owners.Count: > 0, Lease.Grant: null };
        long patience = isFirstRead ? sources.Replicas.HedgeAfter(owner) : open * options.NextOwnerMilliseconds;
        Wait(fetch, Math.Min(now + patience, Math.Max(now + 1, fetch.HopefulUntil)));
        var message = new FetchMessage(id, scope, hash, fetch.Key)
        {
            IsReadOnly = fetch.Lease is { WantsPermit: false },
            SkipsLarge = skipsLarge,
        };
        var outgoing = new Outgoing(owner.Node, Lane.Prompt, message.Write());
        if (fetch.Lease is { HasBlindWrite: true })
        {
            barrier.HurryTo(owner.Node);
            _behindStreams.Enqueue(outgoing);
        }
        else
        {
            outbox.Enqueue(outgoing);
        }
    }
}
