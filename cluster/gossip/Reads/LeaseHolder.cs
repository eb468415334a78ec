using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;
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
        _questions = new OwnerQuestions(replica, options, outbox, _sources, partitions, barrier, wake) { TryGiveUp = TryGoOnAlone };
        _wholes = new WholeLeases(replica, options, table, _questions);
        _keeper = new CopyKeeper(replica, options, table, partitions, strays, wake);
        Refreshes = new CacheRefreshes(table, options, outbox);
    }

    public CacheRefreshes Refreshes { get; }

    /// <summary>Runs joins that may wait for the disk. By default the calling thread does.</summary>
    public ApplyQueues Applies
    {
        get => field ??= new ApplyQueues(_replica);
        set;
    }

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

    public void Connect(ushort node, long now)
    {
        _table.Forwarded.Forget(node);
        Refreshes.Forget(node);
        _sources.Of(node).Connect(now);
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
        LeaseNotes notes = LeaseNotes.Split(ref message);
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

        ApplyQueue queue = Applies.Of(node, Lane.Prompt);
        Handle(new LeaseMessage(source, queue, kind, queue.Retain(reader.ReadRest()), notes, isNext), now);
    }

    /// <summary>The replica's later messages wait until this one is concluded.</summary>
    private void Handle(LeaseMessage message, long now)
    {
        (LeaseSource source, LeaseNotes notes) = (message.Source, message.Notes);
        var reader = new RecordReader(message.Body.Span);
        switch (message.Kind)
        {
            case MessageKind.Fetched:
                JoinFetched(message, ref reader, now);
                return;
            case MessageKind.Fresh:
                uint id = reader.ReadUInt32();
                if (_questions.Find(source, id) is { Fetch.Lease: { IsUpdating: true } lease })
                {
                    message.Queue.Post(new ApplyJob(at => Handle(message, at)) { IsReady = () => !lease.IsUpdating }, now);
                    return;
                }

                TakeFresh(source, id, notes, now);
                break;
            case MessageKind.TooLarge:
                TakeTooLarge(source, reader.ReadUInt32(), now);
                break;
            case MessageKind.Refused:
                _questions.Fail(source, reader.ReadUInt32(), now);
                break;
            case MessageKind.Changed:
                JoinChanges(message, ref reader, now);
                return;
            case MessageKind.Updated:
                Refreshes.TakeAnswer(source, ref reader);
                break;
            case MessageKind.Ended:
                End(source, KeyNames.Read(ref reader), now);
                break;
        }

        Conclude(message, now);
    }

    private void Conclude(LeaseMessage message, long now)
    {
        message.Source.Progress = message.Notes.Progress ?? message.Source.Progress;
        if (!message.IsNext)
        {
            ListenAnew(message.Source, now);
        }
    }

    public void Tick(long now)
    {
        _questions.SendDeferred();
        while (_table.TryTakeRequest(out BringRequest? request))
        {
            _keeper.AdoptBlindWrites();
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
        request.Retain(lease);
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

    private void JoinFetched(LeaseMessage message, ref RecordReader reader, long now)
    {
        LeaseSource source = message.Source;
        FetchedMessage fetched = FetchedMessage.Read(ref reader, message.Body.Span, out ReadOnlySpan<byte> chunk);
        if (_questions.Find(source, fetched.Id) is not { Fetch.Lease: not null } question || fetched.Piece != question.Pieces)
        {
            Conclude(message, now);
            return;
        }

        KeyFetch fetch = question.Fetch;
        if (!NameIn(chunk).SequenceEqual(fetch.Key.Name))
        {
            throw new RecordFormatException("a remote read returned the wrong key");
        }

        if (question.SkipsLarge && !_replica.IsWritable)
        {
            // The disk is full. Forward the command as for a large key, and leave the reserve to commands that cannot be forwarded.
            TakeTooLarge(source, fetched.Id, now);
            Conclude(message, now);
            return;
        }

        if (!IsBelieved(fetch.Key.Partition, fetched.Applied))
        {
            Doubt(source, fetch, now);
        }

        if (LacksBlindWrite(source, fetch.Lease!, fetched.Applied))
        {
            _questions.Fail(source, fetched.Id, now);
            return;
        }

        var group = new CacheUpdate.Group(0, fetch.Key.Partition, fetched.Applied) { Chunks = { message.Slice(chunk) }, Leases = { fetch.Lease! } };
        Update(message, [group], now, at => TakePiece(question, fetched, group.IsJoined, message.Notes, at));
    }

    private void TakePiece(OwnerQuestion question, FetchedMessage fetched, bool isJoined, LeaseNotes notes, long now)
    {
        (LeaseSource source, KeyFetch fetch) = (question.Owner, question.Fetch);
        if (!isJoined)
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

    /// <summary>Whether an owner's answer may show what a blind write has replaced. An owner whose vector has a gap proves the
    /// opposite by its acknowledgement.</summary>
    private bool LacksBlindWrite(LeaseSource source, KeyLease lease, VersionVector applied)
    {
        _keeper.AdoptBlindWrites();
        return lease.HasBlindWrite && !applied.Covers(lease.BlindWrite.Dot) && !_barrier.IsWith(source.Node, lease.BlindWrite.Position);
    }

    /// <summary>An owner does not say that it has what was let go of here. If it still does not when it has taken in this
    /// node's journal, its vector has a hole that no stream closes: it has none under a new incarnation.</summary>
    private void Doubt(LeaseSource source, KeyFetch fetch, long now)
    {
        (long at, long position) = fetch.Doubt ??= (now, _replica.Copies.End);
        if (fetch.Waiting.Count > 0 && now - at >= _options.HoleMilliseconds && _barrier.IsWith(source.Node, position))
        {
            // If it fails, the next answer leads here again.
            _ = TryTakeIncarnation();
        }
    }

    private bool TryTakeIncarnation() =>
        _replica.TryStartIncarnation(checked((ushort)(_replica.Origin.Incarnation + 1)), isComplete: true);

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

            using (var locked = new PartitionLock(_replica.Copies, lease.Key.Partition))
            {
                if (!locked.IsHeld)
                {
                    _questions.AskAgain(source, id, now);
                    return;
                }

                (lease.Grant, lease.PushedBy, lease.WritableThrough) = (grant, source, notes.WritableThrough);
                lease.HasBlindWrite = false;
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
    private bool TryGoOnAlone(KeyFetch fetch, long now)
    {
        if (fetch is { Lease: { } lease, Waiting.Count: > 0 })
        {
            if (_replica.Copies.DroppedThrough(lease.Key.Partition) > Stamp.Zero && !TryTakeIncarnation())
            {
                return false;
            }

            AnsweredAlone += fetch.Waiting.Count;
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
        return true;
    }

    // ---- what is told unasked -------------------------------------------------------------------------------

    private void JoinChanges(LeaseMessage message, ref RecordReader reader, long now)
    {
        LeaseSource source = message.Source;
        List<CacheUpdate.Group> groups = [];
        for (int count = reader.ReadUInt16(); groups.Count < count;)
        {
            groups.Add(new CacheUpdate.Group(groups.Count, PartitionCodec.Partition(ref reader), Vectors.Read(ref reader, message.Body.Span)));
            for (int chunks = reader.ReadUInt16(); chunks > 0; chunks--)
            {
                ReadOnlySpan<byte> chunk = reader.ReadBytes(reader.ReadLength());
                if (_table.Find(NameIn(chunk)) is { } lease && (lease.Grant?.Source == source || _questions.IsAsked(source, lease)))
                {
                    groups[^1].Chunks.Add(message.Slice(chunk));
                    groups[^1].Leases.Add(lease);
                }
            }
        }

        Update(message, groups, now, at =>
        {
            Told += groups.Sum(static group => group.Chunks.Count);
            foreach (KeyLease lease in groups.Where(static group => !group.IsJoined).SelectMany(static group => group.Leases))
            {
                Lapse(lease, at);
            }
        });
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

    /// <summary>Joins what a replica has of some keys, if it has all that was dropped here, and then concludes the message.</summary>
    private void Update(LeaseMessage message, List<CacheUpdate.Group> groups, long now, Action<long> complete)
    {
        bool admit(CacheUpdate.Group group)
        {
            bool isBelieved = IsBelieved(group.Partition, group.Applied);
            for (int i = 0; isBelieved && i < group.Leases.Count; i++)
            {
                Describe(group.Leases[i], message.Source, message.Notes, group.Index);
            }

            return isBelieved;
        }

        new CacheUpdate(_replica.Partitions, groups, admit)
            .Post(message.Queue, now, complete + (at => Conclude(message, at)), retry: at => Handle(message, at));
    }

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

    /// <summary>A message of a replica, without its header and trailer. It is not the next if one before it was missed.</summary>
    private sealed record LeaseMessage(
        LeaseSource Source, ApplyQueue Queue, MessageKind Kind, ReadOnlyMemory<byte> Body, LeaseNotes Notes, bool IsNext)
    {
        public ReadOnlyMemory<byte> Slice(ReadOnlySpan<byte> part) =>
            Body.Span.Overlaps(part, out int offset) ? Body.Slice(offset, part.Length) : default;
    }
}
