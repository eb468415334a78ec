using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>The same concurrent writes must merge to the same data, whether replication streams or repair deliver them.</summary>
/// <remarks>No key's TTL ends during a run: repair cannot tell whether a delete came before or after that.</remarks>
[TestClass]
public sealed class DeliveryTests
{
    private const string SeedVariable = "MAREKVS_SIM_DELIVERY_SEED";
    private const string SeedsVariable = "MAREKVS_SIM_DELIVERY_SEEDS";

    /// <summary>The commands on a key of each type, without the key. The first reads all of it; # stands for a number, @ for a TTL,
    /// and ~ for another key of that type.</summary>
    private static readonly string[][] Families =
    [
        ["GET", "SET #", "SET # KEEPTTL", "SET # NX", "APPEND #"],
        ["GET", "INCRBY #", "INCRBY #", "SET #00", "INCRBYFLOAT 0.5"],
        ["HMGET f1 f2 f3", "HSET f# #", "HINCRBY f# #", "HDEL f#", "HSETNX f# #"],
        ["HMGET f1 f2 f3", "HSET f# #", "HSETEX PX @ FIELDS 1 f# #", "HPEXPIRE @ FIELDS 1 f#", "HPERSIST FIELDS 1 f#", "HDEL f#"],
        ["HMGET f1 f2 f3", "HINCRBY f# #", "HINCRBY f# #", "HPEXPIRE @ FIELDS 1 f#", "HPERSIST FIELDS 1 f#", "HDEL f#"],
        ["ZRANGE 0 -1 WITHSCORES", "ZADD # m#", "ZINCRBY # m#", "ZADD GT # m#", "ZPOPMIN", "ZREMRANGEBYSCORE 0 #"],
        ["SMEMBERS", "SADD #", "SADD 1#", "SREM #", "SMOVE ~ #"],
        ["LRANGE 0 -1", "RPUSH #", "LPUSH #", "LPOP", "LSET 0 #", "LTRIM 0 #", "LREM 0 #", "LINSERT AFTER # 9", "LMOVE ~ LEFT RIGHT"],
        ["PFCOUNT", "PFADD #", "PFADD a#"],
        ["XLEN", "XADD * f #", "XADD * f #", "XTRIM MAXLEN #"],
        ["ARGETRANGE 0 4", "ARSET # #", "ARDEL #", "ARINSERT #"],
        ["JSON.GET", "JSON.SET $ {\"n\":#,\"a\":[]}", "JSON.NUMINCRBY $.n #", "JSON.ARRAPPEND $.a #", "JSON.SET $.f# #", "JSON.DEL $.f#"],
        ["TS.RANGE - +", "TS.ADD #000 # ON_DUPLICATE LAST", "TS.DEL #000 #000"],
    ];

    private static readonly string[] AnyType = ["DEL", "EXPIRE 900#", "PERSIST", "RENAME ~", "COPY ~ REPLACE"];
    private static readonly int Keys = 3 * Families.Length;

    [TestMethod]
    public void ConcurrentWrites_ByStreamOrByRepair_MergeAlike()
    {
        List<string> failures = Seeds.RunNamed(SeedVariable, SeedsVariable, TestSize.Of(2, 6, whenLong: 300), static seed =>
        {
            List<string> history = [];
            string? fault = Run(seed, Delivery.Stream, history).Zip(Run(seed, Delivery.Exchange, history: []))
                .Where(static pair => pair.First != pair.Second)
                .Select(static pair => $"{pair.First} by stream; {pair.Second} by repair")
                .FirstOrDefault();
            return (fault, history);
        });
        Assert.IsEmpty(failures, string.Join('\n', failures));
    }

    /// <returns>The content of each key afterwards, and whether it has a TTL.</returns>
    private static string[] Run(int seed, Delivery delivery, List<string> history)
    {
        var random = new Random(seed);
        using var cluster = new ScenarioCluster(delivery);
        long start = cluster.Now;
        void write(IReadOnlyList<SimulatedNode> nodes, int count, int pause)
        {
            for (; count > 0; count--)
            {
                (SimulatedNode node, int key) = (nodes[random.Next(nodes.Count)], random.Next(Keys));
                string template = random.GetItems<string>([.. Families[key % Families.Length][1..], .. AnyType], 1)[0]
                    .Replace("@", $"{(random.Next(3) == 0 ? 900_000 : random.Next(2000, 6000))}", StringComparison.Ordinal)
                    .Replace("~", $"k{(key + Families.Length) % Keys}", StringComparison.Ordinal);
                string command = WithKey(string.Concat(template.Select(c => c == '#' ? (char)('1' + random.Next(3)) : c)), key);
                history.Add($"{cluster.Now - start} {node} {command} -> {ScenarioCluster.Answer(node, command)}");
                cluster.Wait(pause);
            }
        }

        write([cluster.A], 3 * Keys, pause: 20);
        cluster.Wait(300);
        cluster.Part();
        history.Add("the nodes are cut off from each other");
        write(cluster.Nodes, 4 * Keys, pause: 50);

        // The short TTLs end.
        cluster.Wait(6000);
        cluster.Meet();
        cluster.Agree();
        return
        [
            .. from key in Enumerable.Range(0, Keys)
               from template in ReadsOf(Families[key % Families.Length])
               let read = WithKey(template, key)
               select $"{read} -> {ScenarioCluster.Answer(cluster.C, read)}",
        ];
    }

    /// <summary>A hash also loses its own TTL when its last field expires, which repair cannot order either.</summary>
    private static string[] ReadsOf(string[] family) =>
        Array.Exists(family, static template => template.Contains('@', StringComparison.Ordinal)) ? [family[0]] : [family[0], "PERSIST"];

    private static string WithKey(string template, int key) => template.Split(' ', 2) switch
    {
        [string name, string rest] => $"{name} k{key} {rest}",
        _ => $"{template} k{key}",
    };
}
