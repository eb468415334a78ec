using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>
/// Compares this node's partitions with those of one peer, round by round, and takes over what it lacks: roots, then the
/// bucket sums of partitions that differ, then the keys of buckets that differ, then their records. Only this node
/// changes; the peer does the same the other way round.
/// <para>
/// A partition is looked at closer only when it differs twice in a row and stood still (see <see cref="RepairCandidates"/>): what
/// is on its way in a stream needs no repair. One that this node takes over is looked at closer at once, and so are all
/// while this node lacks what no stream brings. Where that is more than a round takes, the next goes on behind them: a
/// partition still differs afterwards when the peer lacks something, and would else keep the others out for good.
/// </para>
/// </summary>
internal sealed class PartitionComparison(IReplica replica, PeerPartitions shared, ReplicationOptions options, BackgroundReader background)
{
    private const int UrgentMilliseconds = 100;

    /// <summary>After a round in which the disk was full, repair pauses for this many times its length.</summary>
    private const int RefusedPauseFactor = 4;

    private readonly IPartitionStore _partitions = replica.Partitions;
    private readonly RecordWriter _message = new();
    private readonly ulong[] _sums = new ulong[Limits.DigestBuckets];
    private readonly long[] _agreed = new long[Limits.Partitions];
    private readonly RepairCandidates _candidates = new(replica.Partitions, options);
    private readonly Dictionary<ushort, OpenPartition> _open = [];
    private readonly Dictionary<ushort, VersionVector> _targets = [];
    private readonly AskedPartitions _asked = new();
    private readonly Queue<BucketsMessage> _unopened = new();
    private readonly Queue<KeyListPages> _unlisted = new();
    private readonly Queue<JoinedMessage> _unsaid = new();
    private readonly List<RootRow> _rows = [];
    private PartitionSet _here = PartitionSet.None;
    private PartitionSet? _settled;

    // What a round has waited for in vain. Held partitions are not repaired until the streams have delivered it.
    private VersionVector? _lagging;
    private Task? _listing;
    private KeysMessage? _listed;
    private uint _round;
    private (uint Round, long SilentSince)? _overdue;
    private long _begunAt;
    private long _joinedBefore;
    private int _closer;
    private int _closerFrom;
    private long _beginAt;
    private long _allAt;
    private long _progressAt;
    private long _patience;
    private long _slowness;
    private long _settledAt;
    private long _vectorsAt;
    private long _vectorsPause;
    private bool _isUnderWay;
    private bool _wasRefused;
    private bool _wantedVectors;
    private bool _isRoutine;
    private bool _addsOnly;
    private long _now;

    /// <summary>Runs the joins. By default the calling thread does.</summary>
    public ApplyQueue Applies { get; init; } = new(replica);

    /// <summary>Decides which rounds join only additions.</summary>
    public AdditionsPass Additions { get; } = new(replica, shared);

    /// <summary>Chunks joined since the start.</summary>
    public long Joined { get; private set; }

    /// <summary>Partitions known to differ from the peer's.</summary>
    public int Differing => _candidates.Count;

    /// <summary>A long message is under way.</summary>
    public void Expect(long now) => _progressAt = now;

    /// <summary>The connection is gone.</summary>
    public void Stop()
    {
        Close();
        _isUnderWay = false;
    }

    /// <summary>A connection was made: compare everything soon.</summary>
    public void Start(long now, uint firstRound)
    {
        Stop();
        (_round, _overdue, _slowness, _lagging) = (firstRound, null, 0, null);
        _targets.Clear();
        _unsaid.Clear();
        Additions.Reset();
        Array.Fill(_agreed, -1);
        _beginAt = now + options.CompareMilliseconds;
        _settledAt = now + (options.CompareMilliseconds / 4);
        _patience = options.CompareMilliseconds;
        _allAt = now;
        _vectorsAt = now;
        _vectorsPause = options.CompareMilliseconds;
    }

    /// <summary>The peer has what no stream will bring: compare at once, but for a moment in which other peers are met that
    /// may have it in their streams, and unless the peer was asked in vain just now.</summary>
    public void Hurry(long now)
    {
        if (!_isUnderWay && now >= _vectorsAt)
        {
            _beginAt = Math.Min(_beginAt, Math.Max(now, _settledAt));
        }
    }

