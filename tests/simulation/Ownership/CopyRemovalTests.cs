using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A client removes something at a copy, and the journal is let go before an owner has heard of it. Only the copy can
/// tell them then, and once it has, nothing is left of it.</summary>
[TestClass]
public sealed class CopyRemovalTests
{
    private static readonly (string Write, string Removal, string Read, string Answer)[] Stories =
    [
        ("SET $ v", "DEL $", "EXISTS $", "0"),
        ("INCR $", "DEL $", "EXISTS $", "0"),
        ("SET $ v EX 9000", "PERSIST $", "TTL $", "-1"),
        ("SADD $ a b", "DEL $", "EXISTS $", "0"),
        ("SADD $ a b", "SREM $ a", "SCARD $", "1"),
        ("SADD $ a", "SREM $ a", "EXISTS $", "0"),
        ("SADD $ a b", "DEL $; SADD $ c", "SCARD $", "1"),
        ("SADD $ a b", "SET $ v; DEL $", "EXISTS $", "0"),
        ("SADD $ a b", "PEXPIRE $ 1", "EXISTS $", "0"),
        ("SADD $ a; EXPIRE $ 9000", "DEL $; SADD $ c", "TTL $", "-1"),
        ("SADD $ a; EXPIRE $ 9000", "SREM $ a; SADD $ c", "TTL $", "-1"),
        ("HSET $ a 1; HINCRBY $ b 1", "DEL $", "EXISTS $", "0"),
        ("HSET $ a 1 b 2", "HPEXPIRE $ 1 FIELDS 1 a", "HLEN $", "1"),
        ("ZADD $ 1 a 2 b", "ZREMRANGEBYRANK $ 0 -1", "EXISTS $", "0"),
        ("RPUSH $ a b", "LTRIM $ 1 0", "EXISTS $", "0"),
        ("RPUSH $ a b", "LSET $ 0 c", "LINDEX $ 0", "c"),
        ("XADD $ 1-1 f v; XGROUP CREATE $ g 0", "DEL $", "EXISTS $", "0"),
    ];

    public enum Restart
    {
        None,
        BeforeCheckpoint,
        AfterCheckpoint,
    }

    public static IEnumerable<(string, string, string, string, bool, Restart)> Cases =>
        from story in Stories
        from isOwn in (bool[])[true, false]
        from restart in Enum.GetValues<Restart>()
        select (story.Write, story.Removal, story.Read, story.Answer, isOwn, restart);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Cases))]
    public void Removal_ReachesTheOwners(string write, string removal, string read, string answer, bool isOwn, Restart restart)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 2) { StepMilliseconds = 50 };
        SimulatedNode[] nodes = cluster.Form(3);
        (SimulatedNode remover, SimulatedNode owner, string key) = (nodes[0], nodes[1], cluster.KeyOf(nodes[1], nodes[2]));
        string run(SimulatedNode node, string commands)
        {
            string[] lines = commands.Replace("$", key, StringComparison.Ordinal).Split("; ");
            ReplyText last = Array.ConvertAll(lines, line => cluster.Run(node, line.Split(' ')))[^1];
            return (last.Text ?? "").TrimStart(':');
        }

        run(isOwn ? remover : owner, write);
        cluster.Settle();
        Assert.AreNotEqual(answer, run(remover, read));
        run(remover, removal);
        cluster.CutOff(remover);
        RestartIf(restart == Restart.BeforeCheckpoint, cluster, remover);
        cluster.Run(500);
        cluster.OutrunJournal(remover);
        RestartIf(restart == Restart.AfterCheckpoint, cluster, remover);
        Assert.AreNotEqual(answer, run(owner, read));
        cluster.Heal();

        cluster.Settle();
        Assert.AreEqual(answer, run(owner, read));
        Assert.IsTrue(cluster.RunUntil(() => remover.Keyspace.Context.Clears.IsEmpty, cluster.Patience), "the delete is forgotten");
    }

    private static void RestartIf(bool isDue, MovingCluster cluster, SimulatedNode node)
    {
        if (isDue)
        {
            cluster.Kill(node, backAfter: 10);
            cluster.Run(100);
        }
    }
}
