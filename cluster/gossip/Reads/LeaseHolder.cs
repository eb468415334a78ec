using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// The one who copies keys: joins what their owners tell, and keeps the leases as long as the keys are used. All that an
/// owner tells is joined causally with the owner's applied vector, so an old message does no harm; what might have been
/// missed ends the leases of its owner.
/// </summary>
internal sealed class LeaseHolder
{
    private readonly IReplica _replica;
    private readonly ReadOptions _options;
    private readonly Queue<Outgoing> _outbox;
    private readonly LeaseTable _table;
    private readonly PartitionKeeper _partitions;
    private readonly CausalBarrier _barrier;
    private readonly LeaseSources _sources;
    private readonly OwnerQuestions _questions;
    private readonly WholeLeases _wholes;
    private readonly CopyKeeper _keeper;
    private readonly LargeKeyHints _large;
    private readonly RecordWriter _message = new();

    public LeaseHolder(
        IReplica replica, ReadOptions options, Queue<Outgoing> outbox, LeaseTable table, PartitionKeeper partitions,
        CausalBarrier barrier, StrayCopies strays, ReplicaChoice replicas, LargeKeyHints large, Action wake)
    {
        (_replica, _options, _outbox, _table, _partitions) = (replica, options, outbox, table, partitions);
        (_barrier, _large) = (barrier, large);
        _sources = new LeaseSources(replica, options, replicas, partitions);
        _questions = new OwnerQuestions(replica, options, outbox, _sources, partitions, wake) { GiveUp = GoOnAlone };
        _wholes = new WholeLeases(replica, options, table, _questions);
        _keeper = new CopyKeeper(replica, options, table, partitions, strays, wake);
        Refreshes = new CacheRefreshes(table, options, outbox);
    }

    public CacheRefreshes Refreshes { get; }

    /// <summary>Keys that calls needed and for which no owner could be reached.</summary>
    public long AnsweredAlone { get; private set; }

    /// <summary>Questions to owners.</summary>
    public long Asked => _questions.Asked;

    /// <summary>Records that owners told of unasked.</summary>
    public long Told { get; private set; }

    /// <summary>Keys that calls wait for.</summary>
    public int Waiting => _questions.Waiting + Refreshes.Waiting;

    public void Follow(ClusterView view) => _sources.Follow(view);

    public LeaseSource SourceOf(ushort node) => _sources.Of(node);

    public void Connect(ushort node, long now, byte version)
    {
        _table.Forwarded.Forget(node);
        Refreshes.Forget(node);
        _sources.Of(node).Connect(now, version);
        foreach (LeaseSource source in _sources.All)
        {
            source.NotePushed(node, position: 0);
        }
    }

    public void Disconnect(ushort node)
    {
        LeaseSource source = _sources.Of(node);
        source.Disconnect(_table.Now);
        _questions.FailAll(source, _table.Now);
        ListenAnew(source, _table.Now);
    }