    /// <summary>The peer found that these differ.</summary>
    public void Suspect(IEnumerable<ushort> partitions, long now)
    {
        foreach (ushort partition in partitions.Where(shared.IsShared))
        {
            _candidates.Add(partition, _partitions.VersionOf(partition), now);
        }
    }

    /// <summary>Whether it is time for a round.</summary>
    public bool IsDue(long now) => _unsaid.Count == 0 && Applies.IsIdle &&
        (_isUnderWay ? _listing is null && now - _progressAt >= Math.Max(_patience, _slowness) : now >= _beginAt || shared.IsAwaited);

    /// <summary>Begins a round when it is time.</summary>
    /// <param name="now">Milliseconds.</param>
    /// <param name="wantsVectors">Whether this node lacks something that only the peer's applied vectors can tell.</param>
    /// <param name="isFlooded">Whether so much is on its way in streams that any partition may differ for it.</param>
    /// <returns>The question, or null.</returns>
    public byte[]? Next(long now, bool wantsVectors, bool isFlooded)
    {
        using ApplyPause pause = IsDue(now) ? new ApplyPause(replica) : default;
        if (!pause.IsHeld)
        {
            return null;
        }

        if (_isUnderWay)
        {
            // Something was lost, or the peer needs longer than that.
            if (_patience >= options.CompareTimeoutMilliseconds)
            {
                _overdue ??= (_round, _progressAt);
            }

            _patience = Math.Min(2 * _patience, options.CompareTimeoutMilliseconds);
            Stop();
        }

        PartitionSet wereHere = _here;
        _here = shared.Here;
        Additions.BeginRound();
        _isRoutine = !wantsVectors && !shared.HasHoles;
        _candidates.BeginRound(isBehind: wantsVectors || shared.HasHoles, isFlooded, _here);

        // What the peer cannot tell today is asked less and less often.
        bool mayAsk = now >= _vectorsAt;
        wantsVectors &= mayAsk;
        bool isBehind = wantsVectors;
        bool isAll = wantsVectors || now >= _allAt;
        if (isAll)
        {
            _allAt = now + options.CompareAllMilliseconds;
        }

        LookAtTargets(now);
        shared.BeginRound();
        _rows.Clear();
        _asked.Clear();
        int closer = 0;

        // Most rounds find nothing to ask. The first one with these partitions has forgotten all about the others.
        (PartitionSet? wereSettled, _settled) = (_settled, shared.Settled);
        bool isSettled = !isAll && !Additions.IsRunning && _settled?.Equals(wereSettled) == true && _here.Equals(wereHere);
        foreach (ushort partition in (isSettled ? _candidates.Select(_settled!, _agreed) : _here.Union(wereHere)).Members)
        {
            bool isGivenUp = shared.IsGivenUp(partition);
            if (!isGivenUp)
            {
                _candidates.EndHandOver(partition);
            }

            if (!shared.IsShared(partition))
            {
                _agreed[partition] = -1;
                _candidates.Remove(partition);
                continue;
            }

            if (Additions.IsRunning && !Additions.IsPending(partition))
            {
                continue;
            }

            bool isUrgent = shared.IsUrgent(partition);
            bool isInTurn = partition >= _closerFrom;
            bool isSuspect = isUrgent || Additions.IsRunning || shared.IsRequested(partition) || _candidates.IsWorthALook(partition, now) ||
                (isGivenUp && isInTurn && closer < options.CloserPartitions && _candidates.TakeHandOverTurn(partition, now));
            bool isHollow = (isUrgent || mayAsk) && shared.IsHollow(partition);
            wantsVectors |= isHollow;

            // A peer that gives a partition up waits to hear that nothing of it is missing here.
            if (isAll || isSuspect || isHollow || isGivenUp ||
                (_partitions.VersionOf(partition) != _agreed[partition] && _candidates.IsWorthAsking(partition)))
            {
                using var locked = new PartitionLock(replica.Copies, partition);
                if (!locked.IsHeld)
                {
                    // A later round asks.
                    _agreed[partition] = -1;
                    continue;
                }

                // The peer takes the first that differ: many urgent ones have come by now, from it or another.
                bool looksCloser = isInTurn && (isBehind || isSuspect);
                closer += looksCloser ? 1 : 0;
                long version = _partitions.VersionOf(partition);
                _asked.Add(partition, looksCloser, version, shared.DropsOf(partition));
                _rows.Add(new RootRow(partition, _partitions.RootOf(partition), looksCloser));
            }
        }

        if (_rows.Count == 0)
        {
            _beginAt = now + options.CompareMilliseconds;
            return null;
        }

        _round++;
        _unopened.Clear();
        _isUnderWay = true;
        _progressAt = _begunAt = now;
        _joinedBefore = Joined;
        _wasRefused = false;
        _closer = -1;
        _wantedVectors = wantsVectors;
        if (wantsVectors)
        {
            _vectorsAt = now + _vectorsPause;
            _vectorsPause = Math.Min(2 * _vectorsPause, options.CompareAllMilliseconds);
        }

        _message.Clear();
        new RootsMessage(_round, wantsVectors, _rows).Write(_message);
        return _message.ToArray();
    }

