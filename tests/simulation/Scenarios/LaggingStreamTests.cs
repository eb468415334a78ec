using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A writer's moves reach a donor at once, and a replica late. The replica can lose both peers between any two steps, so it
/// must always have each job in one of its two places.</summary>
[TestClass]
public sealed class LaggingStreamTests : IDisposable
{
    private const int WindowBytes = 4000;
    private const int LagMilliseconds = 5000;

    /// <summary>The small bulk window spreads a repair over many steps.</summary>
    private static readonly ReplicationOptions Options = new() { WindowBytes = WindowBytes, BulkWindowBytes = 100, UsesRelays = false };

    private readonly MovingCluster _cluster = new(MovingOptions.Hasty() with { RetainBytes = 0, Replication = Options }, replicas: 3);

    private (string From, string To)[] _jobs = [];

    private SimulatedNode Writer => _cluster.Nodes[0];

    private SimulatedNode Donor => _cluster.Nodes[1];

    private SimulatedNode Replica => _cluster.Nodes[2];

    public void Dispose() => _cluster.Dispose();

    [TestMethod]
    [DataRow("eu")]
    [DataRow("us")]
    public void Repair_RemovesNothingAheadOfTheStream(string regionOfReplica)
    {
        Form(regionOfReplica);
        StallStream();
        Move();
        _cluster.Run(LagMilliseconds);
        Finish();
    }

    [TestMethod]
    public void RestartedNode_RemovesNothingAheadOfTheStream()
    {
        Form();
        _cluster.Stop(Replica, backAfter: 500);
        _cluster.Await(() => !Replica.IsUp);
        Move();

        // Repair starts when the writer's stream has begun.
        _cluster.Network.Holds = (from, to, message) => (MessageKind)message[0] switch
        {
            MessageKind.Batch => (from, to) == (Writer.Number, Replica.Number),
            MessageKind.Verdict => to == Replica.Number && Replica.Replicator.Sessions.Count(static session => session.Receiver.HasBegun) < 2,
            _ => false,
        };
        _cluster.Await(() => Replica.IsUp);
        _cluster.Run(LagMilliseconds);
        Finish();
        _cluster.Await(() => !_cluster.IsOnTheMove);
    }

    [TestMethod]
    public void Stream_ThatEndsWhileRepairWaits_IsReplacedByAPassForAdditions()
    {
        Form();
        StallStream();
        Move();
        AwaitRecords();
        _cluster.Kill(Writer);
        Finish();
    }

    [TestMethod]
    public void Stream_ThatSkipsTheMovesWhileRepairWaits_IsReplacedByAPassForAdditions()
    {
        Form();
        StallStream();
        Move();
        _cluster.OutrunJournal(Writer);
        AwaitRecords();
        Finish();
        Assert.AreNotEqual(default, Writer.Replicator.Sessions.Single(session => session.Node == Replica.Number).Sender.GapEnd);
    }

    [TestMethod]
    public void Repair_DoesNotGoOnWaiting_ForAStreamThatHasSkipped()
    {
        Form();
        StallStream();
        Move();
        _cluster.OutrunJournal(Writer);
        AwaitRecords();
        _cluster.Network.Release(_cluster.Now);
        _cluster.Network.Traffic.Clear();
        _cluster.Run(Options.CompareMilliseconds / 2);
        Assert.IsGreaterThan(
            0, _cluster.Network.Traffic.Bytes(flow => (flow.Kind, flow.From, flow.To) == (MessageKind.Roots, Replica.Number, Donor.Number)));
    }

    [TestMethod]
    public void Flush_DoesNotOvertakeTheMoveBeforeIt()
    {
        Form();
        StallStream();
        string key = _jobs[0].From;
        Writer.Run("MOVE", key, "1");
        Writer.Run("FLUSHDB");
        _cluster.Stepped = () => Assert.IsTrue(Has(key) || Replica.RunIn(1, "EXISTS", key) == ":1\r\n");
        _cluster.Run(LagMilliseconds);
        _cluster.Network.Release(_cluster.Now);
        _cluster.Await(() => !Has(key));
    }

    [TestMethod]
    public void Removals_Arrive_BesideAStreamThatAlwaysLags()
    {
        Form();
        _cluster.CutOff(Replica);
        Array.ForEach(_jobs, job => Donor.Run("DEL", job.From));
        _cluster.OutrunJournal(Donor);
        _cluster.Network.Latency = (from, to) => (from, to) == (Writer.Number, Replica.Number) ? 2500 : 0;

        // Only the donor repairs, once the slow stream has begun.
        Stamp before = Writer.Replica.History.Clock.Last;
        _cluster.Network.Holds = (from, _, message) => from == Replica.Number && message[0] == (byte)MessageKind.Roots;
        _cluster.Heal();
        _cluster.Await(() => Replica.Replica.History.AppliedOf(Writer.Keyspace.Origin) > before);
        _cluster.Network.Holds = (from, to, message) => (from, to) == (Replica.Number, Writer.Number) && message[0] == (byte)MessageKind.Roots;
        Assert.IsTrue(_jobs.All(job => Has(job.From)));
        _cluster.Await(() => !_jobs.Any(job => Has(job.From)));
    }

    private void Form(string regionOfReplica = "eu")
    {
        Array.ForEach(["eu", "eu", regionOfReplica], region => _cluster.Add(Keeping.All, region));
        _cluster.Settle();
        _jobs = [.. _cluster.Keys("todo").Zip(_cluster.Keys("doing")).Take(12)];
        Array.ForEach(_jobs, job => Writer.Run("RPUSH", job.From, "job"));
        _cluster.Await(() => _jobs.All(job => Has(job.From)));
    }

    /// <summary>Fills the window of the writer's stream. Statuses would reveal the backlog, and in earnest wait behind it.</summary>
    private void StallStream()
    {
        _cluster.Network.Holds = (from, to, message) => (MessageKind)message[0] switch
        {
            MessageKind.Acknowledge => (from, to) == (Replica.Number, Writer.Number),
            MessageKind.Status => (from, to) == (Writer.Number, Replica.Number),
            _ => false,
        };
        Writer.Run("SET", _cluster.Keys("filler").First(), new string('x', WindowBytes));
        _cluster.Run(50);
    }

    private void Move()
    {
        Array.ForEach(_jobs, job => Writer.Run("LMOVE", job.From, job.To, "LEFT", "RIGHT"));
        _cluster.Stepped = () => Assert.AreEqual(0, _jobs.Count(job => Replica.IsUp && !Has(job.From) && !Has(job.To)), "jobs in neither list");
    }

    private void AwaitRecords()
    {
        _cluster.Network.Traffic.Clear();
        _cluster.Await(() =>
            _cluster.Network.Traffic.Bytes(flow => (flow.Kind, flow.From, flow.To) == (MessageKind.Records, Donor.Number, Replica.Number)) > 0);
    }

    private void Finish()
    {
        _cluster.Network.Release(_cluster.Now);
        _cluster.Await(() => !_jobs.Any(job => Has(job.From)));
    }

    private bool Has(string key) => Replica.Run("EXISTS", key) == ":1\r\n";
}
