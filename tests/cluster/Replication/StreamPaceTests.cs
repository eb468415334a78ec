using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Cluster.Tests.Hostile;

namespace Marekvs.Cluster.Tests.Replication;

/// <summary>How often nodes talk while one of them writes.</summary>
[TestClass]
public sealed class StreamPaceTests : IAsyncDisposable
{
    private static readonly ReplicationOptions Options = new();

    private readonly Node _writer = new(1);
    private readonly Node _reader = new(2);
    private readonly StreamSender _sender;
    private readonly StreamReceiver _receiver;
    private long _now = 10_000;

    public StreamPaceTests()
    {
        _sender = new StreamSender(_writer.Replica, Options);
        _receiver = new StreamReceiver(1, _reader.Replica, new WantedPartitions(), Options);
        _receiver.Start(_now);
        ResumeMessage fromNow = Ask(after: 0) with { Cursor = _writer.Replica.Journal.End };
        var begin = new RecordReader(_sender.Resume(fromNow, _now).AsSpan(1));
        _receiver.Begin(BeginMessage.Read(ref begin), _now);
    }

    public async ValueTask DisposeAsync()
    {
        await _writer.DisposeAsync();
        await _reader.DisposeAsync();
    }

    [TestMethod]
    public void Timeout_WhileBatchesWaitInTheInbox_RequestsNoFurtherWindow()
    {
        byte[] batch = [(byte)MessageKind.Batch, .. new byte[Options.WindowBytes / 4]];
        _receiver.Undelivered.Add(1, batch);
        _receiver.Undelivered.Add(1, [(byte)MessageKind.Batch]);
        _receiver.Undelivered.Add(3, batch);
        _now += 60_000;
        Assert.AreNotEqual((byte)MessageKind.Resume, _receiver.Next(_now)?[0]);

        _receiver.Undelivered.Remove(1, batch);

        Assert.AreEqual((byte)MessageKind.Resume, _receiver.Next(_now)?[0]);
    }

    [TestMethod]
    public void WhatIsWrittenInQuickSuccession_GoesOutTogether()
    {
        _writer.Site.Run("SET a 1");
        Assert.IsNotNull(_sender.Next(_now));
        _writer.Site.Run("SET b 1");
        _writer.Site.Run("SET c 1");
        Assert.IsNull(_sender.Next(_now));
        _now += Options.PaceMilliseconds;
        Assert.IsNotNull(_sender.Next(_now));
        Assert.IsNull(_sender.Next(_now));
    }

    [TestMethod]
    public void WhoeverWaits_HurriesTheNextMessage()
    {
        _writer.Site.Run("SET a 1");
        Assert.IsNotNull(_sender.Next(_now));
        _sender.Ask();
        Assert.IsNotNull(_sender.Next(_now), "though nothing was written since");
    }

    [TestMethod]
    public void Hurry_LastsUntilAllWasTold_ThoughTheRestIsNotForThePeer()
    {
        PartitionSet wanted = PartitionSet.Of([Abstractions.Records.KeyAddress.PartitionOf("a"u8)]);
        _sender.Resume(new ResumeMessage(_writer.Replica.Journal.End, Version: 9, wanted), _now);
        _writer.Site.Run("SET a 1");
        _writer.Site.Run($"SET b {new string('x', Options.BatchBytes)}");
        _sender.Hurry();
        JournalRange last = default;
        while (_sender.Next(_now) is { } message)
        {
            var reader = new RecordReader(message.AsSpan(1));
            BatchMessage.Read(ref reader, out _, out _, out last, out _);
        }

        Assert.AreEqual(_writer.Replica.Journal.End.Position, last.To);
    }

    [TestMethod]
    public void ManyBatches_AreAcknowledgedOnce()
    {
        Assert.IsTrue(Exchange("SET a 1"), "the first is at once");
        int acknowledged = 0;
        for (int i = 1; i <= 4 * Options.AcknowledgeMilliseconds; i++)
        {
            _now++;
            acknowledged += Exchange($"SET a {i}") ? 1 : 0;
        }

        Assert.IsInRange(3, 5, acknowledged);
        _now += Options.AcknowledgeMilliseconds;
        Acknowledge();
        Assert.AreEqual(0, _sender.Lag, "the last is not forgotten");
    }

    [TestMethod]
    public void AwaitedBatch_IsAcknowledgedAtOnce()
    {
        Exchange("SET a 1");
        Assert.IsFalse(Exchange("SET a 2"));
        _sender.Ask();
        Assert.IsTrue(Exchange("SET a 3"));
        Assert.AreEqual(0, _sender.Lag);
    }

    [TestMethod]
    public void FullWindow_WhoseAcknowledgementIsLost_OpensWithTheNextBeat()
    {
        Exchange($"SET a {new string('x', (int)Options.WindowBytes)}");
        _now += Options.AcknowledgeMilliseconds;
        Exchange($"SET a {new string('x', (int)Options.WindowBytes)}", isHeard: false);
        _writer.Site.Run("SET a 1");
        Assert.AreNotEqual(0, _sender.Lag);
        for (long end = _now + (2 * Options.BeatMilliseconds); _now < end; _now++)
        {
            Exchange("PING");
        }

        Assert.AreEqual(0, _sender.Lag);
    }

