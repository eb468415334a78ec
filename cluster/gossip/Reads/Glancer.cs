using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Asks owners about keys that are used for the first time. One question is under way to each, and what calls want
/// meanwhile goes into the next. Nothing is tried twice: who gets no answer copies the key, which knows what to do about that.
/// </summary>
/// <remarks>Any thread may ask and take answers, for to wake that of the protocols costs more than a glance.</remarks>
internal sealed class Glancer(IReplica replica, ReadOptions options, Queue<Outgoing> outbox, LeaseTable table, PartitionKeeper partitions)
{
    private readonly Lock _lock = new();
    private readonly List<Owner> _owners = [];
    private readonly RecentKeys _recent = new(options.RecentKeysMax);
    private readonly ConcurrentQueue<Outgoing> _unsent = new();
    private readonly ConcurrentQueue<KeyName> _written = new();
    private volatile OwnerTable _placement = OwnerTable.Empty;
    private uint _lastId;
    private int _waiting;

    /// <summary>Sends from any thread; without it questions wait for the next tick.</summary>
    public Action<Outgoing>? SendAtOnce { get; set; }

    /// <summary>Keys that owners were asked about.</summary>
    public long Asked { get; private set; }

    public bool IsAwaited => Volatile.Read(ref _waiting) > 0;

    public void Follow(ClusterView view) => _placement = view.Owners;

    public void Connect(LeaseSource source)
    {
        Disconnect(source.Node);
        lock (_lock)
        {
            _owners.Add(new Owner(source));
        }
    }

    public void Disconnect(ushort node)
    {
        lock (_lock)
        {
            if (Find(node) is { } owner)
            {
                _owners.Remove(owner);
                GiveUp(owner);
            }
        }
    }

    /// <summary>See <see cref="IKeyLeases.Glance"/>.</summary>
    public void Glance(IReadOnlyList<KeyGlance> glances, long mark, Action<bool> done)
    {
        var call = new Call(done);
        Interlocked.Increment(ref _waiting);
        Span<int> hashes = glances.Count <= GlanceMessages.KeysMax ? stackalloc int[glances.Count] : new int[glances.Count];
        for (int i = 0; i < hashes.Length; i++)
        {
            hashes[i] = table.HashOf(glances[i].Key.Name);
        }

        table.Fetch(hashes);
        lock (_lock)
        {
            _recent.Fetch(hashes);
            for (int i = 0; i < hashes.Length; i++)
            {
                Add(glances[i], hashes[i], mark, call);
            }

            foreach (Owner owner in _owners)
            {
                AskNext(owner);
            }
        }

        Send();
        Release(call, mayRunHere: false);
    }

    /// <summary>Answers a peer where the transport does not; it goes out with a tick.</summary>
    /// <exception cref="RecordFormatException">That is no question.</exception>
    public void Answer(ushort node, byte[] question) =>
        GlanceMessages.Answer(question, replica.Copies, answer => _unsent.Enqueue(new Outgoing(node, Lane.Prompt, answer)));

    /// <summary>Takes an answer.</summary>
    /// <param name="node">Whose.</param>
    /// <param name="answer">It is kept.</param>
    /// <param name="mayRunHere">Whether calls may go on on this thread.</param>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public void Take(ushort node, byte[] answer, bool mayRunHere)
    {
        var reader = new RecordReader(answer);
        reader.ReadByte();
        if (TakeQuestion(node, reader.ReadUInt32()) is not { } question)
        {
            return;
        }

        try
        {
            Send();
            foreach (Wanted wanted in question.Keys)
            {
                GlanceMessages.Read(ref reader, answer, question.Asker, replica.Copies, wanted.Glance);
            }
        }
        finally
        {
            Release(question.Keys, mayRunHere);
        }
    }

    /// <summary>Takes a key that a call may have written after a glance: that leaves a copy here.</summary>
    public bool TryTakeWritten(out KeyName key) => _written.TryDequeue(out key);

    public void Tick(long now)
    {
        lock (_lock)
        {
            foreach (PeerHoldings peer in partitions.Peers)
            {
                Find(peer.Node)?.Holding = peer is { IsServing: true, Lacks: null } ? peer.Holding : null;
            }

            foreach (Owner owner in _owners)
            {
                if (now - owner.Question?.AskedAt >= options.NextOwnerMilliseconds)
                {
                    owner.SilentUntil = now + options.SilenceMilliseconds;
                    GiveUp(owner);
                }
            }
        }

        while (SendAtOnce is null && _unsent.TryDequeue(out Outgoing question))
        {
            outbox.Enqueue(question);
        }
    }

