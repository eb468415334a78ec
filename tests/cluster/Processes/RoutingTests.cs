using System.Collections.Concurrent;
using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: what takes something away or looks before it writes behaves as on one node.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[DoNotParallelize]
public sealed class RoutingTests
{
    private static ProcessCluster? s_cluster;

    private static ProcessCluster Cluster => s_cluster!;

    [ClassInitialize]
    public static async Task StartAsync(TestContext context) => s_cluster = await ProcessCluster.StartAsync(3, isPatient: true);

    [ClassCleanup]
    public static void Stop() => s_cluster?.Dispose();

    [TestMethod]
    [Timeout(120_000)]
    public void SetNx_RacedByAHundredClientsOnAllNodes_SucceedsOnce()
    {
        for (int round = 0; round < 5; round++)
        {
            string key = $"lock:{round}";
            string?[] replies = OnAllNodes(100, (client, i) => client.Call("SET", key, Text(i), "NX", "PX", "600000").TextOrNull);
            Assert.HasCount(1, replies.Where(reply => reply == "OK").ToArray(), key);

            // The loser sees the winner's lock at once, wherever it is.
            string?[] holders = OnAllNodes(6, (client, _) =>
            {
                Assert.IsNull(client.Call("SET", key, "late", "NX").TextOrNull);
                return client.Call("GET", key).TextOrNull;
            });
            Assert.HasCount(1, holders.Distinct().ToArray());
        }
    }

    /// <summary>Who makes ids from a counter gets each once, whatever node asks, and however the counter is
    /// kept.</summary>
    [TestMethod]
    [Timeout(120_000)]
    [DataRow("INCR", "ids")]
    [DataRow("DECRBY", "ids:down", "3")]
    [DataRow("INCRBYFLOAT", "ids:float", "0.5")]
    [DataRow("HINCRBY", "ids:hash", "field", "1")]
    [DataRow("HINCRBYFLOAT", "ids:hash:float", "field", "0.5")]
    [DataRow("ZINCRBY", "ids:zset", "1", "member")]
    [DataRow("ZADD", "ids:zadd", "INCR", "1", "member")]
    public void Counter_RaisedOnAllNodesAtOnce_GivesNoNumberTwice(params string[] command)
    {
        const int Each = 50;
        var given = new ConcurrentBag<string>();
        OnAllNodes(12, (client, i) =>
        {
            for (int j = 0; j < Each; j++)
            {
                given.Add(Raise(client, command, isInTransaction: i % 4 == 3, publishes: j % 2 == 0));
            }

            return "";
        });
        Assert.HasCount(12 * Each, given.Distinct().ToArray());
    }