    public void Take(VerdictMessage verdict, long now)
    {
        if (!IsAwaited(verdict.Round, now) || _closer >= 0)
        {
            return;
        }

        _addsOnly = options.Fault != ExchangeFault.RemoveEarly &&
            Additions.TakeVerdict(verdict.Known, _asked.All.Except(verdict.Differing).Except(verdict.Refused).Where(IsStill));
        if (_addsOnly)
        {
            // What this round skips is asked again as soon as the pass is over.
            (_allAt, _vectorsAt, _vectorsPause) = (now, now, options.CompareMilliseconds);
        }

        _lagging = _lagging is null || AwaitStreams(_lagging) == StreamDelivery.Complete ? null : _lagging;
        bool changesHeld = verdict.Flushes.Count > 0 || (_lagging is null && verdict.Same.Any(same => same.Partitions.Any(replica.Holdings.IsHeld)));
        AfterStreams(changesHeld ? verdict.Known : null, at => Join(verdict, at), now);
    }

    private void Join(VerdictMessage verdict, long now)
    {
        bool hasFlushes = true;
        bool joinFlushes()
        {
            hasFlushes = verdict.Flushes.All(flush => _partitions.JoinFlush(flush) == ApplyOutcome.Applied);
            return true;
        }

        Func<bool>? step = verdict.Flushes.Count > 0 && !_addsOnly ? joinFlushes : null;
        Applies.Post(
            new ApplyJob(at => Conclude(verdict, hasFlushes, at)) { Step = step, NeedsPause = true, LocksAll = verdict.Same.Count > 0 }, now);
    }

    /// <summary>Applies are paused: a partition found unchanged stays so until it has adopted the vector.</summary>
    private void Conclude(VerdictMessage verdict, bool hasFlushes, long now)
    {
        _progressAt = now;
        if (!_isUnderWay || !hasFlushes)
        {
            GiveUp(now);
            return;
        }

        var differing = new HashSet<ushort>(verdict.Differing);
        if (_wantedVectors && differing.Count > 0)
        {
            // Vectors of partitions that differ, or of which more is to be told, come with the closer look.
            _vectorsAt = now;
        }

        _closer = _closerFrom = 0;
        foreach (ushort partition in verdict.Refused)
        {
            _asked.Remove(partition);
        }

        foreach (ushort partition in _asked.All)
        {
            if (differing.Contains(partition))
            {
                _candidates.Add(partition, _asked.VersionOf(partition), now);
                if (_asked.LooksCloser(partition) && ++_closer == options.CloserPartitions + 1)
                {
                    _closerFrom = partition;
                }
            }
            else if (IsStill(partition))
            {
                _candidates.Remove(partition);
                _agreed[partition] = _asked.VersionOf(partition);
                if (IsConfirmed(partition) && !_addsOnly)
                {
                    shared.Agree(partition, now);
                }
            }
        }

        _closer = Math.Min(_closer, options.CloserPartitions);
        foreach ((VersionVector applied, IReadOnlyList<ushort> partitions) in _addsOnly ? [] : verdict.Same)
        {
            ushort[] still = [.. partitions.Where(partition => !differing.Contains(partition) && IsStill(partition))];
            ushort[] unchanged = [.. still.Where(IsConfirmed)];
            Adopt(unchanged, applied);
            if (unchanged.Length < still.Length)
            {
                // What has come since may be what the peer saw deleted.
                _vectorsAt = now;
            }
        }

        CloseRound(now);
    }

