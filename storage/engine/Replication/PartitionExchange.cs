using System.IO.Hashing;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>What anti-entropy asks of this node: digests, keys and records of a partition, and the causal join of what a
/// peer has.</summary>
internal sealed class PartitionExchange(
    KeyspaceData data, CausalContext context, ShardLocks locks, JournalLog journal, ColdReader reader, ChunkReader chunks,
    Tombstones tombstones, ChangeCommit commit, PartitionWatches watches, OvertakenStreams overtaken, MemoryWaits waits, Lock peerLock)
    : IPartitionStore
{
    private static readonly ulong UntouchedRoot = XxHash3.HashToUInt64(new byte[Limits.DigestBuckets * sizeof(ulong)]);

    private readonly ChunkJoins _joins = new(data, context, locks, journal, reader, tombstones, commit, watches, waits);
    private readonly RemovalChunks _removals = new(data, context, new KeyRange(data, reader));
    private readonly ulong[] _roots = new ulong[Limits.Partitions];
    private readonly long[] _rootVersions = new long[Limits.Partitions];
    private readonly RecordWriter _body = new();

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
                ? _joins.Join(clear)
                : throw new RecordFormatException("invalid flush record");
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

    public IEnumerable<ReadOnlyMemory<byte>> ReadDiffering(
        ushort partition, byte[] buckets, IReadOnlyList<KeyDigest> theirs, int bytesMax) => chunks.ReadDiffering(partition, buckets, theirs, bytesMax);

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
            return RemovalChunks.ClearIn(partition, brought) is { } clear ? _joins.Join(clear) : _joins.Join(partition, brought, theirs);
        }
    }

    public bool Adopt(IReadOnlyList<ushort> partitions, VersionVector theirs)
    {
        lock (peerLock)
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
}
