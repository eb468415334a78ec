using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Sends this node's journal to one peer, from where the peer says it is. What the peer has not acknowledged is bounded;
/// a peer that is slower than that simply lets its place in the journal wait.
/// </summary>
/// <remarks>A long batch that is on its way is not begun anew when the peer asks for it: on a busy machine it takes
/// longer than the peer waits, and would be sent several times.</remarks>
internal sealed class StreamSender(IReplica replica, ReplicationOptions options)
{
    /// <summary>The slowest that a long batch is expected to get across: ten megabytes a second.</summary>
    private const int BytesPerMillisecond = 10_000;

    private readonly RecordWriter _entries = new();
    private readonly RecordWriter _message = new();
    private readonly JournalReadAhead _readAhead = new((from, to) => replica.Journal.PrefetchAsync(from, to));
    private Origin _origin;
    private uint _version;
    private PartitionSet _wanted = PartitionSet.None;
    private Stamp _leftOut;
    private long _sent;
    private long _read;
    private long _acknowledged;
    private long _synced;
    private long _kept;
    private Stamp _closed;
    private long _hurriedTo;
    private long _saidAt;
    private long _askedAt;
    private long _activeAt;
    private (long From, long Until) _underWay;
    private JournalCursor _askedFrom;
    private bool _isStreaming;
    private bool _isFull;
    private bool _isHurried;
    private bool _isAwaited;

    // The peer has acknowledged since it asked. Until then it may have missed where the stream began, and would take a
    // later beginning for the first, without what lies between.
    private bool _isFollowed;

    /// <summary>Whether it beats less often while the journal does not grow.</summary>
    public bool MayIdle { get; set; } = true;

    /// <summary>See <see cref="ReplicationOptions.WindowScale"/>.</summary>
    public int WindowScale { get; set; } = 1;

    /// <summary>The time in which a repeated request cannot be a reaction to the answer; 0 within a region.</summary>
    public long RoundTrip { get; set; }

    /// <summary>What the peer has of this journal.</summary>
    public long Acknowledged => _acknowledged;

    /// <summary>What the peer has of it on disk.</summary>
    public long Synced => _synced;

    /// <summary>Behind this position the peer lacks an entry that it has acknowledged, until repair has brought it.</summary>
    public long Complete { get; private set; } = long.MaxValue;

    /// <summary>From where the peer would go on after a crash: the journal is kept for it from here on.</summary>
    public long Kept => _kept;

    /// <summary>Journal bytes the peer has not acknowledged.</summary>
    public long Lag => replica.Journal.End.Position - _acknowledged;

    /// <summary>A running total of the entries' bytes sent.</summary>
    public long SentBytes { get; private set; }

    public bool IsStreaming => _isStreaming;

    /// <summary>Up to when this node had written as the stream began. It may leave out what is older.</summary>
    public Stamp BegunAt { get; private set; }

    /// <summary>Where the latest gap in this stream ends; zero if it has had none.</summary>
    public Stamp GapEnd { get; private set; }

    public bool IsIdle(long now) => MayIdle && now - _activeAt >= options.IdleAfterMilliseconds;

    /// <summary>The connection is gone, or the peer pauses.</summary>
    public void Stop() => (_isStreaming, _version) = (false, 0);

    /// <summary>The peer is told at once how far the journal is now, even when there is nothing new in it for the peer.</summary>
    public void Hurry() => (_isHurried, _hurriedTo) = (true, replica.Journal.End.Position);

    /// <summary>Somebody waits for the peer to acknowledge what there is.</summary>
    public void Ask()
    {
        Hurry();
        _isAwaited = true;
    }

    /// <summary>The peer says where it is and what it wants.</summary>
    /// <returns>The message that begins the stream; null when what the peer lacks is on its way.</returns>
    public byte[]? Resume(ResumeMessage resume, long now)
    {
        if (_isStreaming && resume.Version == _version && resume.Cursor.Position == _underWay.From && now < _underWay.Until)
        {
            // The peer lost patience with a long batch, which would only take longer if it began anew.
            return null;
        }

        if (_isStreaming && resume.Version == _version && resume.Cursor == _askedFrom && now - _askedAt < RoundTrip)
        {
            return null;
        }

        _activeAt = _askedAt = now;
        if (resume.Version >= _version)
        {
            (_version, _wanted) = (resume.Version, resume.Wanted);
        }

        (_askedFrom, _isFollowed) = (resume.Cursor, false);
        return Resume(resume.Cursor);
    }

    public void Acknowledge(AcknowledgeMessage message)
    {
        JournalCursor cursor = message.Cursor;
        if (cursor.Journal == replica.JournalIdentity && cursor.Incarnation == _origin.Incarnation)
        {
            (_isFollowed, Complete) = (true, message.Complete);
            _acknowledged = Math.Max(_acknowledged, Math.Min(cursor.Position, _sent));
            _synced = Math.Max(_synced, Math.Min(message.Synced, _acknowledged));
            _kept = Math.Max(_kept, Math.Min(message.Kept, _acknowledged));
        }
    }

