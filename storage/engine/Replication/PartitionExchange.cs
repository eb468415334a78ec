using System.IO.Hashing;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>What anti-entropy asks of this node: digests, keys and records of a partition, and the causal join of what a
/// peer has.</summary>
internal sealed class PartitionExchange(
    KeyspaceData data, CausalContext context, ShardLocks locks, JournalLog journal, ColdReader reader, ChunkReader chunks,
    Tombstones tombstones, ChangeCommit commit, PartitionWatches watches, Lock peerLock)
    : IPartitionStore
{
    private static readonly ulong UntouchedRoot = XxHash3.HashToUInt64(new byte[Limits.DigestBuckets * sizeof(ulong)]);

    private readonly RecordJoins _joins = new(data, context, reader, tombstones);
    private readonly KeyRange _ranges = new(data, reader);
    private readonly RemovalChunks _removals = new(data, context, new KeyRange(data, reader));
    private readonly ulong[] _roots = new ulong[Limits.Partitions];
    private readonly long[] _rootVersions = new long[Limits.Partitions];
    private readonly RecordWriter _body = new();
    private readonly RecordWriter _scratch = new();

    public long VersionOf(ushort partition) => data.Partitions.VersionOf(partition);

    public ulong RootOf(ushort partition)
    {
        lock (data.ShardOf(partition).Lock)
        {
            return CurrentRoot(partition);
        }
    }

    public bool HasRoot(ushort partition, ulong root, out bool hasRemovals)
    {
        lock (data.ShardOf(partition).Lock)
        {
            hasRemovals = _removals.HasIn(partition);
            return CurrentRoot(partition) == root;
        }
    }

    public PartitionContext Read(ushort partition, Span<ulong> buckets)
    {
        lock (data.ShardOf(partition).Lock)
        {
            VersionVector applied = context.AppliedIn(partition);
            data.Partitions.Digest(partition).CopyTo(buckets);
            return new PartitionContext(applied, _removals.In(partition), context.IsTidy(partition));
        }
    }

    public bool IsTidy(ushort partition) => context.IsTidy(partition);

    public IReadOnlyList<byte[]> ReadFlushes() => _removals.OfEverything();

    public ApplyOutcome JoinFlush(ReadOnlySpan<byte> chunk)
    {
        lock (peerLock)
        {
            PendingClear? clear = RemovalChunks.ClearIn(partition: 0, KeyChunk.Read(chunk));
            return clear is { IsOfEverything: true }
                ? Join(clear)
                : throw new RecordFormatException("a delete of everything is none");
        }
    }

    public VersionVector AppliedIn(ushort partition) => context.AppliedIn(partition);

    public bool IsBehind(ushort partition, VersionVector vector) =>
        context.Applied.IsBehind(partition, vector, context.Origin);

    public bool IsUneven => context.Applied.IsUneven;

    public bool HasOwnVector(ushort partition) => context.Applied.HasOwnVector(partition);

    public IReadOnlyList<KeyDigest> ListKeys(ushort partition, ReadOnlySpan<byte> buckets) => chunks.ListKeys(partition, buckets.ToArray());

    public byte[]? ReadChunk(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> from, int bytesMax, RecordWriter chunk) =>
        chunks.Read(partition, name.ToArray(), from.ToArray(), bytesMax, chunk);

    public IEnumerable<byte[]> ReadDiffering(ushort partition, byte[] buckets, IReadOnlyList<KeyDigest> theirs, int bytesMax) =>
        chunks.ReadDiffering(partition, buckets, theirs, bytesMax);

    public IPartitionWatch Watch(ushort partition, VersionVector theirs)
    {
        lock (peerLock)
        {
            return watches.Begin(partition, theirs);
        }
    }

    public ApplyOutcome Join(ushort partition, ReadOnlySpan<byte> chunk, VersionVector theirs)
    {
        lock (peerLock)
        {
            KeyChunk brought = KeyChunk.Read(chunk);
            if (RemovalChunks.ClearIn(partition, brought) is { } clear)
            {
                return Join(clear);
            }

            RecordFormat.Require(
                KeyspaceData.PartitionOf(brought.Name) == partition, "a key is in a partition that is not its own");
            Stamp latest = context.LatestAcceptable;
            if (!IsAcceptable(theirs, latest))
            {
                return ApplyOutcome.TooEarly;
            }

            foreach ((byte[] suffix, byte[] record) in brought.Records)
            {
                RecordCheck.Suffix(data.Types, suffix, _scratch);
                ReadOnlySpan<byte> name = RecordCheck.NameIn(data.Types, suffix);
                if (RecordCheck.Delta(data.Types, context.Origins, suffix[0], name, record) > latest)
                {
                    return ApplyOutcome.TooEarly;
                }
            }

            var supplies = new CallSupplies();
            ulong mask = locks.Of(brought.Name);
            try
            {
                reader.Bring(partition, brought.Name, supplies);
                locks.Enter(mask);
                try
                {
                    data.Resident.Stage(mask, context.Times.Read().Now);
                    return Join(partition, brought, theirs) ? ApplyOutcome.Applied : ApplyOutcome.NoRoom;
                }
                finally
                {
                    locks.Leave(mask);
                }
            }
            finally
            {
                supplies.Release();
            }
        }
    }

    public bool Adopt(IReadOnlyList<ushort> partitions, VersionVector theirs)
    {
        lock (peerLock)
        {
            if (!IsAcceptable(theirs, context.LatestAcceptable))
            {
                return false;
            }

            List<ushort> behind = [.. partitions.Where(partition => IsBehind(partition, theirs))];
            if (behind.Count == 0)
            {
                return true;
            }

            context.Origins.Admit(theirs);

            _body.Clear();
            int token = JournalEntry.BeginRecord(
                _body, JournalEntry.EveryPartition, default, JournalEntry.AdoptedTag, default);
            theirs.Write(_body.Reserve(theirs.EncodedLength));
            _body.WriteUInt16((ushort)behind.Count);
            behind.ForEach(_body.WriteUInt16);
            JournalEntry.EndRecord(_body, token);
            if (journal.TryAppend(_body.Written, 1, Stamp.Zero, Stamp.Zero, default) < 0)
            {
                return false;
            }

            locks.Enter(locks.All);
            context.Applied.RaisePartitions(behind, theirs, context.Origin);
            locks.Leave(locks.All);
            return true;
        }
    }

    /// <summary>The root, computed anew when the digest has changed. The lock is held.</summary>
    private ulong CurrentRoot(ushort partition)
    {
        // The root of an untouched partition is the same everywhere, and nearly all are when there is little data.
        long version = data.Partitions.VersionOf(partition);
        if (version == 0)
        {
            return UntouchedRoot;
        }

        if (_rootVersions[partition] != version)
        {
            _roots[partition] = XxHash3.HashToUInt64(MemoryMarshal.AsBytes(data.Partitions.Digest(partition)));
            _rootVersions[partition] = version;
        }

        return _roots[partition];
    }

    /// <summary>Takes a delete in that a peer knows of.</summary>
    private ApplyOutcome Join(PendingClear clear)
    {
        RecordFormat.Require(
            clear.IsOfEverything || KeyspaceData.PartitionOf(clear.Name) == clear.Partition,
            "a key is in a partition that is not its own");
        if (Stamp.Max(clear.Vector.Newest, clear.Stamp) > context.LatestAcceptable)
        {
            return ApplyOutcome.TooEarly;
        }

        if (context.Clears.Has(clear) ||
            clear.SaysNothing(
                context.IsApplied, context.StableIn(clear.Partition), context.IsActive))
        {
            return ApplyOutcome.Applied;
        }

        context.Origins.Admit(clear.Vector.Largest);
        _body.Clear();
        int token = JournalEntry.BeginRecord(_body, clear.Partition, clear.Name, JournalEntry.ClearTag, default);
        if (clear.IsOfEverything)
        {
            clear.Vector.Write(_body);
        }
        else
        {
            clear.Vector.Common.Write(_body.Reserve(clear.Vector.Common.EncodedLength));
        }

        JournalEntry.EndRecord(_body, token);
        var supplies = new CallSupplies();
        ulong mask = clear.IsOfEverything ? locks.All : locks.Of(clear.Name);
        try
        {
            if (!clear.IsOfEverything)
            {
                reader.Bring(clear.Partition, clear.Name, supplies);
            }

            locks.Enter(mask);
            try
            {
                if (journal.TryAppend(_body.Written, 1, clear.Stamp, Stamp.Zero, default) < 0)
                {
                    return ApplyOutcome.NoRoom;
                }

                context.Clock.Observe(clear.Stamp);
                _joins.Clear(clear);
                commit.Conclude(_joins.Effects, ChangeCause.Peer);
                return ApplyOutcome.Applied;
            }
            finally
            {
                locks.Leave(mask);
            }
        }
        finally
        {
            supplies.Release();
        }
    }

    private static bool IsAcceptable(VersionVector vector, Stamp latest) => vector.Entries.All(entry => entry.Value <= latest);

    /// <summary>Joins a chunk. The lock of its key is held and the key, if there is one, is in memory.</summary>
    /// <returns>False when the journal cannot take it.</returns>
    private bool Join(ushort partition, KeyChunk chunk, VersionVector theirs)
    {
        Shard shard = data.ShardOf(partition);
        KeyEntry? entry = shard.Find(data.HashOf(chunk.Name), chunk.Name);
        List<StoredElement> mine = entry is null ? [] : _ranges.Read(entry, chunk.From, chunk.To);
        List<(byte[] Suffix, RecordState State, Cell Joined)> changes = JoinRecords(partition, chunk, mine, theirs);
        if (changes.Count == 0)
        {
            watches.Join(partition, chunk, theirs, []);
            return true;
        }

        _body.Clear();
        foreach ((byte[] suffix, _, Cell joined) in changes)
        {
            RecordKind? kind = data.Types.KindOf(suffix[0]);
            bool isSingle = suffix[0] == StorageKeys.RegisterTag || kind == data.Types.Single?.Kind;
            int token = JournalEntry.BeginRecord(
                _body, partition, chunk.Name, suffix[0], isSingle ? default : ElementSuffix.NameIn(kind, suffix));
            joined.Write(_body);
            JournalEntry.EndRecord(_body, token);
        }

        Stamp newest = changes.Max(change => RecordCheck.NewestOf(change.Joined));
        if (journal.TryAppend(_body.Written, changes.Count, newest, Stamp.Zero, default) < 0)
        {
            return false;
        }

        context.Clock.Observe(newest);
        entry ??= data.Resident.GetOrAdd(partition, chunk.Name);
        foreach ((byte[] suffix, RecordState state, Cell joined) in changes)
        {
            context.Mention(partition, joined, except: default);
            if (entry.Elements?.Knows(suffix) == false)
            {
                reader.LoadElement(entry, suffix);
            }

            _joins.Put(entry, suffix, state);
        }

        _joins.ConcludeLate(entry);
        commit.Conclude(_joins.Effects, ChangeCause.Peer);
        watches.Join(partition, chunk, theirs, changes.Select(change => (change.Suffix, change.Joined)));
        return true;
    }

    private List<(byte[] Suffix, RecordState State, Cell Joined)> JoinRecords(
        ushort partition, KeyChunk chunk, List<StoredElement> mine, VersionVector theirs)
    {
        var changes = new List<(byte[], RecordState, Cell)>();
        Stamp now = context.Clock.Tick();
        bool hasContext = !context.Faults.HasFlag(ReplicationFault.JoinWithoutContext);
        bool isMine(Dot dot) => hasContext && context.IsApplied(partition, dot);
        bool isTheirs(Dot dot) => hasContext && theirs.Covers(dot);
        int m = 0;
        int t = 0;
        while (m < mine.Count || t < chunk.Records.Count)
        {
            int order = m == mine.Count ? 1
                : t == chunk.Records.Count ? -1
                : mine[m].Suffix.AsSpan().SequenceCompareTo(chunk.Records[t].Suffix);
            byte[] suffix = order <= 0 ? mine[m].Suffix : chunk.Records[t].Suffix;
            RecordState left = order <= 0 ? mine[m++].State : default;
            Cell? right = order >= 0 ? CellCodec.Read(chunk.Records[t++].Record) : null;
            if (order > 0 && CellCodec.TryReadSimple(chunk.Records[t - 1].Record, out Dot dot, out _, out _) &&
                !isMine(dot) && context.Clears.Spares(dot))
            {
                // Nearly all that a new node is sent: one write, of which nothing is known here.
                changes.Add((suffix, RecordState.From(right!), right!));
                continue;
            }

            Cell before = left.ToCell();
            Cell joined = CausalJoin.Of(before, right, isMine, isTheirs, now);
            context.Clears.Filter(partition, chunk.Name, joined);
            RecordState state = StateOf(suffix, left, right, joined, partition);
            if (!IsSame(state, left))
            {
                changes.Add((suffix, state, joined));
            }
        }

        return changes;
    }

    private RecordState StateOf(byte[] suffix, in RecordState left, Cell? right, Cell joined, ushort partition)
    {
        Cell pruned = joined.Clone();
        context.Prune(pruned, partition);
        RecordState state = RecordState.From(pruned);
        if (data.Types.KindOf(suffix[0]) is { Merge: not null } kind && left.Payload is not null &&
            state.Payload is not null && right?.TryGetVisible(out CellDot theirs) == true)
        {
            state = state.Amended(CallDeltas.Merge(kind, left.Visible, theirs.Payload.Span));
            joined.AmendVisible(state.Visible.ToArray());
        }

        return state;
    }

    private bool IsSame(in RecordState left, in RecordState right)
    {
        if (left.IsEmpty || right.IsEmpty)
        {
            return left.IsEmpty == right.IsEmpty;
        }

        _scratch.Clear();
        left.Write(_scratch);
        int length = _scratch.Length;
        right.Write(_scratch);
        return _scratch.Written[..length].SequenceEqual(_scratch.Written[length..]);
    }
}
