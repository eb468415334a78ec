using System.IO.Hashing;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>What anti-entropy asks of this node: digests, keys and records of a partition, and the causal join of what a
/// peer has.</summary>
internal sealed class PartitionExchange(
    KeyspaceData data, CausalContext context, ShardLocks locks, JournalLog journal, ColdReader reader, ChunkReader chunks,
    Tombstones tombstones, ChangeCommit commit, PartitionWatches watches, OvertakenStreams overtaken, MemoryWaits waits, ApplyLock applyLock,
    DeleteSweep deletes)
    : IPartitionStore
{
    private static readonly ulong UntouchedRoot = XxHash3.HashToUInt64(new byte[Limits.DigestBuckets * sizeof(ulong)]);

    private readonly Pool<ChunkJoins> _joins =
        new(() => new ChunkJoins(data, context, locks, journal, reader, tombstones, commit, watches, waits, applyLock, deletes));

    private readonly RemovalChunks _removals = new(data, context, reader);
    private readonly KeyPartLoader _parts = new(data, reader);
    private readonly ulong[] _roots = new ulong[Limits.Partitions];
    private readonly long[] _rootVersions = new long[Limits.Partitions];
    private readonly RecordWriter _body = new();
    private volatile PartitionSet _suspended = PartitionSet.None;

    /// <summary>Refuses the repair of some partitions, in place of those named before. Running joins have ended when it returns.</summary>
    public void Suspend(PartitionSet partitions)
    {
        using (applyLock.Exclusive())
        {
            _suspended = partitions;
        }
    }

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
            data.Partitions.Digest(partition, buckets);
            return new PartitionContext(applied, _removals.In(partition), context.IsTidy(partition));
        }
    }

    public bool IsTidy(ushort partition) => context.IsTidy(partition);

    public IReadOnlyList<byte[]> ReadFlushes() => _removals.OfEverything();

    public ApplyOutcome JoinFlush(ReadOnlySpan<byte> chunk) => RemovalChunks.ClearIn(partition: 0, KeyChunk.Read(chunk)) is { IsOfEverything: true }
        ? Join(partition: 0, new ChunkList(chunk), new VersionVector(), () => _suspended.Count == 0, mayWait: true)!.Value
        : throw new RecordFormatException("invalid flush record");

    public IDisposable LoadRemovals(IEnumerable<ushort> partitions) => _parts.LoadTombstones(partitions);

    public IEnumerable<ReadOnlyMemory<byte>> ReadStoredRemovals(ushort partition) => _removals.ReadStored(partition);

    public long RemovalsGenerationOf(ushort partition) => context.Clears.GenerationOf(partition);

    public IValueTransfer? BeginTransfer(KeyName key, Action arrived) =>
        ValueTransfer.FindLarge(data, key) is null ? null : new ValueTransfer(data, reader, key, arrived);

    public bool IsInMemory(KeyPart part) => _parts.IsInMemory(part);

    public KeptKey Load(IReadOnlyList<KeyPart> parts, int bytesMax, Action arrived) => _parts.Load(parts, bytesMax, arrived);

    public VersionVector AppliedIn(ushort partition) => context.AppliedIn(partition);

    public VersionVector SeenIn(ushort partition)
    {
        VersionVector seen = context.Applied.SeenIn(partition) ?? context.Applied.Base;
        seen.Raise(context.Origin, context.Clock.Last);
        return seen;
    }

    public bool IsBehind(ushort partition, VersionVector vector) =>
        context.Applied.IsBehind(partition, vector, context.Origin);

    public bool IsSweeping(ushort partition) => data.RangeSweeps.HasIn(partition);

    public bool IsUneven => context.Applied.IsUneven;

    public VersionVector? Gaps => context.Applied.Gaps;

    public bool HasOwnVector(ushort partition) => context.Applied.HasOwnVector(partition);

    public IReadOnlyList<KeyDigest> ListKeys(ushort partition, ReadOnlySpan<byte> buckets) => [.. EnumerateKeys(partition, buckets.ToArray())];

    public IEnumerable<KeyDigest> EnumerateKeys(ushort partition, byte[] buckets) => chunks.Digests(partition, buckets).Where(static key => key.Hash != 0);

    public IPeerKeyList CreateKeyList(ushort partition) => new PeerKeyList(data, chunks, partition);

    public byte[]? ReadChunk(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> from, int bytesMax, RecordWriter chunk) =>
        chunks.Read(partition, name.ToArray(), from.ToArray(), bytesMax, chunk);

    public IEnumerable<ReadOnlyMemory<byte>> ReadDiffering(ushort partition, byte[] buckets, IReadOnlyList<KeyDigest> theirs, int bytesMax) =>
        chunks.Read(partition, chunks.FindDiffering(partition, buckets, theirs), bytesMax);

    public IPartitionWatch Watch(ushort partition, VersionVector theirs) => watches.Begin(partition, theirs);

    public ApplyOutcome Join(ushort partition, ReadOnlySpan<byte> chunk, VersionVector theirs) =>
        Join(partition, new ChunkList(chunk), theirs, isWanted: null, mayWait: true)!.Value;

    public ApplyOutcome? JoinTogether(
        ushort partition, ReadOnlySpan<ReadOnlyMemory<byte>> chunks, VersionVector theirs, Func<bool> isWanted, bool mayWait) =>
        chunks.IsEmpty ? ApplyOutcome.Applied : Join(partition, new ChunkList(chunks[0].Span, chunks[1..]), theirs, isWanted, mayWait);

    public ApplyOutcome? JoinAdditions(ushort partition, ReadOnlySpan<byte> chunk, VersionVector theirs, Func<bool> isWanted, bool mayWait) =>
        Join(partition, new ChunkList(chunk), theirs, isWanted, mayWait, addsOnly: true);

    public bool Adopt(IReadOnlyList<ushort> partitions, VersionVector theirs)
    {
        using (applyLock.Exclusive())
        {
            if (theirs.Newest > context.LatestAcceptable)
            {
                return false;
            }

            List<ushort> behind = [.. partitions.Where(partition => IsBehind(partition, theirs))];
            if (behind.Count == 0)
            {
                return true;
            }

            if (behind.Exists(_suspended.Contains))
            {
                return false;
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

            overtaken.Note(behind, theirs, context.Origin);
            locks.Enter(locks.All);
            context.Applied.RaisePartitions(behind, theirs, context.Origin);
            locks.Leave(locks.All);
            return true;
        }
    }

    private ApplyOutcome? Join(ushort partition, ChunkList chunks, VersionVector theirs, Func<bool>? isWanted, bool mayWait, bool addsOnly = false)
    {
        ChunkJoins joins = _joins.Rent();
        joins.AddsOnly = addsOnly;
        try
        {
            // A join in steps asks before each, but the caller is asked only once.
            bool? isAdmitted = null;
            return joins.Join(partition, chunks, theirs, () => !_suspended.Contains(partition) && (isAdmitted ??= isWanted?.Invoke() != false), mayWait);
        }
        finally
        {
            _joins.Return(joins);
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
            _roots[partition] = XxHash3.HashToUInt64(MemoryMarshal.AsBytes(data.Partitions.Digest(partition, stackalloc ulong[Limits.DigestBuckets])));
            _rootVersions[partition] = version;
        }

        return _roots[partition];
    }
}
