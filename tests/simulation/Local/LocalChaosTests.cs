using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Local;

/// <summary>Seeded runs with <c>cluster.consistency=local</c>.</summary>
[TestClass]
public sealed class LocalChaosTests
{
    private const string SeedVariable = "MAREKVS_SIM_LOCAL_SEED";
    private const string SeedsVariable = "MAREKVS_SIM_LOCAL_SEEDS";

    /// <summary>The commands on a key of each type, without the key. The first reads all of it; # stands for a number.</summary>
    private static readonly string[][] Families =
    [
        ["GET", "SET #", "SET # EXAT 200000000#", "SET # KEEPTTL", "INCRBY #", "INCRBY #"],
        ["HMGET f1 f2 f3", "HSET f# #", "HSET f# 7", "HINCRBY f# 1", "HDEL f#"],
        ["ZRANGE 0 -1 WITHSCORES", "ZADD # m#", "ZADD 7 m#", "ZINCRBY 1 m#", "ZPOPMIN"],
        ["SMISMEMBER 1 2 3", "SADD #", "SADD #", "SREM #"],
        ["LRANGE 0 -1", "RPUSH #", "LPUSH #", "LPOP"],
        ["GET", "SET #", "SET # XX", "SET # XX KEEPTTL", "INCRBY #"],
        ["LRANGE 0 -1", "RPUSH #", "RPUSHX #", "LPOP"],
    ];

    private static readonly string[] AnyType = ["DEL", "EXPIREAT 200000000#", "EXPIRETIME"];

    [TestMethod]
    public void ConcurrentClients_UnderAllFaults_LoseNothing_AndConverge() =>
        RunSeeds(seed => MovingRun.Run(seed, Environment.GetEnvironmentVariable("MAREKVS_SIM_KEY"), LocalMode.Enable));

    [TestMethod]
    public void RoamingClient_AcrossCrashesAndJoins_ReadsWhatOneNodeWouldHave() => RunSeeds(Roam);

    private static void RunSeeds(Func<int, (string? Fault, IReadOnlyList<string> History)> run)
    {
        List<string> failures = Seeds.RunNamed(SeedVariable, SeedsVariable, TestSize.Of(2, 4, whenLong: 500), run);
        Assert.IsEmpty(failures, string.Join('\n', failures));
    }

    private static (string? Fault, IReadOnlyList<string> History) Roam(int seed)
    {
        var random = new Random(seed);
        SimulationOptions options = MovingOptions.Hasty() with { IsCold = seed % 3 == 0, CheckpointMilliseconds = 700 };
        using var cluster = new MovingCluster(options, replicas: 1 + (seed % 2), seed) { Started = LocalMode.Enable, StepMilliseconds = 25 };
        using var single = new MovingCluster(MovingOptions.Hasty(), replicas: 1);
        SimulatedNode reference = single.Form(1)[0];
        cluster.Form(4);
        cluster.Settle();
        string[] keys = [.. cluster.Keys("k").Take(Families.Length)];
        bool agrees(SimulatedNode node, int family, string template)
        {
            string[] words = template.Replace("#", $"{random.Next(1, 4)}", StringComparison.Ordinal).Split(' ');
            words = [words[0], keys[family], .. words[1..]];
            (string actual, string expected) = (LocalMode.TextOf(cluster.Run(node, words)), LocalMode.TextOf(single.Run(reference, words)));
            cluster.Trace($"{node} {string.Join(' ', words)} -> {actual}; one node: {expected}");
            return actual == expected || SimulatedModules.Table.Find(words)!.IsBlindWrite(CommandLine.ToArgs(CommandLine.ToBytes(words)));
        }

        for (int visit = 0; visit < 25; visit++)
        {
            SimulatedNode node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            for (int left = 10; left > 0; left--)
            {
                int family = random.Next(Families.Length);
                if (!agrees(node, family, random.GetItems<string>([.. Families[family], .. AnyType], 1)[0]))
                {
                    return (cluster.History[^1], cluster.History);
                }
            }

            Disturb(cluster, random);
        }

        bool isRight = cluster.Nodes.TrueForAll(node => Families.Index().All(family => agrees(node, family.Index, family.Item[0])));
        return (isRight ? null : cluster.History[^1], cluster.History);
    }

    /// <summary>Strikes while the last writes are in flight, and waits until they have been replicated.</summary>
    private static void Disturb(MovingCluster cluster, Random random)
    {
        SimulatedNode node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
        switch (random.Next(16))
        {
            case 0:
                cluster.Kill(node, backAfter: random.Next(100, 3000));
                break;
            case 1:
                cluster.CutOff(node);
                cluster.Run(random.Next(1000, 3000));
                cluster.Heal();
                break;
            case 2 when cluster.Nodes.Count < 6:
                cluster.Add();
                break;
            default:
                cluster.Run(300);
                return;
        }

        cluster.Run(1000);
        cluster.Settle();
    }
}
