using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Regions;

/// <summary>Readers in "eu" of a stream that "us" writes too, 200 ms of round trip away.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RegionStreamTests : IDisposable
{
    private const int OneWay = 100;

    private MovingCluster _cluster = null!;
    private SimulatedNode[] _eu = [];
    private SimulatedNode[] _us = [];
    private string _key = "";

    public enum Reader
    {
        /// <summary>One node in each region.</summary>
        OnlyNode,
        FullyReplicated,
        Owner,
        NonOwner,
    }

    private SimulatedNode Here { get; set; } = null!;

    public void Dispose() => _cluster.Dispose();

    [TestMethod]
    [DataRow(Reader.OnlyNode, "", 0)]
    [DataRow(Reader.FullyReplicated, "BLOCK 0", 0)]
    [DataRow(Reader.FullyReplicated, "", 2000)]
    [DataRow(Reader.FullyReplicated, "BLOCK 0", -2000)]
    [DataRow(Reader.Owner, "BLOCK 0", 0)]
    [DataRow(Reader.NonOwner, "", 0)]
    [DataRow(Reader.NonOwner, "BLOCK 0", -2000)]
    public void Xread_OfAStreamThatBothRegionsWrite_SkipsNothing(Reader reader, string block, int usAhead)
    {
        Form(reader);
        Array.ForEach(_us, node => node.Time.Jump(TimeSpan.FromMilliseconds(usAhead)));

        if (reader == Reader.NonOwner)
        {
            // A cached stream must wait for its replicas, even if the reader's own links are faster.
            _cluster.Network.Latency = (from, to) => IsInUs(from) && !IsInUs(to) && to != Here.Number ? 3 * OneWay : 1;
        }

        AssertFollows([.. _eu, .. _us], last => [$"XREAD {block} STREAMS {_key} {last}"]);
    }

    [TestMethod]
    public void Xread_InATransactionOrScript_SkipsNothing_ButSeesItsOwnEntry()
    {
        Form(Reader.OnlyNode);
        AssertFollows([.. _eu, .. _us], last => [$"EVAL \"return redis.call('XREAD', 'STREAMS', KEYS[1], '{last}')\" 1 {_key}"]);

        string last = Add(Here);
        Assert.IsEmpty(Ids(Finish($"XLEN {_key}", $"XREAD STREAMS {_key} {last.Split('-')[0]}").Parts[1]));
        ReplyText added = Finish($"XADD {_key} * f v", $"XREAD STREAMS {_key} {last}");
        CollectionAssert.AreEqual(new[] { added.Parts[0].Text }, Ids(added.Parts[1]));
    }

    [TestMethod]
    public void Xread_OfAStreamThatSeveralNodesOfTheOtherRegionWrite_SkipsNothing()
    {
        Form(Reader.FullyReplicated);
        _cluster.Network.Latency = (from, _) => from == _us[0].Number ? 3 * OneWay : 1;
        AssertFollows(_us, last => [$"XREAD STREAMS {_key} {last}"], isKnownShared: false);
    }

    [TestMethod]
    public void FastRead_ReturnsWhatIsHere()
    {
        Form(Reader.OnlyNode, readsStable: false);
        string last = Share();
        CollectionAssert.AreEqual(new[] { Add(Here) }, Ids(Finish($"XREAD STREAMS {_key} {last}")));
    }

    [TestMethod]
    public void Xreadgroup_DeliversLateEntriesOnce()
    {
        Form(Reader.OnlyNode);
        Finish($"XGROUP CREATE {_key} g $ MKSTREAM");
        AssertFollows([.. _eu, .. _us], _ => [$"XREADGROUP GROUP g c STREAMS {_key} >"], isKnownShared: false, isOrdered: false);
    }

    [TestMethod]
    public void StreamOfOneRegion_IsNotDelayed_AndNoRegionIsPolled()
    {
        Form(Reader.OnlyNode);
        _cluster.Network.Traffic.Clear();
        string[] added = [Add(Here), Add(Here)];
        CollectionAssert.AreEqual(added, Ids(Finish($"XREAD STREAMS {_key} 0")));

        Here = _us[0];
        _cluster.Await(() => Finish($"XLEN {_key}").Number == 2);
        CollectionAssert.AreEqual(added, Ids(Finish($"XREAD STREAMS {_key} 0")));
        _cluster.Run(OneWay);
        Assert.AreEqual(0, Polls());
    }

    [TestMethod]
    public void HeldEntry_WakesItsReader_AfterOneRoundTripAtFirst_AndThenAfterHalfOfOne()
    {
        Form(Reader.OnlyNode);
        Share();
        _cluster.Run(RegionProgress.PollingMilliseconds);

        Assert.IsInRange(OneWay, (2 * OneWay) + 40, TimeOfNextEntry());
        for (int i = 0; i < 5; i++)
        {
            Assert.IsInRange(OneWay, (3 * OneWay / 2) + 20, TimeOfNextEntry());
        }

        _cluster.Run(RegionProgress.PollingMilliseconds);
        _cluster.Network.Traffic.Clear();
        _cluster.Run(1000);
        Assert.AreEqual(0, Polls());
    }

    [TestMethod]
    public void HeldEntry_BlocksNoCommand_AndIsNeitherLastNorNew()
    {
        Form(Reader.OnlyNode);
        string last = Share();
        Add(Here);
        long began = _cluster.Now;
        Assert.IsEmpty(Ids(Finish($"XREAD STREAMS {_key} {last}")));
        Assert.IsEmpty(Ids(Finish($"XREAD STREAMS {_key} $")));
        CollectionAssert.AreEqual(new[] { last }, Ids(Finish($"XREAD BLOCK 0 STREAMS {_key} +")));
        Assert.AreEqual(began, _cluster.Now);

        SteppedClient blocked = new SteppedClient(Here).Send($"XREAD BLOCK 0 STREAMS {_key} $");
        Assert.IsFalse(_cluster.RunUntil(blocked.GoOn, 5 * OneWay));
        string next = Add(_us[0]);
        _cluster.Await(blocked.GoOn);
        CollectionAssert.AreEqual(new[] { next }, Ids(blocked.Reply!));
    }

    [TestMethod]
    [DataRow(Reader.OnlyNode, "lost")]
    [DataRow(Reader.OnlyNode, "hung")]
    [DataRow(Reader.OnlyNode, "behind")]
    [DataRow(Reader.NonOwner, "behind")]
    public void UnresponsiveRegion_StallsReadersOnceAndBriefly_AndIsAwaitedAgainAfterwards(Reader reader, string fault)
    {
        Form(reader);
        Share();
        _cluster.Network.Silence = 60_000;
        if (fault == "behind")
        {
            // Only the stream's replicas fall behind.
            _cluster.Network.Holds = (from, to, _) => IsInUs(from) && !IsInUs(to) && MovingCluster.Holds(_cluster.Nodes[to - 1], _key);
        }
        else
        {
            Array.ForEach(_us, fault == "hung" ? _cluster.Hang : node => _cluster.Kill(node, backAfter: 4000));
        }

        Assert.IsLessThan(RegionProgress.TimeoutMilliseconds + (4 * OneWay), TimeOfNextEntry());
        _cluster.Run(500);
        Assert.IsLessThan(2 * OneWay, TimeOfNextEntry());

        _cluster.Network.Holds = static (_, _, _) => false;
        _cluster.Network.Release(_cluster.Now);
        _cluster.Heal();
        _cluster.Settle(withCopies: true);
        _cluster.Run(2000);
        Assert.IsGreaterThanOrEqualTo(OneWay, TimeOfNextEntry());
    }

    private static string[] Ids(ReplyText reply) => reply.IsError
        ? throw new AssertFailedException(reply.Text!)
        : [.. reply.Parts.SelectMany(stream => stream.Parts[1].Parts, (_, entry) => entry.Parts[0].Text!)];

    private void Form(Reader reader, bool readsStable = true)
    {
        int nodes = reader switch { Reader.OnlyNode => 1, Reader.FullyReplicated => 2, _ => 3 };
        SimulationOptions options = MovingOptions.Hasty() with { Reads = new ReadOptions(), ReadsStable = readsStable, ClockSpread = 0 };
        _cluster = new MovingCluster(options, replicas: 2);
        _cluster.SetLatency(withinRegion: 0, betweenRegions: OneWay);
        Keeping keeps = nodes > _cluster.Replicas ? Keeping.Part : Keeping.All;
        _eu = [.. Enumerable.Range(0, nodes).Select(_ => _cluster.Add(keeps, "eu"))];
        _us = [.. Enumerable.Range(0, nodes).Select(_ => _cluster.Add(keeps, "us"))];
        _cluster.Settle();
        _key = _cluster.Keys("s").First();
        Here = _eu.First(node => MovingCluster.Holds(node, _key) != (reader == Reader.NonOwner));
    }

    private bool IsInUs(ushort node) => node > _eu.Length;

    private ReplyText Finish(params string[] lines)
    {
        SteppedClient client = new SteppedClient(Here).Send(lines);
        _cluster.Await(client.GoOn);
        return client.Reply!;
    }

    private string Add(SimulatedNode node) => _cluster.Run(node, "XADD", _key, "*", "f", "v").Text!;

    /// <summary>Gives the stream an entry of each region, and returns the last ID.</summary>
    private string Share()
    {
        Add(_us[0]);
        _cluster.Run(3 * OneWay);
        string last = Add(Here);
        _cluster.Run(1500);
        return last;
    }

    private long Polls() => _cluster.Network.Traffic.Messages(flow => flow.Kind == MessageKind.Hurry);

    /// <summary>The milliseconds from a local XADD until a blocked reader has the entry.</summary>
    private long TimeOfNextEntry()
    {
        string last = Finish($"XREVRANGE {_key} + - COUNT 1").Parts[0].Parts[0].Text!;
        SteppedClient reader = new SteppedClient(Here).Send($"XREAD BLOCK 0 STREAMS {_key} {last}");
        string added = Add(Here);
        long began = _cluster.Now;
        _cluster.Await(reader.GoOn);
        CollectionAssert.AreEqual(new[] { added }, Ids(reader.Reply!));
        return _cluster.Now - began;
    }

    /// <summary>Random writers add entries for two seconds, while a client reads on from the last ID that it got.</summary>
    private void AssertFollows(SimulatedNode[] nodes, Func<string, string[]> read, bool isKnownShared = true, bool isOrdered = true)
    {
        string first = isKnownShared ? Share() : "0";
        (var random, long until) = (new Random(1), _cluster.Now + 2000);
        SteppedClient[] writers = [.. nodes.Select(node => new SteppedClient(node))];
        SteppedClient reader = new SteppedClient(Here).Send(read(first));
        List<string> ids = [];
        for (; _cluster.Now < until + 1500; _cluster.Step())
        {
            foreach (SteppedClient writer in writers.Where(writer => writer.GoOn() && _cluster.Now < until && random.Next(6) == 0))
            {
                writer.Send($"XADD {_key} * f v");
            }

            if (reader.GoOn())
            {
                ids.AddRange(Ids(reader.Reply!));
                reader.Send(read(ids.LastOrDefault(first)));
            }
        }

        string[] all = [.. Finish($"XRANGE {_key} ({first} +").Parts.Select(entry => entry.Parts[0].Text!)];
        Assert.IsGreaterThan(40, all.Length);
        CollectionAssert.AreEquivalent(all, ids);
        Assert.AreEqual(isOrdered, all.SequenceEqual(ids));
    }
}
