using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>
/// Answers one peer that compares its partitions with this node's. What it sends goes out piece by piece, as the peer
/// takes it in; nothing is promised, a question that is asked again is answered again.
/// </summary>
/// <remarks>A comparison ends when something goes that the told vector covers: the owner would take it for deleted. Copies go one
/// by one, and are told of without a vector.</remarks>
internal sealed class PartitionServer(IReplica replica, PeerPartitions shared, ReplicationOptions options, BackgroundReader background)
{
    /// <summary>To hand the reading to another thread and back costs about as much as to read a piece.</summary>
    private const int PiecesReadAtOnce = 8;

    private readonly IPartitionStore _partitions = replica.Partitions;
    private readonly Queue<ServedPartition> _served = new();
    private readonly Dictionary<ushort, ReadPartition> _read = [];

    // Null for a list that has been answered.
    private readonly Dictionary<ushort, PagedList?> _paged = [];
    private readonly RecordWriter _message = new();
    private readonly RecordWriter _chunks = new();
    private readonly ulong[] _sums = new ulong[Limits.DigestBuckets];
    private uint _round;
    private readonly Queue<int> _inFlight = new();
    private long _inFlightBytes;

    // One read is under way at a time, also when nobody wants it any more.
    private Task _reading = Task.CompletedTask;
    private long _silentSince;

    /// <summary>See <see cref="ReplicationOptions.WindowScale"/>.</summary>
    public int WindowScale { get; set; } = 1;

    /// <summary>The job that calls <see cref="Answer"/> once the tombstones are in memory. Applies are paused meanwhile: otherwise a
    /// tombstone could be collected that the vector in the answer does not cover yet.</summary>
    public ApplyJob Prepare(RootsMessage roots, Action<long> answer)
    {
        ushort[] closer = [.. roots.Rows.Where(static row => row.LooksCloser).Select(static row => row.Partition)];
        IDisposable? removals = null;
        bool load()
        {
            removals = _partitions.LoadRemovals(closer);
            return true;
        }

        // Only a probe: clients must not wait while all roots are hashed.
        bool canLock()
        {
            using var all = new PartitionLock(replica.Copies, partition: null);
            return all.IsHeld;
        }

        return new ApplyJob(answer) { Step = closer.Length > 0 ? load : null, IsReady = canLock, NeedsPause = true, Release = () => removals?.Dispose() };
    }

