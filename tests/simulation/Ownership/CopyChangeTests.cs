using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A node changes its copy of a key while it is cut off, and lets go of its journal: the copy is all that can tell
/// the owners.</summary>
[TestClass]
public sealed class CopyChangeTests
{
    private const int Copier = 0;
    private const int Owner = 1;
    private const string Late = "2000000000";

    /// <summary>What the key has, and what is done to it. A line that says <c>wait</c> lets short lives end.</summary>
    private static readonly (string Fill, string[] Changes)[] Cases =
    [
        ("SET k v", ["DEL k", "SET k w", "APPEND k w", "SETRANGE k 3 w", "RENAME k k2", "DEL k; SADD k m", "FLUSHALL", "FLUSHDB"]),
        ("SET k v", [$"EXPIREAT k {Late}", "PEXPIRE k 50", "SET k w PX 50", "PEXPIRE k 50; wait; SADD k m"]),
        ($"SET k v EXAT {Late}", ["DEL k", "PERSIST k", "SET k w", "SET k w KEEPTTL", "PEXPIRE k 50", "DEL k; SET k w"]),
        ("INCRBY k 5", ["DEL k", "INCR k", "SET k 1", "DEL k; INCR k", "INCR k; DEL k", "INCR k; FLUSHALL", "PEXPIRE k 50"]),
        ("SADD k a b", ["DEL k", "SREM k a", "SREM k a b", "SET k v", "SET k v; DEL k", "DEL k; SADD k c", "DEL k; RPUSH k e"]),
        ("SADD k a b", ["SADD k c; DEL k", "RENAME k k2", "FLUSHALL", "FLUSHDB", "SREM k a; FLUSHALL"]),
        ("SADD k a b", [$"EXPIREAT k {Late}", "PEXPIRE k 0", "PEXPIRE k 50", "PEXPIRE k 50; wait; SADD k c"]),
        ($"SADD k a b; EXPIREAT k {Late}", ["DEL k", "PERSIST k", "SREM k a b", "DEL k; SADD k c", "SREM k a b; SADD k c"]),
        ("RPUSH k a b c", ["DEL k", "LPOP k", "LSET k 1 x", "LTRIM k 1 0", "LINSERT k AFTER a x", "LMOVE k k LEFT RIGHT"]),
        ("ZADD k 1 a 2 b; ZINCRBY k 1 a", ["DEL k", "ZINCRBY k 1 a", "ZADD k 7 a", "ZPOPMIN k", "ZREMRANGEBYRANK k 0 -1"]),
        ("HSET k a 1; HINCRBY k b 2", ["DEL k", "HDEL k b", "HSET k b 7", "HINCRBY k b 1", "DEL k; HINCRBY k b 1"]),
        ("HSET k a 1; HINCRBY k b 2", [$"HEXPIREAT k {Late} FIELDS 1 a", "HPEXPIRE k 50 FIELDS 1 a", "HPEXPIRE k 50 FIELDS 2 a b"]),
        ($"HSET k a 1 b 2; HEXPIREAT k {Late} FIELDS 1 a", ["DEL k", "HPERSIST k FIELDS 1 a", "HSET k a 2", "DEL k; HSET k a 2"]),
        ("XADD k 1 f v; XADD k 2 f v; XGROUP CREATE k g 0", ["DEL k", "XDEL k 1", "XTRIM k MAXLEN 0", "XGROUP DESTROY k g"]),
        ("SET k v; SET k w XX", ["SET k x XX", "SET k x XX; DEL k", "SET k x XX; SET k y"]),
        ("ZADD k 1 a; ZINCRBY k 1 b", ["ZADD k XX 3 a 4 b", "ZADD k XX 3 a 4 b; ZREM k b"]),
        ("RPUSH k a; RPUSHX k b", ["RPUSHX k c", "RPUSHX k c; DEL k", "DEL k; RPUSH k c; RPUSHX k d"]),
    ];

    private static IEnumerable<(string, string, int, bool, bool)> AllRows =>
        from of in Cases
        from change in of.Changes
        from filler in (int[])[Copier, Owner]
        from crashes in (bool[])[false, true]
        from isCold in (bool[])[false, true]
        select (of.Fill, change, filler, crashes, isCold);

    /// <summary>Every seventh row still has each change, under one of its eight conditions.</summary>
    private static IEnumerable<(string, string, int, bool, bool)> Rows => AllRows.Where(static (_, index) => index % TestSize.Of(7, whenLong: 1) == 0);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Rows))]
    public void Change_ReachesTheOwners_ThoughNoJournalIsKept(string fill, string change, int filler, bool crashes, bool isCold)
    {
        string atOwner = Outcome(fill, filler, (cluster, key) => Run(cluster, cluster.Nodes[Owner], change, key));
        string atCopy = Outcome(fill, filler, (cluster, key) =>
        {
            SimulatedNode writer = cluster.Nodes[Copier];
            Run(cluster, writer, "EXISTS k k2", key);
            writer.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
            cluster.CutOff(writer);
            Run(cluster, writer, change, key);
            if (crashes)
            {
                cluster.Kill(writer, backAfter: 10);
            }

            cluster.Run(3000);
            cluster.OutrunJournal(writer);
            cluster.Heal();
        }, isCold);

        Assert.AreEqual(atOwner, atCopy);
    }

    [TestMethod]
    [DataRow("SADD k 0")]
    [DataRow("SADD k c")]
    public void Deadline_EndsWhatWasThere_ThoughTheCopyHearsOfALaterWriteFirst(string write)
    {
        string later = Outcome(write, Owner, static (_, _) => { });
        string atCopy = Outcome("SADD k a b", Owner, (cluster, key) =>
        {
            SimulatedNode writer = cluster.Nodes[Copier];
            Run(cluster, writer, "EXISTS k", key);
            cluster.CutOff(writer);
            Run(cluster, writer, "PEXPIRE k 50; wait", key);
            Run(cluster, cluster.Nodes[Owner], write, key);
            cluster.Run(3000);
            cluster.OutrunJournal(writer);
            cluster.Heal();
            cluster.Await(() => !cluster.Run(writer, "SCARD", key).IsError);
        });

        Assert.AreEqual(later, atCopy);
    }

    /// <summary>What the owners have in the end of a key that the copier does not hold.</summary>
    private static string Outcome(string fill, int filler, Action<MovingCluster, string> change, bool isCold = false)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0, IsCold = isCold }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[Owner], nodes[2]);
        Run(cluster, nodes[filler], fill, key);
        cluster.Settle();
        change(cluster, key);
        cluster.Run(1000);
        cluster.Settle();
        return $"{cluster.Run(nodes[Owner], "DUMP", key).Text} until {cluster.Run(nodes[Owner], "PEXPIRETIME", key).Number}";
    }

    private static void Run(MovingCluster cluster, SimulatedNode node, string lines, string key)
    {
        foreach (string line in lines.Split("; "))
        {
            if (line == "wait")
            {
                cluster.Run(100);
                continue;
            }

            string[] words = [.. line.Split(' ').Select(word => word switch { "k" => key, "k2" => $"{{{key}}}2", _ => word })];
            ReplyText reply = cluster.Run(node, words);
            Assert.IsFalse(reply.IsError, $"{line}: {reply.Text}");
        }
    }
}