    [TestMethod]
    public void LongBatch_AskedForWhileItIsUnderWay_GoesOnce()
    {
        Exchange("SET a 1");
        _now += Options.PaceMilliseconds;
        _writer.Site.Run($"SET a {new string('x', 20_000_000)}");
        Assert.IsGreaterThan(20_000_000, _sender.Next(_now)!.Length);
        ResumeMessage ask = Ask(after: 1800);
        Assert.IsNull(_sender.Resume(ask, _now));
        _now += 200;
        Assert.IsNotNull(_sender.Resume(ask, _now), "by now it is lost");
    }

    /// <summary>WAIT counts by it.</summary>
    [TestMethod]
    public void Batch_UnderWayWhenTheStreamBeginsAnew_IsNotAcknowledged()
    {
        Exchange("SET a 1");
        long acknowledged = _sender.Acknowledged;
        _now += Options.PaceMilliseconds;
        _writer.Site.Run("SET a 2");
        Assert.IsNotNull(_sender.Next(_now));
        _writer.Replica.TakeIncarnation((ushort)(_writer.Replica.Origin.Incarnation + 1), isComplete: true);
        Assert.AreEqual((byte)MessageKind.Begin, _sender.Next(_now)![0]);
        Assert.AreEqual(acknowledged, _sender.Acknowledged);
    }

    /// <summary>The journal may let go of that. The new incarnation would begin with a hole, and be given up for the next.</summary>
    [TestMethod]
    public void Stream_ThatBeginsAnew_DoesNotGoBackToWhatItHasLeftOut()
    {
        JournalCursor start = _writer.Replica.Journal.End;
        _sender.Resume(new ResumeMessage(start, Version: 9, PartitionSet.Of([Abstractions.Records.KeyAddress.PartitionOf("a"u8)])), _now);
        _sender.Acknowledge(new AcknowledgeMessage(start, 0, 0));
        Assert.IsNotNull(_sender.Next(_now));
        _writer.Site.Run("SET b 1");
        _now += Options.PaceMilliseconds;
        Assert.IsNull(_sender.Next(_now));
        long read = _writer.Replica.Journal.End.Position;

        _writer.Replica.TakeIncarnation((ushort)(start.Incarnation + 1), isComplete: true);
        byte[] first = _sender.Next(_now)!;
        Assert.AreEqual((byte)MessageKind.Batch, first[0]);
        var batch = new RecordReader(first.AsSpan(1));
        Assert.IsTrue(BatchMessage.Read(ref batch, out Origin origin, out _, out JournalRange range, out _).IsEmpty);
        var begin = new RecordReader(_sender.Next(_now).AsSpan(1));
        Assert.AreEqual((start.Incarnation, read, read), (origin.Incarnation, range.To, BeginMessage.Read(ref begin).Cursor.Position));
    }

    /// <summary>The reader may have missed the first beginning, and cannot tell that a second one leaves something out.</summary>
    [TestMethod]
    public void Stream_ThatBeginsAnewBeforeAnyAcknowledgement_BeginsWhereItDid()
    {
        long began = _sender.Acknowledged;
        _writer.Site.Run("SET a 1");
        Assert.IsNotNull(_sender.Next(_now));
        _writer.Replica.TakeIncarnation((ushort)(_writer.Replica.Origin.Incarnation + 1), isComplete: true);
        var begin = new RecordReader(_sender.Next(_now).AsSpan(1));
        Assert.AreEqual(began, BeginMessage.Read(ref begin).Cursor.Position);
    }

    [TestMethod]
    public void Silence_IsAskedAboutLessAndLessOften()
    {
        Ask(after: 2000);
        int asked = 0;
        for (long end = _now + (20 * Options.RetryMilliseconds); _now < end; _now++)
        {
            asked += _receiver.Next(_now) is null ? 0 : 1;
        }

        Assert.IsInRange(2, 5, asked);
    }

    [TestMethod]
    public async Task Journal_IsKeptFromWhereTheReaderWouldGoOnAfterACrash()
    {
        Exchange("SET a 1");
        Assert.AreEqual(0, _sender.Lag);
        Assert.AreEqual(0, _sender.Kept, "it would begin anew");
        await _reader.Site.Keyspace.CheckpointAsync();
        _now += Options.AcknowledgeMilliseconds;
        Assert.IsTrue(Acknowledge());
        Assert.AreEqual(_sender.Acknowledged, _sender.Kept);
    }