    /// <summary>Takes what an owner tells.</summary>
    public void Take(ushort node, ReadOnlySpan<byte> message, long now)
    {
        LeaseSource source = _sources.Of(node);
        LeaseNotes notes = source.SendsNotes ? LeaseNotes.Split(ref message) : LeaseNotes.Absent;
        var reader = new RecordReader(message);
        var kind = (MessageKind)reader.ReadByte();
        ulong number = reader.ReadUInt64();
        if (number <= source.LastNumber)
        {
            return;
        }

        bool isNext = number == source.LastNumber + 1;
        source.LastNumber = number;
        source.IsOwedTaken = true;
        source.Hear(now);
        _barrier.Observe(notes.Clock);
        if (!isNext)
        {
            source.BeginEpoch();
        }

        if (kind is MessageKind.Fetched or MessageKind.Fresh)
        {
            // Before the waiting call resumes.
            source.Progress = notes.Progress ?? source.Progress;
        }

        switch (kind)
        {
            case MessageKind.Fetched:
                FetchedMessage fetched = FetchedMessage.Read(ref reader, message, out ReadOnlySpan<byte> chunk);
                Join(source, fetched, chunk, notes, now);
                break;
            case MessageKind.Fresh:
                TakeFresh(source, reader.ReadUInt32(), notes, now);
                break;
            case MessageKind.TooLarge:
                TakeTooLarge(source, reader.ReadUInt32(), now);
                break;
            case MessageKind.Refused:
                _questions.Fail(source, reader.ReadUInt32(), now);
                break;
            case MessageKind.Changed:
                JoinChanges(source, ref reader, message, notes, now);
                break;
            case MessageKind.Updated:
                Refreshes.TakeAnswer(source, ref reader);
                break;
            case MessageKind.Ended:
                End(source, KeyNames.Read(ref reader), now);
                break;
        }

        source.Progress = notes.Progress ?? source.Progress;
        if (!isNext)
        {
            ListenAnew(source, now);
        }
    }

    public void Tick(long now)
    {
        while (_table.TryTakeRequest(out BringRequest? request))
        {
            foreach (KeyName key in request!.Keys)
            {
                Bring(key, request, now);
            }
        }

        _questions.Tick(now);
        Refreshes.Tick(now);
        _keeper.Tick(now, lease => _questions.Ask(lease, now), Release);
        _wholes.Tick(now);
        foreach (LeaseSource source in _sources.All.Where(source => source.IsOwedTaken))
        {
            source.IsOwedTaken = false;
            _message.Clear();
            _message.WriteByte((byte)MessageKind.Taken);
            _message.WriteUInt64(source.LastNumber);
            Send(source.Node);
        }
    }

    // ---- keys that calls need -------------------------------------------------------------------------------

    private void Bring(KeyName key, BringRequest request, long now)
    {
        if (_replica.Holdings.IsHeld(key.Partition))
        {
            request.Brought();
            return;
        }

        KeyLease lease = _table.GetOrAdd(key);
        lease.Use(now);
        lease.WantsPermit |= request.Options.Access != KeyAccess.ReadOnly;
        lease.WantsLarge |= !request.Options.SkipsLarge;
        if (!_table.IsValid(lease, now) || (request.Options.Access == KeyAccess.Write && !_table.MayWrite(lease, _replica.History.Clock.Last)))
        {
            // Nothing of it goes while it comes: the end of the fetch sets another time.
            lease.LookAt = long.MaxValue;
            _questions.Ask(lease, now, request);
        }
        else if (lease.Grant!.Source is { } source)
        {
            Refreshes.Add(source, key.Partition, request, now);
        }
        else
        {
            request.Brought();
        }
    }

    private void Join(LeaseSource source, in FetchedMessage fetched, ReadOnlySpan<byte> chunk, LeaseNotes notes, long now)
    {
        if (_questions.Find(source, fetched.Id) is not { Fetch.Lease: not null } question || fetched.Piece != question.Pieces)
        {
            return;
        }

        KeyFetch fetch = question.Fetch;
        if (!NameIn(chunk).SequenceEqual(fetch.Key.Name))
        {
            throw new RecordFormatException("a remote read returned the wrong key");
        }

        if (!IsBelieved(fetch.Key.Partition, fetched.Applied))
        {
            Doubt(source, fetch, now);
        }

        using IDisposable? frozen = _replica.Copies.Freeze(fetch.Key.Partition);
        Describe(fetch.Lease!, source, notes, group: 0);
        if (!TryJoin(fetch.Key.Partition, chunk, fetched.Applied))
        {
            _questions.Fail(source, fetched.Id, now);
            return;
        }

        if (++question.Pieces > fetch.Pieces)
        {
            (fetch.Pieces, fetch.HopefulUntil) = (question.Pieces, now + _options.AnswerMilliseconds);
        }

        fetch.NextAt = now + _options.NextOwnerMilliseconds;
        if (fetched.IsLast)
        {
            Confirm(source, fetched.Id, notes, now);
        }
    }