    /// <summary>A partition differs; it waits for its turn in <see cref="NextKeys"/>.</summary>
    public void Take(BucketsMessage buckets, long now)
    {
        if (IsAwaited(buckets.Round, now) && _closer >= 0 && _unopened.Count < Limits.Partitions)
        {
            _progressAt = now;
            _unopened.Enqueue(buckets);
        }
    }

    /// <summary>The next question about keys, once they are listed. One that the store fails to give is like one that is lost.
    /// </summary>
    public byte[]? NextKeys(long now)
    {
        _now = now;
        while (_listing is null && _unlisted.Count == 0 && _unopened.Count > 0 && _open.Values.Sum(static open => open.ListedBytes) < options.BulkWindowBytes)
        {
            using var pause = new ApplyPause(replica, locksAll: true);
            if (!pause.IsHeld)
            {
                _progressAt = now;
                return null;
            }

            Open(_unopened.Dequeue(), now);
        }

        if (_listing is null && _unlisted.TryDequeue(out KeyListPages? pages))
        {
            _listing = background(() => _listed = pages.ReadNext());
        }

        if (_listing is not { IsCompleted: true })
        {
            return null;
        }

        (KeysMessage? keys, _listed, _listing) = (_listed, null, null);
        if (keys is null || !_isUnderWay || keys.Round != _round || !_open.TryGetValue(keys.Partition, out OpenPartition? listed))
        {
            return NextKeys(now);
        }

        _progressAt = now;
        _message.Clear();
        keys.Write(_message);
        (listed.ListedBytes, listed.IsListed) = (_message.Length, !keys.HasMore);
        return _message.ToArray();
    }

    /// <summary>Joins records of the peer; <see cref="NextAnswer"/> says so.</summary>
    public void Take(RecordsMessage records, ReadOnlySpan<byte> chunks, long now)
    {
        ReadOnlyMemory<byte> kept = Applies.Retain(chunks);
        bool isHeld = IsAwaited(records.Round, now) && replica.Holdings.IsHeld(records.Partition);
        AfterStreams(isHeld ? records.Seen : null, at => Join(records, kept, at), now);
    }

    /// <summary>Lets the streams deliver what the peer had seen, before anything is removed or adopted. Repair would otherwise apply
    /// one partition's part of a move or a transaction early. If they take too long, the round ends, since the peer's later messages wait too.</summary>
    private void AfterStreams(VersionVector? seen, Action<long> join, long now)
    {
        StreamDelivery check() => seen is null || !_isUnderWay ? StreamDelivery.Complete : AwaitStreams(seen);
        void conclude(long at)
        {
            switch (check())
            {
                case StreamDelivery.Complete:
                    join(at);
                    break;
                case StreamDelivery.Interrupted:
                    Stop();
                    _beginAt = at;
                    break;
                default:
                    (_lagging, _patience) = (_lagging ?? seen, Math.Min(2 * _patience, options.CompareTimeoutMilliseconds));
                    GiveUp(at);
                    break;
            }
        }

        if (check() == StreamDelivery.Complete)
        {
            join(now);
        }
        else
        {
            Applies.Post(new ApplyJob(conclude) { IsReady = () => check() != StreamDelivery.Pending || _now - now >= _patience }, now);
        }
    }

    private StreamDelivery AwaitStreams(VersionVector seen) =>
        _addsOnly || options.Fault is ExchangeFault.OvertakeStreams or ExchangeFault.RemoveEarly ? StreamDelivery.Complete : Additions.AwaitStreams(seen);

    private bool AwaitsLaggingStream(ushort partition) => _lagging is not null && replica.Holdings.IsHeld(partition);

