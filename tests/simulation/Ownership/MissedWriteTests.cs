using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A node writes a key while one owner is away, and lets go of copy and journal. Then it is cut off with that owner.</summary>
[TestClass]
public sealed class MissedWriteTests
{
    private static readonly (string Known, string Missed)[] Writes =
    [
        ("", "SET $ v"),
        ("SET $ u", "SET $ v"),
        ("SET $ u", "SET $ v EX 9000"),
        ("SET $ u", "DEL $; SADD $ a"),
        ("", "SADD $ a; EXPIRE $ 9000"),
        ("SADD $ a", "SADD $ b"),
        ("RPUSH $ a", "SET $ v"),
    ];

    public enum Then
    {
        AtOnce,
        AfterCrash,
        AfterTakeOver,
    }

    public static IEnumerable<(string, string, Then)> Cases =>
        from write in Writes
        from then in Enum.GetValues<Then>()
        select (write.Known, write.Missed, then);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Cases))]
    public void Delete_RemovesWhatItsNodeWrote(string known, string missed, Then then) =>
        Assert.AreEqual(-2, Outcome(known, missed, then, cut: "DEL $", read: "TTL $").Number);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Cases))]
    public void Delete_SparesWhatComesAfterIt(string known, string missed, Then then) =>
        Assert.AreEqual("c", string.Concat(Outcome(known, missed, then, cut: "UNLINK $; SADD $ c", read: "SMEMBERS $").Texts));

    [TestMethod]
    [DataRow(Then.AtOnce)]
    [DataRow(Then.AfterTakeOver)]
    public void Pop_OfAllThatIsKnown_SparesTheJobThatItHasMissed(Then then) =>
        Assert.AreEqual("b", string.Concat(Outcome("RPUSH $ a", "RPUSH $ b", then, cut: "LPOP $ 9", read: "LRANGE $ 0 -1").Texts));

    /// <summary>The writer's stream resumes after a gap, which the flushing node cannot repair while another owner is down.</summary>
    [TestMethod]
    public void Flush_AfterAGapInAPeersStream_DeletesWhatThatPeerWroteSince()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 2) { DownAfter = 10_000 };
        SimulatedNode[] nodes = cluster.Form(4);
        (SimulatedNode flusher, SimulatedNode writer) = (nodes[0], nodes[3]);
        string key = cluster.KeyOf(nodes[2], writer);
        cluster.Settle();
        cluster.CutOff(flusher);
        cluster.OutrunJournal(writer);
        cluster.Kill(nodes[1]);
        cluster.Heal();
        cluster.Run(1000);

        cluster.Run(writer, "SET", key, "v");
        cluster.Run(300);
        cluster.Run(flusher, "FLUSHALL");
        cluster.Run(300);

        Assert.AreEqual(0, cluster.Run(writer, "EXISTS", key).Number);
    }

    /// <summary>What is read of the key after the heal.</summary>
    private static ReplyText Outcome(string known, string missed, Then then, string cut, string read)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 2) { StepMilliseconds = 50 };
        SimulatedNode[] nodes = cluster.Form(4);
        (SimulatedNode writer, SimulatedNode stale) = (nodes[0], nodes[1]);
        string key = cluster.Keys("key").First(candidate => MovingCluster.Holds(stale, candidate) &&
            !Placements.Of([1, 3, 4], 2).Owns(MovingCluster.PartitionOf(candidate), writer.Number));
        ReplyText[] run(string lines) => Array.ConvertAll(
            lines.Replace("$", key, StringComparison.Ordinal).Split("; ", StringSplitOptions.RemoveEmptyEntries),
            line => RunWhenInReach(cluster, writer, line));

        run(known);
        cluster.Settle();
        cluster.CutOff(stale);
        cluster.Run(2 * cluster.DownAfter);
        run(missed);
        cluster.Await(() => writer.Replica.Holdings.KeysIn(MovingCluster.PartitionOf(key)) == 0);
        cluster.OutrunJournal(writer);

        cluster.Heal();
        cluster.CutOff(writer, stale);
        if (then == Then.AfterCrash)
        {
            cluster.Kill(writer, backAfter: 10);
            cluster.Run(100);
        }

        cluster.Await(() => then != Then.AfterTakeOver || MovingCluster.Holds(writer, key));
        run(cut);
        cluster.OutrunJournal(writer);
        cluster.Heal();
        cluster.Settle();
        return run(read)[0];
    }

    private static ReplyText RunWhenInReach(MovingCluster cluster, SimulatedNode node, string line)
    {
        ReplyText? reply = null;
        cluster.Await(() => !(reply = cluster.Run(node, line.Split(' '))).IsError, () => $"{line}: {reply!.Text}");
        return reply!;
    }
}