    /// <summary>An owner does not say that it has what was let go of here. If it still does not when it has taken in this
    /// node's journal, its vector has a hole that no stream closes: it has none under a new incarnation.</summary>
    private void Doubt(LeaseSource source, KeyFetch fetch, long now)
    {
        (long at, long position) = fetch.Doubt ??= (now, _replica.Copies.End);
        if (fetch.Waiting.Count > 0 && now - at >= _options.HoleMilliseconds && _barrier.IsWith(source.Node, position))
        {
            TakeIncarnation();
        }
    }

    private void TakeIncarnation() =>
        _replica.TakeIncarnation(checked((ushort)(_replica.Origin.Incarnation + 1)), isComplete: true);

    /// <summary>An owner has nothing to send.</summary>
    private void TakeFresh(LeaseSource source, uint id, LeaseNotes notes, long now)
    {
        if (_questions.Find(source, id) is { Fetch.Lease: { } lease } && !_sources.MayConfirm(source, lease.Key.Partition))
        {
            _questions.AskAgain(source, id, now);
        }
        else
        {
            Confirm(source, id, notes, now);
        }
    }

    private void TakeTooLarge(LeaseSource source, uint id, long now)
    {
        if (_questions.Find(source, id) is { Fetch: { Lease: { } lease } fetch })
        {
            _large.Add(lease.Key);
            Lapse(lease, now);
            Release(lease.Key, source);
            _questions.Finish(fetch);
        }
    }

    /// <summary>Records what multi-key reads need to know of a key that a replica has sent. Its partition is frozen.</summary>
    private void Describe(KeyLease lease, LeaseSource source, LeaseNotes notes, int group)
    {
        if (group < notes.Groups.Count)
        {
            _replica.History.AddTransactions(lease.Key, notes.Groups[group].Transactions);
            lease.Position = lease.PushedBy == source ? notes.Groups[group].Position : lease.Position;
        }
    }

    /// <summary>What is here is what the owner has.</summary>
    private void Confirm(LeaseSource source, uint id, LeaseNotes notes, long now)
    {
        if (_questions.Find(source, id) is not { } question)
        {
            return;
        }

        KeyFetch fetch = question.Fetch;
        if (question.Epoch != source.Epoch)
        {
            // Something it said in between was not heard.
            _questions.AskAgain(source, id, now);
            return;
        }

        source.Answered = (id, now);
        _questions.NoteWinner(question);
        long until = question.AskedAt + _options.LeaseMilliseconds;
        Grant grant = source.GrantFor(now, until, hasOwnPast: question.HasPastOf == _replica.Origin);
        if (fetch.Lease is not { } lease)
        {
            _wholes.Keep(fetch.Key.Partition, grant with { WritableThrough = notes.WritableThrough }, now);
        }
        else
        {
            if (fetch.Waiting.Count > 0)
            {
                // A large key may have been on its way for longer than idle ones stay.
                lease.Use(now);
            }

            using (_replica.Copies.Freeze(lease.Key.Partition))
            {
                (lease.Grant, lease.PushedBy, lease.WritableThrough) = (grant, source, notes.WritableThrough);
                Describe(lease, source, notes, group: 0);
            }

            if (!lease.WantsLarge)
            {
                _large.Remove(lease.Key);
            }

            _keeper.LookAt(lease, until - _options.RenewBeforeMilliseconds);
            _wholes.Consider(lease.Key.Partition, now);
        }

        _questions.Finish(fetch);
    }