    private void Join(RecordsMessage records, ReadOnlyMemory<byte> chunks, long now)
    {
        if (!IsAwaited(records.Round, now) || !_open.TryGetValue(records.Partition, out OpenPartition? open) ||
            records.Number < open.Joined)
        {
            return;
        }

        _progressAt = now;
        if (records.Number != open.Joined || !IsStill(records.Partition))
        {
            // A piece is missing, or it cannot be joined any more.
            GiveUp(now);
            return;
        }

        // Partitions are dropped only while applies are paused, so the apply thread may read that count.
        int drops = shared.DropsOf(records.Partition);
        var join = new RecordsJoin(_partitions, records.Partition, chunks, open.Applied, () => shared.DropsOf(records.Partition) == drops)
        {
            IsIncomplete = open.IsIncomplete,
            AddsOnly = _addsOnly,
        };
        bool isEnd = records.IsLast && open.IsListed;
        Applies.Post(
            new ApplyJob(at => Conclude(records, open, join, at)) { Inline = join.Inline, Step = join.Step, NeedsPause = isEnd, LocksAll = true },
            now);
    }

    private void Conclude(RecordsMessage records, OpenPartition open, RecordsJoin join, long now)
    {
        _progressAt = now;
        Joined += join.Joined;
        if (!_isUnderWay || join.HasFailed || !IsStill(records.Partition))
        {
            GiveUp(now);
            return;
        }

        open.Joined++;
        open.IsIncomplete |= join.IsIncomplete;
        _wasRefused |= join.IsIncomplete;
        bool isEven = false;
        if (records.IsLast && !open.IsListed)
        {
            _unlisted.Enqueue(open.Keys);
        }
        else if (records.IsLast)
        {
            _open.Remove(records.Partition);
            isEven = Finish(records.Partition, open, now);
        }
        else if (join.Joined > 0)
        {
            shared.NoteBrought(now);
        }

        _unsaid.Enqueue(new JoinedMessage(_round, records.Partition, isEven));
    }

    /// <summary>Says that the next piece was joined. That waits while the store is behind, and so does the peer.</summary>
    public byte[]? NextAnswer(long now)
    {
        if (_unsaid.Count == 0)
        {
            return null;
        }

        _progressAt = now;
        if (replica.AwaitsStore)
        {
            shared.NoteBrought(now);
            return null;
        }

        _message.Clear();
        _unsaid.Dequeue().Write(_message);
        return _message.ToArray();
    }

    /// <summary>Whether an answer is of this round. One that comes after the longest wait shows that nothing was lost: the
    /// peer needs so long, and this node would ask anew for ever.</summary>
    private bool IsAwaited(uint round, long now)
    {
        if (_overdue is { } overdue && round >= overdue.Round)
        {
            _slowness = round == overdue.Round ? 2 * (now - overdue.SilentSince) : _slowness;
            _overdue = null;
        }

        return _isUnderWay && round == _round;
    }

    /// <summary>Looks into a partition that differs, and has its keys listed where that is needed.</summary>
    private void Open(BucketsMessage buckets, long now)
    {
        if (!_isUnderWay || _open.ContainsKey(buckets.Partition))
        {
            return;
        }

        _progressAt = now;
        byte[] differing = FindDiffering(buckets);
        if (!IsStill(buckets.Partition) || (_addsOnly ? !Additions.IsPending(buckets.Partition) : TryPostpone(buckets, differing)))
        {
            _closer--;
            CloseRound(now);
            return;
        }

        // All partitions are locked, so nothing has changed since the digest was read.
        IPartitionWatch watch = _partitions.Watch(buckets.Partition, buckets.Applied);

        // A peer that gives the partition up waits for an answer, even if it finds nothing to tell. So does one
        // that holds it by now and still offers what it wrote at copies.
        bool wantsRemovals = shared.IsGivenUp(buckets.Partition) ||
            (buckets.HasRemovals && (shared.MayOffer || _partitions.IsBehind(buckets.Partition, buckets.Applied)));
        var open = new OpenPartition(buckets.Applied, watch, PagesOf(buckets, differing));
        if (differing.AsSpan().IndexOfAnyExcept((byte)0) < 0 && (_addsOnly || !wantsRemovals) &&
            (!replica.Holdings.IsHeld(buckets.Partition) || AwaitStreams(buckets.Applied) == StreamDelivery.Complete))
        {
            Finish(buckets.Partition, open, now);
            return;
        }

        _open[buckets.Partition] = open;
        if (options.Fault == ExchangeFault.AdoptEarly)
        {
            _partitions.Adopt([buckets.Partition], buckets.Applied);
        }

        _unlisted.Enqueue(open.Keys);
    }