    private void Add(KeyGlance glance, int hash, long mark, Call call)
    {
        (ushort partition, byte[] name) = glance.Key;
        if (name.Length > Limits.GlancedBytesMax || !_recent.Add(hash) || table.Find(name, hash) is not null ||
            OwnerFor(glance, call) is not { } owner || owner.SilentUntil > table.Now || !table.HasTold(owner.Source, partition, mark))
        {
            return;
        }

        Asked++;
        call.Left++;
        owner.LastCall = call;
        owner.Waiting.Enqueue(new Wanted(glance, call));
        if (glance.Replaces)
        {
            _written.Enqueue(glance.Key);
        }
    }

    /// <summary>The first owner that serves and has caught up: counters are changed there, and a write is to replace all of
    /// that. A read rather takes one that its call asks anyway, for a message costs more than all its keys.</summary>
    private Owner? OwnerFor(KeyGlance glance, Call call)
    {
        Owner? first = null;
        ushort partition = glance.Key.Partition;
        foreach (ushort node in _placement.Of(partition))
        {
            if (Find(node) is { Holding: { } holding } owner && holding.Held.Contains(partition) && holding.Whole.Contains(partition))
            {
                if (glance.Replaces || owner.LastCall == call)
                {
                    return owner;
                }

                first ??= owner;
            }
        }

        return first;
    }

    private Owner? Find(ushort node)
    {
        foreach (Owner owner in _owners)
        {
            if (owner.Source.Node == node)
            {
                return owner;
            }
        }

        return null;
    }

    private Question? TakeQuestion(ushort node, uint id)
    {
        lock (_lock)
        {
            Owner? owner = Find(node);
            owner?.SilentUntil = 0;
            if (owner?.Question is not { } question || question.Id != id)
            {
                return null;
            }

            owner.Question = null;
            AskNext(owner);
            return question;
        }
    }

    private void AskNext(Owner owner)
    {
        if (owner.Question is not null || owner.Waiting.Count == 0)
        {
            return;
        }

        var keys = new Wanted[Math.Min(owner.Waiting.Count, GlanceMessages.KeysMax)];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i] = owner.Waiting.Dequeue();
        }

        Question question = owner.Question = new Question(++_lastId, replica.Origin, table.Now, keys);
        _unsent.Enqueue(new Outgoing(
            owner.Source.Node, Lane.Prompt, GlanceMessages.Ask(question.Id, question.Asker, keys.Select(static key => key.Glance))));
    }

    private void Send()
    {
        while (SendAtOnce is { } send && _unsent.TryDequeue(out Outgoing question))
        {
            send(question);
        }
    }

    private void GiveUp(Owner owner)
    {
        Release([.. owner.Question?.Keys ?? [], .. owner.Waiting], mayRunHere: false);
        owner.Question = null;
        owner.Waiting.Clear();
    }

    private void Release(Wanted[] keys, bool mayRunHere)
    {
        foreach (Wanted wanted in keys)
        {
            Release(wanted.Call, mayRunHere);
        }
    }

    private void Release(Call call, bool mayRunHere)
    {
        if (Interlocked.Decrement(ref call.Left) == 0)
        {
            Interlocked.Decrement(ref _waiting);
            call.Done(mayRunHere);
        }
    }

    private readonly record struct Wanted(KeyGlance Glance, Call Call);

    private sealed record Question(uint Id, Origin Asker, long AskedAt, Wanted[] Keys);

    private sealed class Call(Action<bool> done)
    {
        /// <summary>Keys without an answer, and one more until all are asked for.</summary>
        public int Left = 1;

        public Action<bool> Done => done;
    }

    private sealed class Owner(LeaseSource source)
    {
        public LeaseSource Source => source;

        /// <summary>What it has; null while it is not to be asked.</summary>
        public Holding? Holding { get; set; }

        /// <summary>It has left a question unanswered, and gets no other until then.</summary>
        public long SilentUntil { get; set; }

        /// <summary>The last call that had a key for it.</summary>
        public Call? LastCall { get; set; }

        public Question? Question { get; set; }

        public Queue<Wanted> Waiting { get; } = new();
    }
}