    /// <summary>Abandons the current round.</summary>
    public void Stop()
    {
        foreach (PagedList list in _paged.Values.OfType<PagedList>())
        {
            // A read may still be using it.
            _ = _reading.ContinueWith(_ => list.Keys.Dispose(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        _paged.Clear();
        _served.Clear();
        _read.Clear();
        _inFlight.Clear();
        _inFlightBytes = 0;
    }

    /// <summary>Compares roots.</summary>
    /// <param name="roots">The peer's.</param>
    /// <param name="differing">Receives the partitions that differ: this node may lack something as well.</param>
    /// <returns>The answers.</returns>
    public IEnumerable<byte[]> Answer(RootsMessage roots, ICollection<ushort> differing)
    {
        if (roots.Round != _round)
        {
            _round = roots.Round;
            Stop();
        }

        VersionVector common = replica.Applied;
        Stamp written = common[replica.Origin];
        VersionVector known = common.Clone();
        var ofMost = new List<ushort>();
        var ofSome = new List<VectorGroup>();
        var apart = new List<ushort>();
        var refused = new List<ushort>();
        var closer = new List<byte[]>();
        foreach (RootRow row in roots.Rows)
        {
            using var locked = new PartitionLock(replica.Copies, row.Partition);
            if (!locked.IsHeld || !shared.Serves(row.Partition))
            {
                // What is not complete here would look like deletes. The peer asks again in its next round.
                refused.Add(row.Partition);
                continue;
            }

            long version = _partitions.VersionOf(row.Partition);
            VersionVector? ownVector = roots.WantsVectors && _partitions.HasOwnVector(row.Partition)
                ? _partitions.AppliedIn(row.Partition)
                : null;
            bool isSame = _partitions.HasRoot(row.Partition, row.Root, out bool hasRemovals);
            if (!isSame)
            {
                differing.Add(row.Partition);
            }
            else if (!hasRemovals)
            {
                shared.Confirm(row.Partition, version, written);
            }

            if (!isSame || (hasRemovals && (roots.WantsVectors || shared.Owes(row.Partition, version))))
            {
                // Equal digests do not tell of these removals: neither must the vector be adopted without them, nor this
                // copy be dropped.
                apart.Add(row.Partition);
                if (row.LooksCloser && closer.Count < options.CloserPartitions)
                {
                    closer.Add(ReadBuckets(row.Partition, version, written, hasRemovals));
                    known.Join(_read[row.Partition].Applied);
                }
            }
            else if (ownVector is not null)
            {
                Add(ofSome, ownVector, common[replica.Origin], row.Partition);
            }
            else if (roots.WantsVectors)
            {
                ofMost.Add(row.Partition);
            }
        }

        List<(VersionVector, IReadOnlyList<ushort>)> same = [.. ofSome.Select(group => (group.Vector, group.Partitions))];
        ofSome.ForEach(group => known.Join(group.Vector));
        if (ofMost.Count > 0)
        {
            // Taken before any of them was compared, so it is at or below what each of them had.
            same.Add((common, ofMost));
        }

        _message.Clear();
        IReadOnlyList<byte[]> flushes =
            options.Fault == ExchangeFault.WithholdRemovals ? [] : _partitions.ReadFlushes();
        new VerdictMessage(_round, flushes, apart, refused, same) { Known = known }.Write(_message);
        return closer.Prepend(_message.ToArray());
    }

    /// <summary>Puts a partition to those of the same vector: where one stream has a hole, all have vectors of their own,
    /// and nearly all the same.</summary>
    /// <param name="groups">They.</param>
    /// <param name="applied">The partition's vector.</param>
    /// <param name="own">Up to where this node's writes were complete before any partition was read, for they go on.</param>
    /// <param name="partition">The partition.</param>
    private void Add(List<VectorGroup> groups, VersionVector applied, Stamp own, ushort partition)
    {
        var vector = new VersionVector();
        foreach ((Origin origin, Stamp stamp) in applied.Entries)
        {
            vector.Raise(origin, origin == replica.Origin && own < stamp ? own : stamp);
        }

        byte[] bytes = new byte[vector.EncodedLength];
        vector.Write(bytes);
        VectorGroup? group = groups.Find(group => group.Bytes.AsSpan().SequenceEqual(bytes));
        if (group is null)
        {
            group = new VectorGroup(vector, bytes, []);
            groups.Add(group);
        }

        group.Partitions.Add(partition);
    }

    private byte[] ReadBuckets(ushort partition, long version, Stamp written, bool hasRemovals)
    {
        PartitionContext context = _partitions.Read(partition, _sums);
        bool isWithheld = options.Fault == ExchangeFault.WithholdRemovals;
        var read = new ReadPartition(
            version, written, shared.DropsOf(partition), shared.VectorToTell(partition, context.Applied),
            isWithheld ? [] : _partitions.ReadStoredRemovals(partition).Concat(context.Removals.Select(static chunk => (ReadOnlyMemory<byte>)chunk)),
            _partitions.RemovalsGenerationOf(partition));
        _read[partition] = read;

        // A peer that has nothing to ask for says nothing, and what is owed to it would never be confirmed.
        bool hasToAsk = (hasRemovals && !isWithheld) || shared.Owes(partition, version);
        _message.Clear();
        new BucketsMessage(_round, partition, hasToAsk, read.Applied, _sums) { HasUncoveredWrites = !context.IsTidy }.Write(_message);
        return _message.ToArray();
    }

    /// <summary>Whether a partition may go on being told of. What was let go of since the peer was told what is applied
    /// here would look like deletes.</summary>
    private bool IsStill(ushort partition) => shared.Serves(partition) &&
        _read.TryGetValue(partition, out ReadPartition? read) && !read.LacksRemovals && read.Drops == shared.DropsOf(partition) &&
        !_partitions.IsBehind(partition, read.Applied);

    /// <summary>The peer names its keys in the buckets that differ.</summary>
    public void Take(KeysMessage keys)
    {
        if (keys.Round != _round || !IsStill(keys.Partition) ||
            _served.Any(served => served.Partition == keys.Partition))
        {
            return;
        }

        IEnumerable<ReadOnlyMemory<byte>> removals = keys.AddsOnly ? [] : ReadRemovals(keys.Partition, _read[keys.Partition]);
        if (keys.IsWholeList)
        {
            _served.Enqueue(new ServedPartition(
                keys.Partition, removals.Concat(_partitions.ReadDiffering(keys.Partition, keys.Buckets, keys.Keys, options.ChunkBytes)).GetEnumerator()));
            return;
        }

        // Each page is answered once, and the numbers of the pieces run on.
        if (keys.Page == (_paged.TryGetValue(keys.Partition, out PagedList? before) ? before?.Pages : 0))
        {
            IPeerKeyList list = before?.Keys ?? _partitions.CreateKeyList(keys.Partition);
            var served = new ServedPartition(keys.Partition, AnswerPage(list, keys, removals)) { Sent = before?.Last.Sent ?? 0, EndsPagedList = !keys.HasMore };
            _paged[keys.Partition] = new PagedList(list, keys.Page + 1, served);
            _served.Enqueue(served);
        }
    }

    private IEnumerable<ReadOnlyMemory<byte>> ReadRemovals(ushort partition, ReadPartition read)
    {
        foreach (ReadOnlyMemory<byte> chunk in read.Removals)
        {
            yield return chunk;
        }

        read.LacksRemovals = read.Generation != 0 && read.Generation != _partitions.RemovalsGenerationOf(partition);
    }

    /// <summary>Only the last page is answered with records.</summary>
    private IEnumerator<ReadOnlyMemory<byte>> AnswerPage(IPeerKeyList list, KeysMessage page, IEnumerable<ReadOnlyMemory<byte>> removals)
    {
        list.Add(page.Keys);
        foreach (ReadOnlyMemory<byte> chunk in page.HasMore ? [] : removals.Concat(list.ReadDiffering(page.Buckets, options.ChunkBytes)))
        {
            yield return chunk;
        }
    }

    public void Take(JoinedMessage joined)
    {
        if (joined.Round == _round)
        {
            _inFlightBytes -= _inFlight.TryDequeue(out int length) ? length : 0;
            if (joined.IsLast && _read.TryGetValue(joined.Partition, out ReadPartition? read))
            {
                shared.Confirm(joined.Partition, read.Version, read.Written);
            }
        }
    }

    /// <summary>The next piece for the peer, if it can take one and that has been read. While a read takes long there are empty
    /// ones: the peer would take silence for a loss, and ask anew for ever.</summary>
    public byte[]? Next(long now)
    {
        if (!_reading.IsCompleted)
        {
            bool isDue = now - _silentSince >= options.CompareMilliseconds / 2;
            _silentSince = isDue ? now : _silentSince;
            return isDue && _served.TryPeek(out ServedPartition? waiting) ? Seal(waiting, [], isLast: false) : null;
        }

        _silentSince = now;
        while (_reading.IsCompleted && _inFlightBytes < WindowScale * options.BulkWindowBytes && _served.TryPeek(out ServedPartition? served))
        {
            if (!IsStill(served.Partition) || served.State == ReadState.Reading)
            {
                // It has gone, or the store has failed: the peer hears nothing more of it, rather than that there is nothing.
                _served.Dequeue();
            }
            else if (served.Pieces.TryDequeue(out byte[]? piece))
            {
                bool isLast = served is { State: ReadState.AllRead, Pieces.Count: 0 };
                if (isLast && served.EndsPagedList && _paged[served.Partition] is { } list)
                {
                    _paged[served.Partition] = null;
                    list.Keys.Dispose();
                }

                return Seal(isLast ? _served.Dequeue() : served, piece, isLast);
            }
            else
            {
                ServedPartition[] next = [.. _served.Take(PiecesReadAtOnce)];
                served.State = ReadState.Reading;
                _reading = background(() => Fill(next));
            }
        }

        return null;
    }

    /// <summary>Reads some pieces, of as many partitions as that takes. Small keys share a piece, a large one takes several.</summary>
    private void Fill(ServedPartition[] partitions)
    {
        long left = Math.Min(options.BulkWindowBytes / 2, (long)PiecesReadAtOnce * options.ChunkBytes);
        for (int at = 0; at < partitions.Length && (at == 0 || left > 0); at++)
        {
            ServedPartition served = partitions[at];
            served.State = ReadState.Reading;
            bool hasMore = true;
            do
            {
                _chunks.Clear();
                while (_chunks.Length < options.ChunkBytes && (hasMore = served.Chunks.MoveNext()))
                {
                    RecordsMessage.Add(_chunks, served.Chunks.Current.Span);
                }

                served.Pieces.Enqueue(_chunks.Written.ToArray());
                left -= _chunks.Length;
                _chunks.Clear();
            }
            while (hasMore && left > 0);
            served.State = hasMore ? ReadState.HasMore : ReadState.AllRead;
        }
    }

    private byte[] Seal(ServedPartition served, byte[] piece, bool isLast)
    {
        byte[] message = new RecordsMessage(_round, served.Partition, served.Sent++, isLast) { Seen = _partitions.SeenIn(served.Partition) }.ToArray(piece);
        _inFlight.Enqueue(message.Length);
        _inFlightBytes += message.Length;
        return message;
    }

    private enum ReadState
    {
        HasMore,
        Reading,
        AllRead,
    }

    /// <summary>A key list, the number of its pages so far, and the answer to the latest.</summary>
    private sealed record PagedList(IPeerKeyList Keys, uint Pages, ServedPartition Last);

    /// <summary>Partitions in which the same is applied.</summary>
    private sealed record VectorGroup(VersionVector Vector, byte[] Bytes, List<ushort> Partitions);

    /// <summary>A partition as the peer was told of it in this round.</summary>
    /// <param name="Version">The version its digest had.</param>
    /// <param name="Written">Up to when this node's writes were complete.</param>
    /// <param name="Drops">How often it had been dropped.</param>
    /// <param name="Applied">What was applied there.</param>
    /// <param name="Removals">What neither vector nor digest tell.</param>
    /// <param name="Generation">See <see cref="IPartitionStore.RemovalsGenerationOf"/>.</param>
    private sealed record ReadPartition(
        long Version, Stamp Written, int Drops, VersionVector Applied, IEnumerable<ReadOnlyMemory<byte>> Removals, long Generation)
    {
        /// <summary>Whether some were discarded before they were read.</summary>
        public bool LacksRemovals { get; set; }
    }

    /// <summary>A partition whose records are on their way.</summary>
    private sealed class ServedPartition(ushort partition, IEnumerator<ReadOnlyMemory<byte>> chunks)
    {
        public ushort Partition => partition;

        /// <summary>Removals first, which are of the moment the sums were read.</summary>
        public IEnumerator<ReadOnlyMemory<byte>> Chunks => chunks;

        /// <summary>Pieces that are read and not sent.</summary>
        public Queue<byte[]> Pieces { get; } = new();

        public bool EndsPagedList { get; init; }

        /// <summary>Pieces sent.</summary>
        public uint Sent { get; set; }

        /// <summary>How far it is read; it stays at reading when the store has failed.</summary>
        public ReadState State { get; set; }
    }
}