    [TestMethod]
    public void Suspects_AreWorthALookOnceTheyStandStill_OrHaveTheirTurn()
    {
        IPartitionStore partitions = _writer.Replica.Partitions;
        ushort partition = Abstractions.Records.KeyAddress.PartitionOf("a"u8);
        var suspects = new RepairCandidates(partitions, Options);
        long later = _now + Options.CompareMilliseconds;
        suspects.BeginRound(isBehind: false, isFlooded: false, PartitionSet.All);
        _writer.Site.Run("SET a 1");
        suspects.Add(partition, partitions.VersionOf(partition), _now);
        Assert.IsTrue(suspects.IsWorthALook(partition, _now));
        suspects.BeginRound(isBehind: false, isFlooded: true, PartitionSet.All);
        Assert.IsFalse(suspects.IsWorthALook(partition, later), "a stream may bring it");
        suspects.BeginRound(isBehind: false, isFlooded: false, PartitionSet.All);
        _writer.Site.Run("SET a 2");
        Assert.IsFalse(suspects.IsWorthALook(partition, later), "it is on its way");
        suspects.BeginRound(isBehind: true, isFlooded: true, PartitionSet.All);
        Assert.IsTrue(suspects.IsWorthALook(partition, _now), "no stream brings it");

        int turns = 0;
        int rounds = Abstractions.Limits.Partitions / Options.RestlessPartitions;
        for (int i = 0; i < rounds; i++)
        {
            suspects.BeginRound(isBehind: false, isFlooded: false, PartitionSet.All);
            turns += suspects.IsWorthALook(partition, _now) ? 1 : 0;
        }

        Assert.AreEqual(2, turns, "a turn has two rounds");
    }

    [TestMethod]
    public void Suspects_InTheirTurn_AreListedOnlyIfABucketDiffersTwice()
    {
        var suspects = new RepairCandidates(_writer.Replica.Partitions, Options with { RestlessPartitions = Abstractions.Limits.Partitions });

        Assert.IsTrue(suspects.IsChanging(partition: 7, sumsOfPeer: [1], differing: [0, 0b001]));
        Assert.IsTrue(suspects.IsChanging(partition: 7, sumsOfPeer: [2], differing: [0, 0b010]), "other writes are in flight");
        Assert.IsFalse(suspects.IsChanging(partition: 7, sumsOfPeer: [3], differing: [0, 0b110]));
        Assert.IsFalse(suspects.IsChanging(partition: 7, sumsOfPeer: [4], differing: [0, 0]), "only its vector or tombstones differ");
    }

    [TestMethod]
    public void Suspects_WhereMuchIsWritten_AreThosePartitionsThatAreNot()
    {
        IPartitionStore partitions = _writer.Replica.Partitions;
        ushort still = Abstractions.Records.KeyAddress.PartitionOf("still"u8);
        ushort restless = Abstractions.Records.KeyAddress.PartitionOf("key0"u8);
        var suspects = new RepairCandidates(partitions, Options);
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < 2 * Options.CloserPartitions; i++)
            {
                _writer.Site.Run($"SET key{i} {round}");
            }

            suspects.BeginRound(isBehind: false, isFlooded: false, PartitionSet.All);
        }

        Assert.IsTrue(suspects.IsWorthAsking(still));
        Assert.IsFalse(suspects.IsWorthAsking(restless));
        suspects.Add(still, partitions.VersionOf(still), _now);
        Assert.IsFalse(suspects.IsWorthALook(still, _now), "nobody knows yet whether the peer's stands still too");
        Assert.IsTrue(suspects.IsWorthALook(still, _now + Options.CompareMilliseconds));
        suspects.BeginRound(isBehind: false, isFlooded: false, PartitionSet.All);
        Assert.IsTrue(suspects.IsWorthAsking(restless), "all is quiet");
    }

    /// <summary>Time passes in which the reader hears nothing, so that it asks where the stream is.</summary>
    private ResumeMessage Ask(long after)
    {
        _now += after;
        var reader = new RecordReader(_receiver.Next(_now).AsSpan(1));
        return ResumeMessage.Read(ref reader);
    }

    /// <summary>The writer writes, and both say what they have to say.</summary>
    /// <param name="command">What it writes.</param>
    /// <param name="isHeard">Whether what the reader says arrives.</param>
    /// <returns>Whether the reader acknowledged.</returns>
    private bool Exchange(string command, bool isHeard = true)
    {
        _writer.Site.Run(command);
        while (_sender.Next(_now) is { } message)
        {
            var reader = new RecordReader(message.AsSpan(1));
            ReadOnlySpan<byte> entries = BatchMessage.Read(
                ref reader, out Origin origin, out uint version, out JournalRange range, out bool isAwaited);
            _receiver.Take(origin, version, range, isAwaited, entries, _now);
        }

        return Acknowledge(isHeard);
    }

    private bool Acknowledge(bool isHeard = true)
    {
        if (_receiver.Next(_now) is not { } message)
        {
            return false;
        }

        var reader = new RecordReader(message);
        Assert.AreEqual((byte)MessageKind.Acknowledge, reader.ReadByte());
        if (isHeard)
        {
            _sender.Acknowledge(AcknowledgeMessage.Read(ref reader));
        }

        return true;
    }
}
