using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Takes one peer's journal in, and asks for it again when something is missing.</summary>
internal sealed class StreamReceiver(ushort node, IReplica replica, WantedPartitions wants, ReplicationOptions options)
{
    private const int PatienceMaxRetries = 60;

    private readonly RecordWriter _message = new();
    private (uint Version, PartitionSet Partitions) _asked = (0, PartitionSet.None);
    private uint _begun;
    private long _askAt;
    private long _patience;
    private long _acknowledged = -1;
    private long _acknowledgedAt;
    private bool _owesAcknowledgement;
    private bool _isAwaited;
    private long _awaitedThrough;

    // Where the stream was when the store fell behind.
    private long _heldAt = long.MaxValue;

    // What was taken in up to the one position is on disk once this node's journal is up to the other.
    private long _takenIn;
    private long _takenInUntil = -1;
    private long _synced;
    private long _kept;
    private long _complete = long.MaxValue;

    /// <summary>Runs the batches. By default the calling thread does.</summary>
    public ApplyQueue Applies { get; init; } = new(replica);

    public UndeliveredMessages Undelivered { get; init; } = new(options.Budget);

    /// <summary>Called when <see cref="Obstacle"/> has changed.</summary>
    public Action ObstacleChanged { get; set; } = static () => { };

    /// <summary>Each request brings another window, so the previous one must be gone. Heartbeats keep coming, and must not prevent that.</summary>
    private bool IsDrained => Applies.IsIdle && Undelivered.BatchBytesOf(node) <= options.WindowBytes / 8;

    /// <summary>Entries that came and could not be taken in yet: the clocks disagree, or there is no room.</summary>
    public long PutOff { get; private set; }

    /// <summary>Why the newest entries could not be taken in; null when they were.</summary>
    public ApplyOutcome? Obstacle
    {
        get;
        private set
        {
            if (field != value)
            {
                field = value;
                ObstacleChanged();
            }
        }
    }

    /// <summary>Whether entries for which the peer has requested an acknowledgement are on their way to the disk.</summary>
    public bool AwaitsDisk => _takenInUntil >= 0 && _synced < _awaitedThrough;

    /// <summary>Whether the stream has a beginning on this connection.</summary>
    public bool HasBegun => _begun != 0;

    /// <summary>A connection was made, or the stream is to go on after a pause.</summary>
    public void Start(long now)
    {
        (_askAt, _begun, _acknowledged) = (now, 0, -1);
        _patience = options.RetryMilliseconds;
        (_synced, _takenInUntil, _kept, _awaitedThrough) = (0, -1, 0, 0);
    }

    /// <summary>A long message is under way.</summary>
    public void Expect(long now) => _askAt = Math.Max(_askAt, now + _patience);

    public void Begin(BeginMessage begin, long now)
    {
        if (begin.Origin.Node != node || begin.Cursor.Incarnation != begin.Origin.Incarnation)
        {
            throw new RecordFormatException("received the replication stream of the wrong node");
        }

        // Without a hole a stream begins where this node is or before, or what comes between would be skipped.
        JournalCursor cursor = replica.Streams.CursorOf(node);
        bool skips = begin.Floor == Stamp.Zero && begin.Cursor.Journal == cursor.Journal &&
            begin.Cursor.Position > cursor.Position;
        if (begin.Version != _asked.Version || skips)
        {
            return;
        }

        if (replica.Streams.Begin(
            begin.Origin, begin.Cursor, begin.Floor, new StreamFilter(_asked.Partitions, begin.LeftOut)))
        {
            _begun = begin.Version;
        }

        _askAt = now + _patience;
    }

    public void Take(
        Origin origin, uint version, JournalRange range, bool isAwaited, ReadOnlySpan<byte> entries, long now)
    {
        if (origin.Node != node)
        {
            throw new RecordFormatException("received a batch of the wrong node");
        }

        if (version != _begun)
        {
            Conclude(ApplyOutcome.OutOfPlace, range, isAwaited, now);
            return;
        }

        IPendingBatch batch = replica.Streams.Receive(origin, range, Applies.Retain(entries));
        Applies.Post(ApplyJob.Of(batch, (outcome, at) => Conclude(outcome, range, isAwaited, at)), now);
    }