    /// <summary>No owner can be reached: for a moment what is here counts, or the key is only written. This node may
    /// have dropped what it wrote of the key, and must not add to sums it does not know: it goes on under a new
    /// incarnation.</summary>
    private void GoOnAlone(KeyFetch fetch, long now)
    {
        if (fetch is { Lease: { } lease, Waiting.Count: > 0 })
        {
            AnsweredAlone += fetch.Waiting.Count;
            if (_replica.Copies.DroppedThrough(lease.Key.Partition) > Stamp.Zero)
            {
                TakeIncarnation();
            }

            lease.Grant = new Grant(Source: null, Epoch: 0, now, now + _options.AloneMilliseconds)
            {
                IsBlind = _partitions.AwaitsOwners,
            };
        }

        if (fetch.Lease is { } copy)
        {
            _keeper.LookAt(copy, now + _options.AloneMilliseconds);
        }

        _questions.Finish(fetch);
    }

    // ---- what is told unasked -------------------------------------------------------------------------------

    private void JoinChanges(LeaseSource source, ref RecordReader reader, ReadOnlySpan<byte> message, LeaseNotes notes, long now)
    {
        for (int group = 0, groups = reader.ReadUInt16(); group < groups; group++)
        {
            ushort partition = PartitionCodec.Partition(ref reader);
            VersionVector applied = Vectors.Read(ref reader, message);

            // What one command or transaction wrote there appears at one moment.
            using IDisposable? frozen = _replica.Copies.Freeze(partition);
            for (int chunks = reader.ReadUInt16(); chunks > 0; chunks--)
            {
                ReadOnlySpan<byte> chunk = reader.ReadBytes(reader.ReadLength());
                if (_table.Find(NameIn(chunk)) is { } lease && (lease.Grant?.Source == source || _questions.IsAsked(source, lease)))
                {
                    Told++;
                    Describe(lease, source, notes, group);
                    if (!TryJoin(partition, chunk, applied))
                    {
                        Lapse(lease, now);
                    }
                }
            }
        }
    }

    /// <summary>An owner ends leases.</summary>
    private void End(LeaseSource source, KeyName[] keys, long now)
    {
        foreach (KeyName key in keys)
        {
            if (_table.Find(key.Name) is { } lease && lease.Grant?.Source == source)
            {
                Lapse(lease, now);
            }
        }
    }

    private void Lapse(KeyLease lease, long now)
    {
        lease.Grant = null;
        _keeper.LookAt(lease, now);
    }

    /// <summary>Joins what an owner has of a key, if it has all that was let go of here.</summary>
    private bool TryJoin(ushort partition, ReadOnlySpan<byte> chunk, VersionVector applied) =>
        IsBelieved(partition, applied) && _replica.Partitions.Join(partition, chunk, applied) == ApplyOutcome.Applied;

    private bool IsBelieved(ushort partition, VersionVector applied) =>
        applied[_replica.Origin] >= _replica.Copies.DroppedThrough(partition);

    /// <summary>The key a chunk is of.</summary>
    private static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> chunk)
    {
        var reader = new RecordReader(chunk);
        int length = reader.ReadLength();
        reader.ReadBytes(length);
        return chunk[(reader.Position - length)..reader.Position];
    }

    // ---- the end of leases ----------------------------------------------------------------------------------

    /// <summary>The leases of an owner no longer count: what somebody waits for is leased anew.</summary>
    private void ListenAnew(LeaseSource source, long now)
    {
        foreach (KeyLease lease in _table.All)
        {
            if (lease.Grant?.Source == source && _replica.Copies.IsAwaited(lease.Key.Partition, lease.Key.Name))
            {
                _questions.Ask(lease, now);
            }
        }
    }

    private void Release(KeyName key, Grant? grant) => Release(key, grant?.Source);

    private void Release(KeyName key, LeaseSource? source)
    {
        if (source is { IsConnected: true })
        {
            _message.Clear();
            _message.WriteByte((byte)MessageKind.Released);
            KeyNames.Write(_message, [key]);
            Send(source.Node);
        }
    }

    private void Send(ushort node) => _outbox.Enqueue(new Outgoing(node, Lane.Prompt, _message.ToArray()));
}
