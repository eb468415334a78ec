using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Asks owners about keys that are used for the first time. One question is under way to each, and what calls want
/// meanwhile goes into the next. If an owner is late, its keys go to a better one. A call that gets no answer fetches its key.
/// </summary>
/// <remarks>Any thread may ask and take answers, for to wake that of the protocols costs more than a glance.</remarks>
internal sealed class UncachedReader(
    IReplica replica, ReadOptions options, Queue<Outgoing> outbox, LeaseTable table, LockTable locks, ReplicaChoice replicas)
{
    private readonly Lock _lock = new();
    private readonly List<Owner> _owners = [];
    private readonly RecentKeys _recent = new(options.RecentKeysMax);
    private readonly ConcurrentQueue<Outgoing> _unsent = new();
    private readonly ConcurrentQueue<KeyName> _written = new();
    private readonly List<LeaseSource> _askedByCall = [];
    private uint _lastId;
    private int _waiting;

    /// <summary>Sends from any thread; without it questions wait for the next tick.</summary>
    public Action<Outgoing>? SendAtOnce { get; set; }

    /// <summary>Keys that owners were asked about.</summary>
    public long Asked { get; private set; }

    public bool IsAwaited => Volatile.Read(ref _waiting) > 0;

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

    /// <summary>See <see cref="IKeyLeases.ReadUncached"/>.</summary>
    public void Glance(IReadOnlyList<KeyGlance> glances, CausalToken? token, Action<bool> done)
    {
        var call = new Call(token?.Clone(), done);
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
            _askedByCall.Clear();
            for (int i = 0; i < hashes.Length; i++)
            {
                Add(glances[i], hashes[i], call);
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
        GlanceMessages.Answer(question, replica.Copies, locks, answer => _unsent.Enqueue(new Outgoing(node, Lane.Prompt, answer)));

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
            foreach (Owner owner in _owners)
            {
                if (now - owner.Question?.AskedAt >= options.NextOwnerMilliseconds)
                {
                    owner.SilentUntil = now + options.SilenceMilliseconds;
                    replicas.Demote(owner.Source);
                    GiveUp(owner);
                }
                else if (now - owner.Question?.AskedAt >= replicas.HedgeAfter(owner.Source))
                {
                    Hedge(owner);
                }
            }
        }

        Send();
        while (SendAtOnce is null && _unsent.TryDequeue(out Outgoing question))
        {
            outbox.Enqueue(question);
        }
    }

    private void Add(KeyGlance glance, int hash, Call call)
    {
        byte[] name = glance.Key.Name;
        if (name.Length > Limits.GlancedBytesMax || !_recent.Add(hash) || table.Find(name, hash) is not null ||
            OwnerFor(glance, call) is not { } owner)
        {
            return;
        }

        Asked++;
        call.Left++;
        owner.Waiting.Enqueue(new Wanted(glance, call));
        if (!_askedByCall.Contains(owner.Source))
        {
            _askedByCall.Add(owner.Source);
        }

        if (glance.Replaces)
        {
            _written.Enqueue(glance.Key);
        }
    }

    /// <summary>A write prefers the coordinator: counters are changed there, and it is to replace all of that.</summary>
    private Owner? OwnerFor(KeyGlance glance, Call call) =>
        replicas.Nearest(glance.Key.Partition, prefersCoordinator: glance.Replaces, _askedByCall) is { } source &&
        Find(source.Node) is { } owner && owner.SilentUntil <= table.Now && table.HasPushed(source, glance.Key.Partition, call.Token)
            ? owner
            : null;

    /// <summary>Moves the keys of a late owner to responsive ones, where there are any.</summary>
    private void Hedge(Owner late)
    {
        replicas.Demote(late.Source);
        foreach (ref Wanted wanted in late.Question!.Keys.AsSpan())
        {
            // Its part of the late answer is discarded.
            wanted = TryMove(wanted, late) ? new Wanted(new KeyGlance(wanted.Glance.Key, replaces: false), Call: null) : wanted;
        }

        for (int left = late.Waiting.Count; left > 0; left--)
        {
            if (late.Waiting.Dequeue() is var wanted && !TryMove(wanted, late))
            {
                late.Waiting.Enqueue(wanted);
            }
        }

        _owners.ForEach(AskNext);
    }

    private bool TryMove(Wanted wanted, Owner late)
    {
        if (wanted.Call is null || OwnerFor(wanted.Glance, wanted.Call) is not { } other || !replicas.IsFaster(other.Source, late.Source))
        {
            return false;
        }

        other.Waiting.Enqueue(wanted);
        return true;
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

    private void Release(Call? call, bool mayRunHere)
    {
        if (call is not null && Interlocked.Decrement(ref call.Left) == 0)
        {
            Interlocked.Decrement(ref _waiting);
            call.Done(mayRunHere);
        }
    }

    private readonly record struct Wanted(KeyGlance Glance, Call? Call);

    private sealed record Question(uint Id, Origin Asker, long AskedAt, Wanted[] Keys);

    private sealed class Call(CausalToken? token, Action<bool> done)
    {
        /// <summary>Keys without an answer, and one more until all are asked for.</summary>
        public int Left = 1;

        public CausalToken? Token => token;

        public Action<bool> Done => done;
    }

    private sealed class Owner(LeaseSource source)
    {
        public LeaseSource Source => source;

        /// <summary>It has left a question unanswered, and gets no other until then.</summary>
        public long SilentUntil { get; set; }

        public Question? Question { get; set; }

        public Queue<Wanted> Waiting { get; } = new();
    }
}