    private void Conclude(ApplyOutcome outcome, JournalRange range, bool isAwaited, long now)
    {
        if (outcome == ApplyOutcome.Applied)
        {
            Obstacle = null;
            _patience = options.RetryMilliseconds;
            (_isAwaited, _awaitedThrough) = isAwaited ? (true, range.To) : (_isAwaited, _awaitedThrough);
            _owesAcknowledgement |= isAwaited || range.To != _acknowledged || now - _acknowledgedAt >= 2 * options.IdleBeatMilliseconds;
            _askAt = now + Math.Max(10 * options.BeatMilliseconds, options.IdleBeatMilliseconds * 3 / 2);
            return;
        }

        if (outcome != ApplyOutcome.OutOfPlace)
        {
            PutOff++;
            Obstacle = outcome;
        }

        // What was under way when the place was lost will be out of place as well: ask once for all of it.
        long soon = outcome == ApplyOutcome.OutOfPlace ? options.BeatMilliseconds / 4 : options.RetryMilliseconds;
        _askAt = Math.Min(_askAt, now + soon);
    }

    /// <summary>What there is to say to the peer.</summary>
    /// <returns>A message, or null.</returns>
    public byte[]? Next(long now)
    {
        _message.Clear();
        if ((now >= _askAt && IsDrained) || _asked.Version != wants.Version)
        {
            // The answer may be long and under way: asked for again and again, it would begin anew each time.
            _askAt = now + _patience;
            _patience = Math.Min(2 * _patience, PatienceMaxRetries * options.RetryMilliseconds);
            _asked = (wants.Version, wants.Partitions);
            new ResumeMessage(replica.Streams.CursorOf(node), _asked.Version, _asked.Partitions).Write(_message);
            return _message.ToArray();
        }

        JournalCursor cursor = replica.Streams.CursorOf(node);
        _owesAcknowledgement |= SeesMoreOnDisk(cursor.Position);
        _owesAcknowledgement |= SeesMoreKept(cursor);
        long complete = replica.Streams.CompleteThrough(node);
        (_owesAcknowledgement, _complete) = (_owesAcknowledgement || complete != _complete, complete);
        if (IsHeldBack(cursor.Position) || !_owesAcknowledgement || !IsTimeToAcknowledge(cursor.Position, now))
        {
            return null;
        }

        _owesAcknowledgement = _isAwaited = false;
        (_acknowledged, _acknowledgedAt) = (cursor.Position, now);
        new AcknowledgeMessage(cursor, _synced, _kept) { Complete = complete }.Write(_message);
        return _message.ToArray();
    }

    /// <summary>While the store is behind, one more window is acknowledged: commands that wait for that are not held up by a
    /// checkpoint, only a flood is.</summary>
    private bool IsHeldBack(long position)
    {
        _heldAt = replica.AwaitsStore ? Math.Min(_heldAt, position) : long.MaxValue;
        return position - _heldAt > options.WindowBytes;
    }

    /// <summary>One acknowledgement stands for all before it: while much comes, few are enough.</summary>
    private bool IsTimeToAcknowledge(long position, long now) => _isAwaited ||
        now - _acknowledgedAt >= options.AcknowledgeMilliseconds ||
        position - _acknowledged >= options.WindowBytes / 8;

    /// <summary>A cursor of an earlier incarnation does not count: other entries may stand where it was.</summary>
    private bool SeesMoreKept(JournalCursor cursor)
    {
        JournalCursor kept = replica.Streams.KeptCursorOf(node);
        if (kept.Journal != cursor.Journal || kept.Incarnation != cursor.Incarnation || kept.Position == _kept)
        {
            return false;
        }

        _kept = kept.Position;
        return true;
    }

    private bool SeesMoreOnDisk(long position)
    {
        long before = _synced;
        if (_takenInUntil >= 0 && replica.Journal.Synced >= _takenInUntil)
        {
            (_synced, _takenInUntil) = (_takenIn, -1);
        }

        if (_takenInUntil < 0 && position > _synced)
        {
            (_takenIn, _takenInUntil) = (position, replica.Journal.End.Position);
        }

        return _synced > before;
    }
}