    /// <returns>A bit for each bucket.</returns>
    private byte[] FindDiffering(BucketsMessage buckets)
    {
        replica.ReadDigest(buckets.Partition, _sums);
        byte[] differing = new byte[Limits.DigestBuckets / 8];
        for (int i = 0; i < _sums.Length; i++)
        {
            // An empty bucket has no additions.
            if (_sums[i] != buckets.Sums[i] && !(_addsOnly && buckets.Sums[i] == 0))
            {
                differing[i / 8] |= (byte)(1 << (i % 8));
            }
        }

        return differing;
    }

    /// <summary>Leaves a partition to a later round if the difference may end by itself.</summary>
    private bool TryPostpone(BucketsMessage buckets, byte[] differing) =>
        (!buckets.HasUncoveredWrites && TryLeaveToStreams(buckets.Partition, buckets.Applied)) || AwaitsLaggingStream(buckets.Partition) ||
        (IsRoutine(buckets) && _candidates.IsChanging(buckets.Partition, buckets.Sums, differing));

    /// <summary>Whether nobody waits for the repair of a partition, and nothing shows that the streams will fail to deliver.</summary>
    private bool IsRoutine(BucketsMessage buckets) => _isRoutine && !_wantedVectors && !buckets.HasUncoveredWrites &&
        !shared.IsUrgent(buckets.Partition) && !shared.IsRequested(buckets.Partition) && !shared.IsGivenUp(buckets.Partition) &&
        options.Fault != ExchangeFault.OvertakeStreams;

    private KeyListPages PagesOf(BucketsMessage buckets, byte[] differing)
    {
        // A vector that covers nothing deletes nothing here, and who gives such a partition up has few keys of it.
        bool needsKeys = buckets.Applied.Newest > Stamp.Zero || !shared.IsGivenUp(buckets.Partition);
        return new KeyListPages(
            new KeysMessage(buckets.Round, buckets.Partition, differing, Keys: []) { AddsOnly = _addsOnly },
            () => needsKeys ? _partitions.EnumerateKeys(buckets.Partition, differing) : [],
            options.KeyPageBytes);
    }

    /// <summary>A partition that is written all the time differs by what is on its way. Where it has no hole, streams get
    /// one round to bring what the peer has applied: that costs less than to list its keys.</summary>
    /// <remarks>Reaching the peer's vector says nothing about writes that it does not cover, so those must be joined first.</remarks>
    private bool TryLeaveToStreams(ushort partition, VersionVector applied) =>
        !_wantedVectors && shared.IsUrgent(partition) && shared.IsWholeThere(partition) && _targets.TryAdd(partition, applied);

    private void LookAtTargets(long now)
    {
        foreach ((ushort partition, VersionVector target) in _targets)
        {
            if (_wantedVectors || !IsStill(partition) || !shared.IsUrgent(partition))
            {
                _targets.Remove(partition);
            }
            else if (!_partitions.IsBehind(partition, target))
            {
                shared.Agree(partition, now);
            }
        }
    }

    /// <summary>All that the peer had of a partition is joined; applies are paused.</summary>
    /// <returns>Whether it counts: what others brought meanwhile may be what the peer saw deleted. Then the next round
    /// compares the partition again.</returns>
    private bool Finish(ushort partition, OpenPartition open, long now)
    {
        bool isEven = !_addsOnly && !open.Watch.IsDisturbed && !open.IsIncomplete;
        open.Watch.Dispose();
        if (_addsOnly)
        {
            // Also if the disk has refused some: waiting for space would hold back the removals that free it.
            Additions.Complete(partition);
            shared.NoteBrought(now);
        }
        else if (isEven)
        {
            Adopt([partition], open.Applied);
            shared.Agree(partition, now);
        }
        else
        {
            TryLeaveToStreams(partition, open.Applied);
            _candidates.Add(partition, _partitions.VersionOf(partition), now);
            _vectorsAt = now;
        }

        _closer--;
        CloseRound(now);
        return isEven;
    }

