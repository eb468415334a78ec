using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>What a node contributes to a cluster backup and to the archive.</summary>
[TestClass]
public sealed class PartitionSnapshotTests : IAsyncDisposable
{
    private const int SegmentBytes = 64 * 1024;

    private readonly Sites _sites = new(2, new RunnerSettings(SegmentBytes: SegmentBytes, RetainBytes: 4 * SegmentBytes) { IsArchived = true });

    private IJournalArchive Archive => _sites.A.Keyspace.Archive!;

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    public void Cut_WaitsForEarlierWritesOfPeers_AndLeavesOutLaterOnes()
    {
        _sites.A.Run("SET own-early 1");
        _sites.B.Run("SET peer-early 1");
        using IPartitionSnapshot snapshot = _sites.A.Keyspace.Snapshots.Open(PartitionSet.All, CancellationToken.None);
        Stamp cut = Stamp.Max(snapshot.Newest, _sites.B.Keyspace.Clock.Last);
        Origin[] writers = [_sites.B.Keyspace.Origin];
        Assert.IsNull(snapshot.TryCut(cut, writers));

        _sites.B.Advance(1);
        _sites.B.Run("SET peer-late 1");
        _sites.A.Run("SET own-late 1");
        _sites.PullAll();
        Assert.AreEqual(cut, snapshot.TryCut(cut, writers)![writers[0]]);

        var page = new RecordWriter();
        snapshot.ReadEntries(page);
        Assert.AreEqual("own-early peer-early", KeysIn(page.Written));
    }

    [TestMethod]
    public void Repair_IsRefusedUntilTheCut()
    {
        _sites.B.Run("SET key 1");
        ushort partition = KeyAddress.PartitionOf("key"u8);
        (IPartitionStore target, IPartitionStore source) = (Sites.Of(_sites.A).Partitions, Sites.Of(_sites.B).Partitions);
        var chunk = new RecordWriter();
        source.ReadChunk(partition, "key"u8, [], 1000, chunk);
        VersionVector applied = source.AppliedIn(partition);
        using IPartitionSnapshot snapshot = _sites.A.Keyspace.Snapshots.Open(PartitionSet.Of([partition]), CancellationToken.None);

        Assert.AreNotEqual(ApplyOutcome.Applied, target.Join(partition, chunk.Written, applied));
        Assert.IsFalse(target.Adopt([partition], applied));
        Assert.IsNotNull(snapshot.TryCut(snapshot.Newest, []));
        Assert.AreEqual(ApplyOutcome.Applied, target.Join(partition, chunk.Written, applied));
    }

    [TestMethod]
    public async Task Archive_HasOwnWritesOnce_ThroughFailedUploadsCheckpointsAndACrash()
    {
        _sites.A.Run("SET first 1");
        _sites.B.Run("SET foreign 1");
        _sites.PullAll();
        Assert.AreEqual("first", KeysIn(Archive.Read().Entries.Span));
        _sites.A.Run("SET second 1");
        JournalPart first = Archive.Read();
        Archive.Confirm();
        await FillAsync(segments: 2);
        await _sites.A.CrashAsync();
        JournalPart second = Archive.Read();

        Assert.AreEqual(("first second", true, _sites.B.Keyspace.Origin), (KeysIn(first.Entries.Span), first.IsFirst, first.Received.Single().Writer));
        Assert.AreEqual((first.Through, first.Sequence + 1), (second.After, second.Sequence));
        Assert.AreEqual("fill0 fill1 fill2 fill3", KeysIn(second.Entries.Span));
    }

    [TestMethod]
    public async Task Archive_ThatIsNotRead_BoundsTheJournal_AndShowsTheGap()
    {
        JournalPart before = Archive.Read();
        Archive.Confirm();
        await FillAsync(segments: 20);
        Stamp lastLost = _sites.A.Keyspace.Clock.Last;

        Assert.IsLessThanOrEqualTo(6, _sites.A.Keyspace.Statistics.JournalSegments);
        Assert.IsGreaterThanOrEqualTo(lastLost, Archive.Read().After);
        Assert.IsGreaterThan(before.Through, lastLost);
    }

    private static string KeysIn(ReadOnlySpan<byte> entries)
    {
        List<string> keys = [];
        for (; !entries.IsEmpty; entries = entries[ReplicatedEntry.Read(entries).Length..])
        {
            for (JournalEntry.RecordEnumerator records = ReplicatedEntry.Read(entries).Records; records.MoveNext();)
            {
                keys.Add(Encoding.ASCII.GetString(records.Name));
            }
        }

        return string.Join(' ', keys.Where(key => key.Length > 0).Distinct());
    }

    private async Task FillAsync(int segments)
    {
        for (int i = 0; i < 2 * segments; i++)
        {
            _sites.A.Run($"SET fill{i} {new string('x', (SegmentBytes / 2) - 1000)}");
        }

        await _sites.A.Keyspace.CheckpointAsync();
    }
}
