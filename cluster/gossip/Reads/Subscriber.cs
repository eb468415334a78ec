using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// One who asks this node for keys, and is told of what changes in them. What is under way to it is bounded; changes that
/// have to wait are told once, as things are then.
/// </summary>
/// <remarks>A partition is frozen while its changes are gathered and read, and they go before any key of it. So all copies
/// that the subscriber has of a partition from here are of one moment, and show no half of a command.</remarks>
internal sealed class Subscriber(
    ushort node, IReplica replica, ReadOptions options, Queue<Outgoing> outbox, Action readChanges, Action wake)
{
    private const int LifeShift = 32;
    private const int EndedTogether = 1024;

    private readonly Queue<(FetchMessage Fetch, Stamp Permit)> _asked = new();
    private readonly List<ServedFetch> _loading = [];
    private readonly Queue<ServedFetch> _served = new();
    private readonly List<ServedFetch> _coming = [];
    private readonly ChangedRecords _changes = new(options);
    private readonly Queue<(ulong Number, int Bytes, ServedFetch? Fetch)> _underWay = new();
    private readonly RecordWriter _message = new();
    private readonly RecordWriter _chunk = new();
    private readonly ChangeWriter _told = new(replica, options);
    private readonly RecordLoad _changed = new(replica.Partitions, options.TogetherBytes, wake);
    private readonly List<KeyName> _doubted = [];
    private PushProgress? _unsentProgress;
    private ulong _number;
    private long _bytesUnderWay;
    private long _beatAt;
    private bool _isBehind;
    private bool _isPushPostponed;

    public ushort Node => node;

    public RefreshQueue Refreshes { get; } = new(options);

    /// <summary>Partitions of which it is told everything, and until when.</summary>
    public Dictionary<ushort, long> Partitions { get; } = [];

    /// <summary>Whether it has leases, and so must hear from this node.</summary>
    public bool HasLeases { get; set; }

    /// <summary>Whether there is more to send than one turn allows.</summary>
    public bool HasMore => !_changed.IsWaiting && _bytesUnderWay < options.WindowBytes &&
        (CanPush || _served.Count > 0 || (HasRoom && _asked.Count > 0));

    /// <summary>Whether changes for it cannot be read from the store, so that its leases must end.</summary>
    public bool HasUnreadableChanges => _changed.HasFailed;

    private bool CanPush => _changes.Count > 0 && !_isPushPostponed && !_changed.HasFailed;

    private bool HasRoom => _loading.Count < options.LoadsAheadMax && _loading.Count + _coming.Count + _served.Count < options.MessagesPerTurn;

    /// <summary>Everything begins anew: what it was told counts for nothing, as a gap in the numbers tells it.</summary>
    public void Reset()
    {
        _number = ((_number >> LifeShift) + 1) << LifeShift;
        Leave();
        _changes.Clear();
        _doubted.Clear();
        _underWay.Clear();
        _bytesUnderWay = 0;
        Partitions.Clear();
        _isBehind = true;
    }

    /// <summary>Queues a key to be sent.</summary>
    public void Serve(in FetchMessage fetch, Stamp permit)
    {
        if (_asked.Count < options.FetchesMax)
        {
            _asked.Enqueue((fetch, permit));
        }
        else
        {
            Answer(MessageKind.Refused, fetch.Id);
        }
    }

    /// <summary>Nothing is sent any more.</summary>
    public void Leave()
    {
        foreach (ServedFetch fetch in _served.Concat(_coming).Concat(_loading))
        {
            fetch.Release();
        }

        _changed.Release();
        _asked.Clear();
        _loading.Clear();
        _served.Clear();
        _coming.Clear();
    }

    /// <summary>Answers without records.</summary>
    /// <exception cref="RecordFormatException">It asks and asks, and takes nothing.</exception>
    public void Answer(MessageKind kind, uint id, Stamp permit = default, KeyName? key = null)
    {
        if (_underWay.Count > 2 * options.FetchesMax)
        {
            throw new RecordFormatException("too many outstanding remote reads");
        }

        Begin(kind);
        _message.WriteUInt32(id);
        Send(groups: key is null ? [] : [Describe(key.Value)], permit);
    }

    /// <summary>A record of a key that it has copied was changed.</summary>
    /// <param name="key">The key.</param>
    /// <param name="record">Which; empty for all.</param>
    /// <returns>False when more waits for it than may: it has to begin anew.</returns>
    public bool Note(ChangedKey key, ReadOnlySpan<byte> record) => _changes.Add(key, record);

    public bool HasUnpushed(ushort partition) => _changes.Has(partition);

    public void End(IEnumerable<KeyName> keys)
    {
        foreach (KeyName[] some in keys.Chunk(EndedTogether))
        {
            Begin(MessageKind.Ended);
            KeyNames.Write(_message, some);
            Send();
        }
    }

    /// <summary>Ends a lease once no piece of the key is left to send: earlier ones went with an earlier vector.</summary>
    public void Doubt(KeyName key) => _doubted.Add(key);

    /// <summary>It has heard everything up to a number.</summary>
    public void Taken(ulong number)
    {
        while (_underWay.TryPeek(out (ulong Number, int Bytes, ServedFetch? Fetch) told) && told.Number <= number)
        {
            _underWay.Dequeue();
            _bytesUnderWay -= told.Bytes;
            told.Fetch?.PiecesTaken += 1;
        }
    }

    /// <summary>Sends what there is to tell, as far as it keeps up.</summary>
    /// <param name="now">Milliseconds.</param>
    /// <param name="progress">How far changes have been noted; null if nobody has a lease.</param>
    public void Tick(long now, PushProgress? progress)
    {
        (_unsentProgress, _isPushPostponed) = (progress, false);
        Refreshes.Enqueue(behind: _changes.Served + _changes.Count);
        _coming.RemoveAll(TryServe);
        BringIn();
        for (int i = 0; i < options.MessagesPerTurn && HasMore; i++)
        {
            if (CanPush && TryTellChanges())
            {
                _beatAt = now + options.BeatMilliseconds;
            }

            if (_served.TryDequeue(out ServedFetch? fetch))
            {
                SendPiece(fetch);
            }
        }

        if (_loading.Count > 0)
        {
            // What was sent has made room for them.
            BringIn();
        }

        EndDoubted();
        while (_bytesUnderWay < options.WindowBytes && Refreshes.TakeDue(_changes.Served) is { } refresh)
        {
            AnswerRefresh(refresh);
        }

        if (_isBehind || ((HasLeases || _underWay.Count > 0) && now >= _beatAt))
        {
            _isBehind = false;
            _beatAt = now + options.BeatMilliseconds;
            Begin(MessageKind.Changed);
            _message.WriteUInt16(0);
            Send();
        }

        _unsentProgress = null;
    }

    private void AnswerRefresh(UpdateMessage refresh)
    {
        byte[]? writes = refresh.Cut is null ? null : replica.History.ReadWrites(refresh.Keys, refresh.Cut);
        Begin(MessageKind.Updated);
        _message.WriteInt64(refresh.Id);
        if (writes is not null)
        {
            _message.WriteByte(1);
            _message.WriteBytes(writes);
        }

        Send();
    }

    private void EndDoubted()
    {
        if (_doubted.Count == 0)
        {
            return;
        }

        ILookup<bool, KeyName> keys = _doubted.ToLookup(IsBeingSent);
        _doubted.Clear();
        _doubted.AddRange(keys[true]);
        End(keys[false]);
    }

    /// <summary>Has the next keys brought into memory; they stay there until they are sent, so those being served may fill one window.</summary>
    private void BringIn()
    {
        if (_loading.Count + _asked.Count == 0)
        {
            return;
        }

        long room = options.WindowBytes - _served.Concat(_coming).Sum(static fetch => fetch.Bytes);
        bool tryStart(ServedFetch fetch)
        {
            bool isStarted = room > 0 && TryServe(fetch);
            room -= isStarted ? fetch.Bytes : 0;
            return isStarted;
        }

        _loading.RemoveAll(tryStart);
        while (HasRoom && _asked.TryDequeue(out (FetchMessage Fetch, Stamp Permit) asked))
        {
            var fetch = new ServedFetch(asked.Fetch, asked.Permit, replica.Copies.Keep(asked.Fetch.Key.Partition, asked.Fetch.Key.Name, wake));
            if (!tryStart(fetch))
            {
                _loading.Add(fetch);
            }
        }
    }

    private bool TryServe(ServedFetch fetch)
    {
        bool isReady = IsReady(fetch);
        if (isReady)
        {
            _served.Enqueue(fetch);
        }

        return isReady;
    }

    private bool IsReady(ServedFetch fetch) => fetch.IsHere && fetch.Pieces - fetch.PiecesTaken < options.PiecesUnderWayMax;

    private bool TryTellChanges()
    {
        _told.Clear();
        while (!_told.IsFull && _changes.Count > 0)
        {
            ushort partition = _changes.Peek();
            using var locked = new PartitionLock(replica.Copies, partition);
            if (!locked.IsHeld)
            {
                _isPushPostponed = true;
                break;
            }

            ReadChangesOf(partition);
            if (!_changed.TryLoad(partition, _changes.PartsOf(partition)))
            {
                break;
            }

            Gather(_changes.Next());
            _changed.Release(partition);
        }

        if (_isPushPostponed && _told.Notes.Count == 0)
        {
            return false;
        }

        SendGathered();
        return true;
    }

    /// <summary>Tells the changes of a frozen partition before their turn.</summary>
    /// <returns>False when some are left.</returns>
    private bool TryTellChangesOf(ushort partition)
    {
        ReadChangesOf(partition);
        if (_changes.Has(partition) && _changed.TryLoad(partition, _changes.PartsOf(partition)))
        {
            _told.Clear();
            Gather(partition);
            _changed.Release(partition);
            SendGathered();
        }

        return !_changes.Has(partition);
    }

    /// <summary>Notes the changes of a frozen partition. The lease on a large value ends instead, since each push would carry all of it.</summary>
    private void ReadChangesOf(ushort partition)
    {
        readChanges();
        if (_changes.Remove(partition, copy => replica.Copies.HasLargeValue(copy.Key) && !IsBeingSent(copy.Key)) is [_, ..] large)
        {
            End(large.Select(static copy => copy.Key));
        }
    }

    /// <summary>Whether some records of a key have been sent, and others have not. The parts of a value do not count: a change restarts them.</summary>
    private bool IsBeingSent(KeyName key) =>
        _served.Concat(_coming).Any(fetch => fetch.From.Length > 0 && fetch.Asked.Key.Name.AsSpan().SequenceEqual(key.Name));

    private void Gather(ushort partition)
    {
        List<ChangedCopy> copies = _changes.Take(partition);
        if (copies.Count == 0 || !replica.Holdings.IsHeld(partition))
        {
            return;
        }

        _told.Add(partition, copies);
        if (copies.FindAll(copy => !copy.IsTold) is [_, ..] left)
        {
            // The rest is still told, for keys that are on their way.
            left.ForEach(_changes.Return);
            End(copies.Select(copy => copy.Key));
        }
    }

    private void SendGathered()
    {
        Begin(MessageKind.Changed);
        _told.WriteTo(_message);
        Send(_told.Notes);
        _told.Clear();
    }

    /// <summary>Sends the next piece of a key; the others get their turn before the one after.</summary>
    private void SendPiece(ServedFetch fetch)
    {
        (ushort partition, byte[] name) = (fetch.Asked.Key.Partition, fetch.Asked.Key.Name);
        using var locked = new PartitionLock(replica.Copies, partition);
        bool isHere = locked.IsHeld && fetch.IsHere;
        if (!replica.Holdings.IsHeld(partition) || fetch.HasFailed)
        {
            fetch.Release();
            Answer(MessageKind.Refused, fetch.Asked.Id);
            return;
        }

        if (!isHere)
        {
            _coming.Add(fetch);
            return;
        }

        if (fetch.Value is { IsRefused: true } || (fetch is { Pieces: 0, Asked.SkipsLarge: true } && replica.Copies.IsLarge(fetch.Asked.Key)))
        {
            fetch.Release();
            Answer(MessageKind.TooLarge, fetch.Asked.Id);
            return;
        }

        if (!TryTellChangesOf(partition))
        {
            _served.Enqueue(fetch);
            return;
        }

        if (fetch is { Pieces: 0, Asked.Scope: FetchScope.KeyUnlessSame } && replica.Copies.HashOf(partition, name) == fetch.Asked.Hash)
        {
            fetch.Release();
            Answer(MessageKind.Fresh, fetch.Asked.Id, fetch.Permit, fetch.Asked.Key);
            return;
        }

        VersionVector applied = replica.Partitions.AppliedIn(partition);
        if (!TryReadPiece(fetch, out byte[]? next))
        {
            _coming.Add(fetch);
            return;
        }

        Begin(MessageKind.Fetched);
        new FetchedMessage(fetch.Asked.Id, fetch.Pieces++, next is null, applied).Write(_message, _chunk.Written);
        _chunk.Clear();
        Send([Describe(fetch.Asked.Key)], fetch.Permit, fetch);
        if (next is null)
        {
            fetch.Release();
            return;
        }

        fetch.From = next;
        fetch.Ahead?.Release();
        _served.Enqueue(fetch);
    }

    /// <summary>Writes the next chunk of a key whose partition is frozen.</summary>
    /// <returns>False if it has to wait for the disk, or for the subscriber.</returns>
    private bool TryReadPiece(ServedFetch fetch, out byte[]? next)
    {
        KeyName key = fetch.Asked.Key;
        next = null;
        _chunk.Clear();
        if (fetch.From.Length == 0 && (fetch.Value ??= replica.Partitions.BeginTransfer(key, wake)) is { IsAbandoned: false } value)
        {
            bool isWritten = IsReady(fetch) && value.TryWrite(_chunk, options.ChunkBytes, out next);
            if (isWritten || !value.IsAbandoned)
            {
                return isWritten;
            }
        }

        fetch.Ahead ??= new RecordLoad(replica.Partitions, options.ChunkBytes, wake);
        if (!fetch.Ahead.TryLoad(key.Partition, [new KeyPart(key, fetch.From, isOneRecord: false)]) || !IsReady(fetch))
        {
            return false;
        }

        next = replica.Partitions.ReadChunk(key.Partition, key.Name, fetch.From, options.ChunkBytes, _chunk);
        return true;
    }

    private void Begin(MessageKind kind)
    {
        _message.Clear();
        _message.WriteByte((byte)kind);
        _message.WriteUInt64(++_number);
    }

    /// <summary>The key's partition is frozen.</summary>
    private KeyGroupNote Describe(KeyName key)
    {
        var note = new KeyGroupNote(replica.Copies.End, new VersionVector());
        replica.History.FindTransactions(key, note.Transactions);
        return note;
    }

    private void Send(IReadOnlyList<KeyGroupNote>? groups = null, Stamp permit = default, ServedFetch? fetch = null)
    {
        // Once per tick, with the first message that leaves no change unpushed.
        PushProgress? progress = _changes.Count == 0 ? Interlocked.Exchange(ref _unsentProgress, null) : null;
        new LeaseNotes(replica.History.Clock.Last, permit, progress, groups ?? []).Write(_message);
        byte[] bytes = _message.ToArray();
        _message.Clear();
        _underWay.Enqueue((_number, bytes.Length, fetch));
        _bytesUnderWay += bytes.Length;
        outbox.Enqueue(new Outgoing(node, Lane.Prompt, bytes));
    }

    /// <summary>A key on its way.</summary>
    private sealed class ServedFetch(FetchMessage asked, Stamp permit, KeptKey kept)
    {
        public FetchMessage Asked => asked;

        public Stamp Permit => permit;

        public long Bytes => kept.Bytes;

        /// <summary>Reads the next piece from disk; null when it was not asked to yet.</summary>
        public RecordLoad? Ahead { get; set; }

        /// <summary>Null unless the key has a large value.</summary>
        public IValueTransfer? Value { get; set; }

        /// <summary>Whether nobody has to wait for a disk to go on.</summary>
        public bool IsHere => kept.IsHere && Ahead is not { IsWaiting: true } && Value is not { IsReading: true };

        public bool HasFailed => kept.HasFailed || Ahead is { HasFailed: true };

        public uint Pieces { get; set; }

        public uint PiecesTaken { get; set; }

        public byte[] From { get; set; } = [];

        public void Release()
        {
            kept.Dispose();
            Ahead?.Release();
        }
    }
}