    /// <summary>Whether a partition that equalled the peer's is as it was when it was asked for, and may adopt the peer's vector.</summary>
    private bool IsConfirmed(ushort partition) =>
        _partitions.VersionOf(partition) == _asked.VersionOf(partition) && !(_wantedVectors && AwaitsLaggingStream(partition));

    /// <summary>What is under way does not count any more.</summary>
    private void Close()
    {
        foreach (OpenPartition open in _open.Values)
        {
            open.Watch.Dispose();
        }

        _open.Clear();
        _unlisted.Clear();
        _unopened.Clear();
    }

    /// <summary>Whether a partition has been here ever since it was asked for: what was joined into it before it was dropped
    /// is not here, and must not be claimed.</summary>
    private bool IsStill(ushort partition) => _asked.Contains(partition) &&
        shared.IsShared(partition) && shared.DropsOf(partition) == _asked.DropsOf(partition);

    /// <summary>The next round tries again.</summary>
    private void GiveUp(long now)
    {
        Stop();
        _beginAt = now + options.CompareMilliseconds;
    }

    private void CloseRound(long now)
    {
        if (_closer == 0 && _open.Count == 0)
        {
            _isUnderWay = false;
            _slowness = Math.Min(_slowness, 2 * (now - _begunAt));
            _settledAt = now + (options.CompareMilliseconds / 2);
            bool isUrgent = shared.Settled is null && _asked.All.Any(partition => shared.IsUrgent(partition) || shared.IsRequested(partition));
            _beginAt = now + (Additions.HasProgressed && _addsOnly ? 0
                : (isUrgent || _wantedVectors) && _closerFrom > 0 && Joined > _joinedBefore ? 0
                : isUrgent || _addsOnly ? UrgentMilliseconds
                : _candidates.Count > 0 ? options.CompareMilliseconds / 2
                : options.CompareMilliseconds);
            if (!_addsOnly && _closerFrom == 0)
            {
                Additions.NoteRemovalsJoined();
            }

            if (_wasRefused)
            {
                // The peer would send the refused records again.
                _beginAt = _settledAt = now + Math.Max(options.CompareMilliseconds / 2, RefusedPauseFactor * (now - _begunAt));
            }
        }
    }

    private void Adopt(IReadOnlyList<ushort> partitions, VersionVector applied)
    {
        if (partitions.Any(partition => _partitions.IsBehind(partition, applied)))
        {
            _partitions.Adopt(partitions, applied);
            _vectorsPause = options.CompareMilliseconds;
        }
    }

    /// <summary>A partition whose records are coming.</summary>
    private sealed class OpenPartition(VersionVector applied, IPartitionWatch watch, KeyListPages keys)
    {
        public KeyListPages Keys => keys;

        /// <summary>The length of the page that was sent last.</summary>
        public long ListedBytes { get; set; }

        /// <summary>Whether that page ends the list.</summary>
        public bool IsListed { get; set; }

        /// <summary>Sees what others bring meanwhile.</summary>
        public IPartitionWatch Watch => watch;

        /// <summary>What the peer had applied before it read them.</summary>
        public VersionVector Applied { get; } = applied;

        /// <summary>Pieces joined so far.</summary>
        public uint Joined { get; set; }

        /// <inheritdoc cref="RecordsJoin.IsIncomplete"/>
        public bool IsIncomplete { get; set; }
    }
}

/// <summary>Mistakes that tests plant, to see that they would be noticed.</summary>
internal enum ExchangeFault
{
    None,

    /// <summary>A peer's vector is adopted before its records were joined.</summary>
    AdoptEarly,

    /// <summary>Removals that neither vector nor digest tell are not told.</summary>
    WithholdRemovals,

    /// <summary>What was applied everywhere before a node came back counts as applied there too.</summary>
    KeepStability,

    /// <summary>A node that starts waits only for those that it has heard of since.</summary>
    ForgetPeers,

    /// <summary>Repair does not wait for the streams.</summary>
    OvertakeStreams,

    /// <summary>Repair joins removals without a pass for the additions.</summary>
    RemoveEarly,
}