    [TestMethod]
    [Timeout(120_000)]
    public void Counter_RaisedInPipelinesOnAllNodes_GivesEachNumberOnceAndInOrder()
    {
        const int Each = 200;
        var given = new ConcurrentBag<long>();
        OnAllNodes(6, (client, _) =>
        {
            client.Send(new CommandBuffer().Repeat(Each, "INCR", "piped").Written);
            long[] numbers = [.. Enumerable.Range(0, Each).Select(_ => client.Read().Integer)];
            CollectionAssert.AreEqual(numbers.Order().ToArray(), numbers);
            Assert.IsGreaterThanOrEqualTo(numbers[^1], long.Parse(client.Call("GET", "piped").Text, CultureInfo.InvariantCulture));
            Array.ForEach(numbers, given.Add);
            return "";
        });
        Assert.HasCount(6 * Each, given.Distinct().ToArray());
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task Pipeline_ThatGoesToAllOwnersAtOnce_KeepsTheOrderOfEachKey()
    {
        const int Keys = 40;
        const int Rounds = 5;
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            3, settings: new(ProcessCluster.Partial) { ["MAREKVS_ROUTING_PIPELINES"] = "parallel" }, isPatient: true);
        using RespClient client = cluster.Nodes[0].Connect();
        var commands = new CommandBuffer();
        for (int i = 0; i < Rounds * Keys; i++)
        {
            commands.Add("INCRBY", Text(i % Keys), Text(i % Keys));
        }

        client.Send(commands.Written);
        for (int i = 0; i < Rounds * Keys; i++)
        {
            Assert.AreEqual(((i / Keys) + 1) * (i % Keys), client.Read().Integer);
        }
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task LPop_FromAllNodesAtOnce_GivesEveryElementOnce()
    {
        const int Elements = 600;
        using (RespClient client = Cluster.Nodes[0].Connect())
        {
            for (int i = 0; i < Elements; i++)
            {
                client.Call("RPUSH", "queue", Text(i));
            }
        }

        await Cluster.WaitAsync("the whole queue everywhere", node => Count(node, "LLEN", "queue") == Elements);
        var taken = new ConcurrentBag<string>();
        OnAllNodes(12, (client, _) =>
        {
            while (client.Call("LPOP", "queue").TextOrNull is { } element)
            {
                taken.Add(element);
            }

            return "";
        });
        Assert.HasCount(Elements, taken);
        Assert.HasCount(Elements, taken.Distinct().ToArray());
    }

    /// <summary>Who removes a due job from a schedule and is told that it was there runs it.</summary>
    [TestMethod]
    [Timeout(120_000)]
    [DataRow("ZADD due:z 1 {0}", "ZCARD", "ZREM due:z {0}")]
    [DataRow("SADD due:s {0}", "SCARD", "SREM due:s {0}")]
    [DataRow("HSET due:h {0} v", "HLEN", "HDEL due:h {0}")]
    [DataRow("RPUSH due:l {0}", "LLEN", "LREM due:l 1 {0}")]
    public async Task Removal_RacedOnAllNodes_IsAnsweredOnce(string add, string count, string remove)
    {
        const int Members = 60;
        using (RespClient client = Cluster.Nodes[0].Connect())
        {
            for (int i = 0; i < Members; i++)
            {
                client.Call(Command(add, i));
            }
        }

        string key = add.Split(' ')[1];
        await Cluster.WaitAsync("all members everywhere", node => Count(node, count, key) == Members);
        int removed = 0;
        OnAllNodes(6, (client, _) =>
        {
            for (int i = 0; i < Members; i++)
            {
                Interlocked.Add(ref removed, (int)client.Call(Command(remove, i)).Integer);
            }

            return "";
        });
        Assert.AreEqual(Members, removed);
    }

    /// <summary>What a transaction reads and removes it has taken.</summary>
    [TestMethod]
    [Timeout(120_000)]
    [DataRow("RPUSH batch:l {0}", "LLEN", "LRANGE batch:l 0 3", "LTRIM batch:l 4 -1")]
    [DataRow("ZADD batch:z {0} {0}", "ZCARD", "ZRANGE batch:z 0 3", "ZREMRANGEBYRANK batch:z 0 3")]
    public async Task Transaction_ThatReadsAndRemovesOnAllNodes_TakesEveryElementOnce(
        string add, string count, string read, string remove)
    {
        const int Elements = 200;
        using (RespClient client = Cluster.Nodes[0].Connect())
        {
            for (int i = 0; i < Elements; i++)
            {
                client.Call(Command(add, i));
            }
        }

        string key = add.Split(' ')[1];
        await Cluster.WaitAsync("all elements everywhere", node => Count(node, count, key) == Elements);
        var taken = new ConcurrentBag<string>();
        OnAllNodes(6, (client, _) =>
        {
            IReadOnlyList<RespReply> batch;
            do
            {
                client.Call("MULTI");
                client.Call(read.Split(' '));
                client.Call(remove.Split(' '));
                batch = client.Call("EXEC").Items[0].Items;
                batch.ToList().ForEach(element => taken.Add(element.Text));
            }
            while (batch.Count > 0);
            return "";
        });
        Assert.HasCount(Elements, taken);
        Assert.HasCount(Elements, taken.Distinct().ToArray());
    }

    [TestMethod]
    [Timeout(120_000)]
    public void String_ChangedOnAllNodesAtOnce_KeepsEveryChange()
    {
        const int Each = 30;
        OnAllNodes(6, (client, i) =>
        {
            for (int j = 0; j < Each; j++)
            {
                client.Call("APPEND", "log", "x");
                client.Call("SETBIT", "seen", Text((i * Each) + j), "1");
                client.Call("BITFIELD", "visits", "INCRBY", "u16", "#1", "1");
            }

            return "";
        });
        using RespClient reader = Cluster.Nodes[2].Connect();
        Assert.AreEqual((6 * Each) + 1, reader.Call("APPEND", "log", "x").Integer);
        Assert.AreEqual(1, reader.Call("SETBIT", "seen", "0", "1").Integer);
        Assert.AreEqual(6 * Each, reader.Call("BITFIELD", "visits", "INCRBY", "u16", "#1", "0").Items[0].Integer);
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task XReadGroup_FromAllNodesAtOnce_DeliversEveryEntryOnce()
    {
        const int Entries = 300;
        using (RespClient client = Cluster.Nodes[1].Connect())
        {
            client.Call("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM");
            for (int i = 0; i < Entries; i++)
            {
                client.Call("XADD", "stream", "*", "n", Text(i));
            }
        }

        await Cluster.WaitAsync("the whole stream everywhere", node => Count(node, "XLEN", "stream") == Entries);
        var delivered = new ConcurrentBag<string>();
        OnAllNodes(12, (client, i) =>
        {
            while (client.Call("XREADGROUP", "GROUP", "group", $"c{i}", "COUNT", "2", "STREAMS", "stream", ">") is
                { Items.Count: > 0 } reply)
            {
                foreach (RespReply entry in reply.Items[0].Items[1].Items)
                {
                    delivered.Add(entry.Items[0].Text);
                    Assert.AreEqual(1, client.Call("XACK", "stream", "group", entry.Items[0].Text).Integer);
                }
            }

            return "";
        });
        Assert.HasCount(Entries, delivered);
        Assert.HasCount(Entries, delivered.Distinct().ToArray());
        await Cluster.WaitAsync("nothing pending anywhere", node =>
        {
            using RespClient client = node.Connect();
            return client.Call("XPENDING", "stream", "group").Items[0].Integer == 0;
        });
    }

    [TestMethod]
    [Timeout(120_000)]
    public void XAddIdempotent_RacedOnAllNodes_AddsOnce()
    {
        for (int round = 0; round < 5; round++)
        {
            string message = Text(round);
            var ids = OnAllNodes(6, (client, _) => client.Call("XADD", "orders", "IDMP", "shop", message, "*", "f", "v").Text);
            Assert.MatchesRegex(@"^\d+-\d+$", ids.Distinct().Single());
        }
    }

    [TestMethod]
    [Timeout(120_000)]
    public void XGroupCreate_RacedOnAllNodes_SucceedsOnce_AndReadersKnowTheGroupAtOnce()
    {
        for (int round = 0; round < 5; round++)
        {
            string key = $"events:{round}";
            string?[] replies = OnAllNodes(
                30, (client, _) => client.Call("XGROUP", "CREATE", key, "group", "0", "MKSTREAM").Text);
            Assert.HasCount(1, replies.Where(reply => reply == "OK").ToArray(), key);
            Assert.HasCount(29, replies.Where(reply => reply!.StartsWith("BUSYGROUP", StringComparison.Ordinal)).ToArray());
            OnAllNodes(6, (client, i) =>
            {
                Assert.IsTrue(client.Call("XREADGROUP", "GROUP", "group", $"c{i}", "STREAMS", key, ">").IsNull);
                return "";
            });
        }
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task BlPop_OnOneNode_IsServedByAPushOnAnother()
    {
        for (int i = 0; i < 9; i++)
        {
            string key = $"awaited:{i}";
            using RespClient waiting = Cluster.Nodes[i % 3].Connect();
            waiting.Send("BLPOP", key, "0");
            await Cluster.WaitForBlockedAsync(1);
            using RespClient pushing = Cluster.Nodes[(i + 1) % 3].Connect();
            pushing.Call("RPUSH", key, "job");
            Assert.AreEqual("job", waiting.Read().Items[1].Text);
            await Cluster.WaitAsync("the list is gone", node => Count(node, "EXISTS", key) == 0);
        }
    }

    /// <summary>Workers that look at many queues, each in an order of its own.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public void BrPop_OfManyKeysOnAllNodes_GivesEveryElementOnce()
    {
        const int Elements = 400;
        string[] queues = [.. Enumerable.Range(0, 6).Select(i => $"work:{i}")];
        var taken = new ConcurrentBag<string>();
        bool isPushed = false;
        OnAllNodes(10, (client, i) =>
        {
            if (i == 9)
            {
                for (int j = 0; j < Elements; j++)
                {
                    client.Call("LPUSH", queues[j % 6], Text(j));
                }

                client.Call("WAIT", "2", "0");
                Volatile.Write(ref isPushed, true);
                return "";
            }

            string[] order = [.. queues.Skip(i % 6), .. queues.Take(i % 6)];
            bool wasPushed;
            RespReply reply;
            do
            {
                wasPushed = Volatile.Read(ref isPushed);
                reply = client.Call(["BRPOP", .. order, "2"]);
                if (!reply.IsNull)
                {
                    taken.Add(reply.Items[1].Text);
                }
            }
            while (!reply.IsNull || !wasPushed);

            return "";
        });
        Assert.HasCount(Elements, taken);
        Assert.HasCount(Elements, taken.Distinct().ToArray());
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task BlPop_WhoseTimeIsUpOrIsUnblocked_AnswersAsOnOneNode()
    {
        for (int i = 0; i < 3; i++)
        {
            using RespClient waiting = Cluster.Nodes[i].Connect();
            using RespClient other = Cluster.Nodes[i].Connect();
            string id = Text(waiting.Call("CLIENT", "ID").Integer);
            Assert.IsTrue(waiting.Call("BLPOP", "never", "0.05").IsNull);
            foreach (string how in new[] { "TIMEOUT", "ERROR" })
            {
                waiting.Send("BLPOP", "never", "0");
                await Cluster.WaitForBlockedAsync(1);
                Assert.AreEqual(1, other.Call("CLIENT", "UNBLOCK", id, how).Integer);
                RespReply reply = waiting.Read();
                Assert.IsTrue(how == "TIMEOUT" ? reply.IsNull : reply.Text.StartsWith("UNBLOCKED", StringComparison.Ordinal));
            }
        }

        await Cluster.WaitForBlockedAsync(0);
    }

    [TestMethod]
    [Timeout(120_000)]
    public void OwnWrites_AreSeenByRoutedCommands_AndTheirEffectsByReads()
    {
        OnAllNodes(6, (client, i) =>
        {
            for (int j = 0; j < 50; j++)
            {
                string key = $"own:{i}:{j}";
                client.Call("RPUSH", key, "a", "b");
                Assert.AreEqual("a", client.Call("LPOP", key).Text);
                Assert.AreEqual(1, client.Call("LLEN", key).Integer);
                Assert.AreEqual("OK", client.Call("SET", $"{key}:lock", "v", "NX").Text);
                Assert.AreEqual("v", client.Call("GET", $"{key}:lock").Text);
                Assert.AreEqual("v", client.Call("GETDEL", $"{key}:lock").Text);
                Assert.AreEqual(0, client.Call("EXISTS", $"{key}:lock").Integer);
            }

            return "";
        });
    }

    [TestMethod]
    [Timeout(120_000)]
    public void Transaction_OnOnePartition_RunsWholeAtTheOwner()
    {
        for (int i = 0; i < 3; i++)
        {
            using RespClient client = Cluster.Nodes[i].Connect();
            client.Call("RPUSH", "{tx}list", "a", "b");
            client.Call("MULTI");
            client.Call("LPOP", "{tx}list");
            client.Call("SET", "{tx}last", "x", "NX");
            client.Call("LLEN", "{tx}list");
            IReadOnlyList<RespReply> replies = client.Call("EXEC").Items;
            Assert.AreEqual("a", replies[0].Text);
            Assert.AreEqual("OK", replies[1].Text);
            Assert.AreEqual(1, replies[2].Integer);
            client.Call("DEL", "{tx}list", "{tx}last");
            Assert.AreEqual(2, client.Call("WAIT", "2", "0").Integer, "the next client finds nothing of it");
        }
    }

    /// <summary>Compare and set, as clients do it that watch a key: no update is lost on whatever node they are.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task WatchedKey_RaisedByClientsOnAllNodes_LosesNoUpdate()
    {
        const int Clients = 6;
        const int Updates = 15;
        OnAllNodes(Clients, (client, _) =>
        {
            for (int done = 0; done < Updates;)
            {
                client.Call("WATCH", "account");
                long balance = long.Parse(client.Call("GET", "account").TextOrNull ?? "0", CultureInfo.InvariantCulture);
                client.Call("MULTI");
                client.Call("SET", "account", Text(balance + 1));
                done += client.Call("EXEC").IsNull ? 0 : 1;
            }

            return "";
        });
        await Cluster.WaitAsync("every update everywhere", node =>
            ProcessCluster.Find(node, "GET", "account") == Text(Clients * Updates));
    }

    [TestMethod]
    [Timeout(120_000)]
    public void LargeRepliesAndValues_TravelWhole()
    {
        string value = new('v', 2_000_000);
        for (int i = 0; i < 3; i++)
        {
            using RespClient client = Cluster.Nodes[i].Connect();
            Assert.AreEqual("OK", client.Call("SET", "large", value, "NX").Text);
            Assert.AreEqual(value, client.Call("GETDEL", "large").Text);
        }
    }

    [TestMethod]
    [Timeout(120_000)]
    public void Wait_CountsTheOwnersThatHaveTheLastWrite()
    {
        for (int i = 0; i < 3; i++)
        {
            using RespClient client = Cluster.Nodes[i].Connect();
            for (int j = 0; j < 5; j++)
            {
                client.Call("SET", $"wait:{j}", "v");
                Assert.AreEqual(2, client.Call("WAIT", "2", "0").Integer);

                // Written at some owner, which is asked.
                Assert.AreEqual("OK", client.Call("SET", $"wait:{i}:{j}", "v", "NX").Text);
                Assert.AreEqual(2, client.Call("WAIT", "2", "0").Integer);
                IReadOnlyList<RespReply> synced = client.Call("WAITAOF", "1", "2", "0").Items;
                Assert.AreEqual(1, synced[0].Integer);
                Assert.AreEqual(2, synced[1].Integer);
            }

            Assert.AreEqual(2, client.Call("WAIT", "3", "50").Integer);
        }
    }

    [TestMethod]
    [Timeout(120_000)]
    public void Transaction_AtAnotherNode_ReadsNoKeyThatItsUserMayNot()
    {
        using RespClient client = Cluster.Nodes[0].Connect();
        Assert.AreEqual("OK", client.Call("ACL", "SETUSER", "sorter", "on", ">secret", "~sorted:*", "+@all").Text);
        Assert.AreEqual("OK", client.Call("AUTH", "sorter", "secret").Text);
        for (int i = 0; i < 20; i++)
        {
            client.Call("MULTI");
            client.Call("INCR", $"sorted:{i}");
            client.Call("SORT_RO", "sorted:list", "GET", "hidden:*");
            Assert.Contains("insufficient ACL permissions", client.Call("EXEC").Items[1].ToString());
        }
    }

    private static string Raise(RespClient client, string[] command, bool isInTransaction, bool publishes = false)
    {
        if (!isInTransaction)
        {
            return NumberIn(client.Call(command));
        }

        client.Call("MULTI");
        client.Call(command);
        if (publishes)
        {
            client.Call("PUBLISH", "raised", command[1]);
        }

        return NumberIn(client.Call("EXEC").Items[0]);
    }

    private static string NumberIn(RespReply reply) => reply.TextOrNull ?? Text(reply.Integer);

    private static string?[] OnAllNodes(int clients, Func<RespClient, int, string?> work)
    {
        Task<string?>[] tasks = [.. Enumerable.Range(0, clients).Select(i => Task.Factory.StartNew(
            () =>
            {
                using RespClient client = Cluster.Nodes[i % 3].Connect();
                return work(client, i);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        return Task.WhenAll(tasks).GetAwaiter().GetResult();
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string[] Command(string line, int number) =>
        string.Format(CultureInfo.InvariantCulture, line, number).Split(' ');

    private static long Count(NodeProcess node, params string[] command)
    {
        using RespClient client = node.Connect();
        return client.Call(command).Integer;
    }
}
