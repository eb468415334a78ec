namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Writes that apply only to what exists, against concurrent deletes and other writes.</summary>
[TestClass]
public sealed class UpdateTests
{
    private const string Json = "JSON.GET K";
    private const string Items = "LRANGE K 0 -1";
    private const string Scores = "ZRANGE K 0 -1 WITHSCORES";

    private static readonly string Large = new('v', 20_000);

    private static readonly Conflict[] WithDeletes =
    [
        new("SET K a EX 900", "DEL K", "SET K b XX KEEPTTL", "EXISTS K", "0"),
        new("SET K a EX 900", "DEL K", "SET K b XX EX 1800", "EXISTS K", "0"),
        new("SET K a", "DEL K", "SET K b XX GET; SET K c XX", "EXISTS K", "0"),
        new("SET K a", "SET K c XX; GETDEL K", "SET K b XX", "EXISTS K", "0"),
        new("SET K a; SET K c XX", "DEL K", "SET K b XX", "EXISTS K", "0"),
        new("SET K a NX PX 900000", "DELEX K IFEQ a", "SET K a IFEQ a PX 900000", "EXISTS K", "0"),
        new("SET K a", "DEL K", "MSETEX 1 K b XX", "EXISTS K", "0"),
        new("SET K a", "RENAME K K2", "SET K b XX", "EXISTS K; GET K2", "0; a"),
        new("SET K a", "DEL K; SET K new", "SET K b XX EX 900", "GET K; TTL K", "new; -1"),
        new("SET K a", "DEL K; SADD K m", "SET K b XX", "TYPE K", "set"),
        new("INCR K; INCR K", "DEL K", "SET K 7 XX", "EXISTS K", "0"),
        new("APPEND K a; APPEND K b", "DEL K", "SET K c XX", "EXISTS K", "0"),
        new("SET K a; APPEND K b", "DEL K", "SET K c XX", "EXISTS K", "0"),
        new($"SET K {Large}", "DEL K", $"SET K b{Large} XX", "EXISTS K", "0"),
        new("ZADD K 1 m 2 n", "DEL K", "ZADD K XX 5 m", "EXISTS K", "0"),
        new("ZADD K 1 m 2 n", "ZREM K m", "ZADD K XX GT 5 m 6 n", Scores, "n 6"),
        new("ZADD K 1 m 2 n", "ZPOPMAX K", "ZADD K XX LT 0 n", Scores, "m 1"),
        new("ZINCRBY K 1 m; ZADD K 2 n", "ZREM K m", "ZADD K XX 5 m", Scores, "n 2"),
        new("ZINCRBY K 1 m", "DEL K", "ZADD K XX 5 m", "EXISTS K", "0"),
        new("GEOADD K 1 1 m", "ZREM K m", "GEOADD K XX 2 2 m", "EXISTS K", "0"),
        new("HSET K f 1 g 2", "HDEL K f", "HSETEX K FXX EX 900 FIELDS 1 f 3", "HGETALL K", "g 2"),
        new("HSET K f 1 g 2", "DEL K", "HSETEX K FXX FIELDS 2 f 3 g 4", "EXISTS K", "0"),
        new("RPUSH K a b", "DEL K", "LSET K 0 c", "EXISTS K", "0"),
        new("RPUSH K a b", "DEL K", "RPUSHX K c d; LPUSHX K e; LSET K 0 f", "EXISTS K", "0"),
        new("RPUSH K a; RPUSHX K b", "DEL K; RPUSH K new", "RPUSHX K c", Items, "new"),
        new("RPUSH K a b", "RPOP K; SET K v; DEL K", "LINSERT K AFTER a c", "EXISTS K", "0"),
        new("RPUSH K a b", "RENAME K K2", "RPUSHX K c", "EXISTS K; LRANGE K2 0 -1", "0; a b"),
        new("JSON.SET K $ [1]", "DEL K", "JSON.SET K $ [2] XX", "EXISTS K", "0"),
        new("JSON.SET K $ [1]", "DEL K", "JSON.SET K $[0] 2 XX", "EXISTS K", "0"),
        new("JSON.SET K $ true", "DEL K", "JSON.TOGGLE K $", "EXISTS K", "0"),
        new("JSON.SET K $ {}; JSON.SET K $.a 1", "JSON.DEL K $.a", "JSON.SET K $.a 2 XX", Json, "{}"),
    ];

    /// <summary>Needs repair: the updater no longer knows that the member lay in the range.</summary>
    private static readonly Conflict WithALargeTrim =
        new("ZADD K 1 m 2 n 3 o 4 p 5 q 6 r", "ZREMRANGEBYSCORE K 0 5", "ZADD K XX 9 m", Scores, "r 6");

