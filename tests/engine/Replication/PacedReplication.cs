using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Replication between <see cref="Sites"/> with the backpressure of the real protocol.</summary>
internal static class PacedReplication
{
    /// <summary>The partition that is repaired.</summary>
    public static readonly ushort Partition = KeyAddress.PartitionOf("z"u8);

    public static int CountRows(KeyspaceRunner site, byte table)
    {
        using IStoreScan scan = site.Store.Scan([table], [(byte)(table + 1)]);
        int rows = 0;
        while (scan.MoveNext())
        {
            rows++;
        }

        return rows;
    }

    public static async Task CrashAsync(KeyspaceRunner site)
    {
        await site.Keyspace.CheckpointAsync();
        await site.CrashAsync();
        (site.Cluster.IsAlone, site.Cluster.StableThrough) = (false, static (_, _) => Stamp.Zero);
    }

    /// <summary>Applies a journal as the protocol does, which waits for a checkpoint when the receiver asks for that.</summary>
    public static async Task PullAsync(KeyspaceRunner to, KeyspaceRunner from)
    {
        (IReplica target, IReplica source) = (Sites.Of(to), Sites.Of(from));
        long position = source.Journal.Resume(target.Streams.CursorOf(source.Origin.Node));
        target.Streams.Begin(source.Origin, source.Journal.End with { Position = position }, Stamp.Zero, StreamFilter.None);
        for (var entries = new RecordWriter(); position < source.Journal.End.Position; entries.Clear())
        {
            JournalRange range = source.Journal.Read(position, 32 * 1024, PartitionSet.All, entries);
            ApplyOutcome outcome = target.Streams.Apply(source.Origin, range, entries.Written);
            if (outcome == ApplyOutcome.OutOfPlace)
            {
                // A publication is postponed while a checkpoint runs.
                await to.Keyspace.CheckpointAsync();
                outcome = target.Streams.Apply(source.Origin, range, entries.Written);
            }

            Assert.AreEqual(ApplyOutcome.Applied, outcome);
            await (target.AwaitsStore ? to.Keyspace.CheckpointAsync() : Task.CompletedTask);
            position = range.To;
        }
    }

    public static async Task RepairAsync(KeyspaceRunner to, KeyspaceRunner from, bool sendsRemovals)
    {
        (IPartitionStore target, IPartitionStore source) = (Sites.Of(to).Partitions, Sites.Of(from).Partitions);
        byte[] buckets = [.. Enumerable.Repeat(byte.MaxValue, Limits.DigestBuckets / 8)];
        PartitionContext theirs = source.Read(Partition, new ulong[Limits.DigestBuckets]);
        IEnumerable<ReadOnlyMemory<byte>> removals =
            sendsRemovals ? source.ReadStoredRemovals(Partition).Concat(theirs.Removals.Select(static chunk => (ReadOnlyMemory<byte>)chunk)) : [];
        foreach (ReadOnlyMemory<byte> chunk in removals.Concat(source.ReadDiffering(Partition, buckets, target.ListKeys(Partition, buckets), 64 * 1024)))
        {
            Assert.AreEqual(ApplyOutcome.Applied, target.Join(Partition, chunk.Span, theirs.Applied));
            await (Sites.Of(to).AwaitsStore ? to.Keyspace.CheckpointAsync() : Task.CompletedTask);
        }

        await to.Keyspace.CheckpointAsync();
        Assert.IsTrue(target.Adopt([Partition], theirs.Applied));
    }
}