    /// <summary>The next part of the journal, if there is one and the peer keeps up; or, from time to time, only up to
    /// where it is complete.</summary>
    /// <returns>A message, or null.</returns>
    public byte[]? Next(long now)
    {
        if (!_isStreaming)
        {
            return null;
        }

        // Also a peer that wants everything may be taking partitions over, and then needs the floor.
        bool isPast = _isFollowed && _leftOut == Stamp.Latest && replica.Journal.FloorAt(_sent) != Stamp.Latest;
        if (_origin != replica.Origin && !_isFollowed)
        {
            return Resume(_askedFrom);
        }

        if (_origin != replica.Origin || isPast)
        {
            if (_read > _sent)
            {
                // First past what was left out: the journal may have let go of it, and the new stream would begin with a hole.
                _entries.Clear();
                return Batch(now);
            }

            // A new incarnation begins a new stream, and so does the end of an earlier one. The peer is where it was, and
            // has yet to acknowledge what is under way.
            long acknowledged = _acknowledged;
            byte[] begin = Resume(replica.Journal.End with { Incarnation = _origin.Incarnation, Position = _sent });
            _acknowledged = Math.Min(acknowledged, _sent);
            return begin;
        }

        bool isBeat = _isHurried || IsBeatDue(now);
        _isHurried = false;
        if (isBeat)
        {
            replica.Journal.Beat();
        }

        bool isWindowFull = _sent - _acknowledged >= WindowScale * options.WindowBytes;
        bool isPaused = isWindowFull || !_readAhead.IsLoaded(_read, replica.Journal.End.Position);

        // One read may stop short of that: before a write that is under way, or after much that was left out.
        bool isOwed = _sent < _hurriedTo;
        if (!isBeat && (isPaused || (!isOwed && IsTooSoon(now))))
        {
            return null;
        }

        JournalRange range;
        _entries.Clear();
        try
        {
            range = isPaused
                ? new JournalRange(_read, _read, Stamp.Zero)
                : replica.Journal.Read(_read, options.BatchBytes, _wanted, _entries);
        }
        catch (JournalReleasedException)
        {
            return Resume(default(JournalCursor));
        }

        _activeAt = range.To > range.From ? now : _activeAt;
        _read = range.To;
        if (_entries.Length == 0 && !isBeat && !(isOwed && _read > _sent))
        {
            return null;
        }

        _closed = Stamp.Max(_closed, range.Closed);

        // Nothing goes on before the peer acknowledges: it may have, and was not heard.
        _isAwaited |= isWindowFull;
        return Batch(now);
    }

    /// <summary>The message for what was read and not yet sent.</summary>
    private byte[] Batch(long now)
    {
        _saidAt = now;
        SentBytes += _entries.Length;
        _isFull = _entries.Length >= options.BatchBytes / 2;
        _message.Clear();
        BatchMessage.Write(_message, _origin, _version, new JournalRange(_sent, _read, _closed), _isAwaited, entries: []);
        HeapRoom.OfProcess.Pace(_entries.Length);
        byte[] batch = GC.AllocateUninitializedArray<byte>(_message.Length + _entries.Length);
        _message.Written.CopyTo(batch);
        _entries.Written.CopyTo(batch.AsSpan(_message.Length));
        _isAwaited = false;
        long until = now + (_entries.Length / BytesPerMillisecond);
        _underWay = until > _underWay.Until ? (_sent, until) : _underWay;
        _sent = _read;

        // Frees the copy of a large entry, which would stay while the window is full.
        _entries.Clear();
        return batch;
    }

    /// <summary>Each message has its price, on both ends. Who has much to catch up with gets one after the other.</summary>
    private bool IsTooSoon(long now) => !_isFull && now - _saidAt < options.PaceMilliseconds;

    /// <summary>A journal that does not grow closes its stamps less often.</summary>
    private bool IsBeatDue(long now) => now - _saidAt >=
        (IsIdle(now) ? options.IdleBeatMilliseconds : options.BeatMilliseconds);

    private byte[] Resume(JournalCursor reader)
    {
        long position = replica.Journal.Resume(reader);
        Stamp floor = Stamp.Zero;
        bool isNew = reader.Journal != replica.JournalIdentity;
        if (position < 0 || (isNew && replica.Journal.End.Position - position > options.BacklogBytes))
        {
            (position, floor) = replica.Journal.Jump();
            GapEnd = floor;
        }

        _origin = replica.Origin;
        BegunAt = replica.Applied[_origin];
        _sent = _read = _acknowledged = position;
        _synced = Math.Min(_synced, position);
        _kept = Math.Min(_kept, position);
        _closed = Stamp.Zero;
        _isStreaming = true;

        // Where much is left out the first batch may be long in coming, and the peer would ask again meanwhile.
        _isHurried |= !_wanted.IsAll;
        _leftOut = replica.Journal.FloorAt(position);
        _message.Clear();
        new BeginMessage(_origin, replica.Journal.End with { Position = position }, floor, _version, _leftOut).Write(_message);
        return _message.ToArray();
    }
}