    private static readonly Conflict[] WithOtherWrites =
    [
        new("SET K a", "SET K b XX", "SET K c XX", "GET K", "c", Reversed: "b"),
        new("SET K a", "SET K b XX; SET K c XX", "SET K d XX; SET K e XX", "GET K", "e", Reversed: "c"),
        new("SET K a", "EXPIRE K 900", "SET K b XX KEEPTTL", "GET K", "b"),
        new("SET K a EX 300", "EXPIRE K 900", "SET K b XX KEEPTTL", "GET K; PERSIST K", "b; 1"),
        new("SET K a", "GET K", "SET K b XX EX 900", "GET K; PERSIST K", "b; 1"),
        new("SET K a", "SET K b", "SET K c XX EX 900", "GET K; TTL K", "b; -1"),
        new("SET K 1", "INCR K", "SET K 10 XX", "GET K", "11"),
        new("INCR K", "INCR K", "SET K 10 XX", "GET K", "11"),
        new("APPEND K a; APPEND K b", "GET K", "SET K c XX; SET K d XX", "GET K", "d"),
        new("SET K a; APPEND K b", "SET K c XX", "SET K d XX", "GET K", "d", Reversed: "c"),
        new($"SET K {Large}; APPEND K {Large}", "GET K", "SET K c XX", "GET K", "c"),
        new("INCR K", "INCR K; SET K 20 XX", "SET K 10 XX; SET K 30 XX", "EXISTS K", "1"),
        new("SET K a", "DEL K", "SET K b; SET K c XX", "GET K", "c"),
        new("SET K a", "DEL K", "SET K b XX; SET K c", "GET K", "c"),
        new($"SET K {Large}", $"SET K b{Large} XX", "GET K", "GETRANGE K 0 1", "bv"),
        new($"SET K {Large}", $"SET K b{Large} XX", $"SET K c{Large} XX", "GETRANGE K 0 1", "cv", Reversed: "bv"),
        new("ZADD K 1 m", "ZADD K XX GT 9 m", "ZADD K XX GT 5 m", Scores, "m 9"),
        new("ZADD K 1 m", "ZADD K XX INCR 2 m", "ZADD K XX INCR 3 m", Scores, "m 6"),
        new("ZADD K 1 m 2 n", "ZREM K n", "ZADD K XX 5 m", Scores, "m 5"),
        new("HSET K f 1 g 2", "HDEL K g", "HSETEX K FXX FIELDS 1 f 3", "HGETALL K", "f 3"),
        new("RPUSH K a b", "RPOP K", "RPUSHX K c", Items, "a c"),
        new("RPUSH K a", "LPOP K", "RPUSHX K b", Items, "b"),
        new("RPUSH K a b; EXPIRE K 900", "LPOP K 9", "RPUSHX K c", Items, "c"),
        new($"RPUSH K {string.Join(' ', Enumerable.Range(0, 9))}", "LTRIM K 1 0", "RPUSHX K c", Items, "c"),
        new("RPUSH K a b", "LTRIM K 0 0", "LINSERT K BEFORE b c", Items, "a c"),
        new("RPUSH K a", "RPUSHX K b", "RPUSHX K c", Items, "a b c", Reversed: "a c b"),
        new("RPUSH K a", "DEL K", "LPUSH K b; RPUSHX K c", Items, "b c"),
        new("RPUSH K a", "RPUSH K b; LPOP K; DEL K", "RPUSHX K c", Items, "c"),
        new("JSON.SET K $ [1]", "JSON.SET K $ [2] XX", "JSON.SET K $ [3] XX", Json, "[3]", Reversed: "[2]"),
    ];

    [TestMethod]
    [DataRow(Delivery.Stream, false)]
    [DataRow(Delivery.Exchange, false)]
    [DataRow(Delivery.Exchange, true)]
    public void Update_ConcurrentWithADelete_GoesWithIt(Delivery delivery, bool restarts) =>
        Play([.. WithDeletes, WithALargeTrim], delivery, restarts);

    [TestMethod]
    [DataRow(Delivery.Stream, false)]
    [DataRow(Delivery.Exchange, false)]
    [DataRow(Delivery.Exchange, true)]
    public void Update_ConcurrentWithAnotherWrite_EndsInASerialOrder(Delivery delivery, bool restarts) =>
        Play(WithOtherWrites, delivery, restarts);

    /// <summary>As between connected regions: no repair is needed.</summary>
    [TestMethod]
    public void Update_DeliveredByStreamsAlone_EndsAlike() =>
        Play([.. WithDeletes, .. WithOtherWrites], Delivery.Stream, restarts: false, OvertakingTests.OnlyStreams);

    [TestMethod]
    [DataRow("GET k", "b")]
    [DataRow("DEL k", "")]
    public void Update_ThatOvertakesItsValue_StandsForIt(string between, string expected)
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, OvertakingTests.OnlyStreams);
        cluster.Cut(cluster.A, cluster.C);
        cluster.Wait(1000);
        cluster.Run(cluster.A, "SET k a");
        cluster.Wait(300);
        cluster.Run(cluster.B, "SET k b XX");
        cluster.Wait(300);
        Assert.AreEqual("b", ScenarioCluster.Answer(cluster.C, "GET k"));
        cluster.Run(cluster.C, between);
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("GET k", expected);
        cluster.Check();
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Update_ConcurrentWithAFlush_GoesWithIt(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "SET k a", "ZADD z 1 m", "RPUSH l a");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "FLUSHALL");
        cluster.Run(cluster.B, "SET k b XX", "ZADD z XX 2 m", "RPUSHX l b");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("EXISTS k z l", "0");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void ListDelete_WhileAMemberIsAbsent_IsRetainedOnlyIfItCanKnowTheList(bool isStored)
    {
        using var cluster = new ScenarioCluster(
            Delivery.Exchange, options => isStored ? options with { PendingDeleteBytesMax = 0 } : options);
        int retained() => cluster.A.Keyspace.Context.Clears is var clears
            ? clears.Partitions.Sum(partition => clears.In(partition).Count + clears.StoredIn(partition).Count())
            : 0;
        cluster.Run(cluster.A, "RPUSH old a");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Wait(30_000);
        cluster.Run(cluster.C, "RPUSHX old b");
        cluster.Run(cluster.A, "RPUSH new a", "DEL new", "DEL old");
        cluster.Wait(10_000);
        Assert.AreEqual(1, retained());

        cluster.Meet();
        cluster.Agree();
        cluster.Expect("EXISTS old", "0");
        cluster.WaitUntil(() => retained() == 0, "the delete is purged");
    }

    /// <summary>Runs each conflict on four keys: in both orders, on the creator's node and on the other one.</summary>
    private static void Play(
        Conflict[] conflicts, Delivery delivery, bool restarts,
        Func<SimulationOptions, SimulationOptions>? change = null)
    {
        using var cluster = new ScenarioCluster(delivery, options =>
            (change?.Invoke(options) ?? options) with { SentWholeBytes = 10_000, RangeTombstoneElements = 4 });
        (Conflict Conflict, string Key, int Variant)[] plays =
            [.. conflicts.SelectMany(static (one, i) => Enumerable.Range(0, 4).Select(n => (one, $"k{i}-{n}-", n)))];
        static string[] on(string key, string commands) =>
        [
            .. from command in commands.Split("; ")
               select string.Join(' ', command.Split(' ').Select(word => word is "K" or "K2" ? key + word : word)),
        ];

        foreach ((Conflict conflict, string key, int variant) in plays)
        {
            cluster.Run(variant is 0 or 3 ? cluster.A : cluster.B, on(key, conflict.Before));
        }

        // Edits become stable, and are folded.
        cluster.Wait(3000);
        cluster.Agree();
        cluster.Part();
        foreach ((Conflict conflict, string key, int variant) in plays)
        {
            (SimulatedNode one, SimulatedNode other) = variant < 2 ? (cluster.A, cluster.B) : (cluster.B, cluster.A);
            (SimulatedNode Node, string Commands)[] sides = [(one, conflict.First), (other, conflict.Second)];
            foreach ((SimulatedNode node, string commands) in variant % 2 == 0 ? sides : [sides[1], sides[0]])
            {
                cluster.Run(node, on(key, commands));
            }
        }

        void restart()
        {
            foreach (SimulatedNode node in restarts ? cluster.Nodes : [])
            {
                node.Crash(losesTail: false);
                cluster.Start(node);
            }
        }

        restart();
        cluster.Meet();
        cluster.Agree();
        restart();
        cluster.Agree();
        cluster.Check();
        List<string> wrong = [];
        foreach ((Conflict conflict, string key, int variant) in plays)
        {
            string expected = variant % 2 == 0 ? conflict.Expected : conflict.Reversed ?? conflict.Expected;
            foreach (SimulatedNode node in cluster.Nodes)
            {
                string found = string.Join(
                    "; ", on(key, conflict.Read).Select(read => ScenarioCluster.Answer(node, read)));
                if (found != expected)
                {
                    string fault = $"{key} at {node}: {found}, not {expected}; {conflict}";
                    wrong.Add(fault.Replace(Large, "...", StringComparison.Ordinal));
                }
            }
        }

        Assert.IsEmpty(wrong, string.Join('\n', wrong));
    }

    /// <summary>Commands on the key K, separated by semicolons.</summary>
    /// <param name="Before">What all nodes know.</param>
    /// <param name="First">Runs on one side of a network partition.</param>
    /// <param name="Second">Runs on the other.</param>
    /// <param name="Read">Runs on each node afterwards.</param>
    /// <param name="Expected">Its replies.</param>
    /// <param name="Reversed">Its replies if the second side ran first, where that matters.</param>
    private sealed record Conflict(
        string Before, string First, string Second, string Read, string Expected, string? Reversed = null);
}
