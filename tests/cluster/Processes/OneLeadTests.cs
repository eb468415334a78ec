using System.Collections.Concurrent;
using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: calls that look at keys of several owners meet in one place with those that look at one of
/// them. Each test begins with nodes that have not agreed on a lead.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
[DoNotParallelize]
public sealed class OneLeadTests
{
    private const int Lists = 6;
    private const int Elements = 150;

    /// <summary>Clients take single elements from the beginning, and others begin to take several at once meanwhile.
    /// </summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task Transactions_ThatTakeFromListsOfDifferentOwners_GiveNoElementTwice()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        await FillAsync(cluster);
        var taken = new ConcurrentBag<string>();
        OnAllNodes(cluster, 12, (client, i) =>
        {
            for (int empty = 0, turn = i; empty < Lists; turn++)
            {
                string[] found = i % 2 == 0 || taken.Count < Elements
                    ? [client.Call("LPOP", ListAt(turn)).TextOrNull ?? ""]
                    : TakeTogether(client, turn);
                found = [.. found.Where(element => element.Length > 0)];
                Array.ForEach(found, taken.Add);
                empty = found.Length == 0 ? empty + 1 : 0;
            }
        });
        Assert.HasCount(Lists * Elements, taken.Distinct().ToArray(), "nothing is lost");
        Assert.HasCount(Lists * Elements, taken, "and nothing is given twice");
    }

    /// <summary>The agreement holds after restarts, and while the lead is away another node takes its place.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task Lead_ThatIsGone_IsReplaced_AndTakesOverAgain()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, settings: new() { ["MAREKVS_CLUSTER_DOWN_MS"] = "10000" });
        await FillAsync(cluster);
        var taken = new ConcurrentBag<string>();
        OnAllNodes(cluster, 6, (client, i) =>
        {
            Array.ForEach(TakeTogether(client, i), taken.Add);
            Assert.AreEqual(2, client.Call("WAIT", "2", "0").Integer, "what only the lead knows is lost with it");
        });
        NodeProcess lead = LeadOf(cluster);
        lead.Kill();
        await cluster.WaitForMembersAsync(2);
        OnAllNodes(cluster, 8, (client, i) =>
        {
            for (int turn = i; taken.Count < Lists * Elements / 2; turn++)
            {
                Array.ForEach(TakeTogether(client, turn), taken.Add);
            }
        });
        await lead.RestartAsync();
        await cluster.WaitForMembersAsync(3);
        OnAllNodes(cluster, 12, (client, i) =>
        {
            for (int empty = 0, turn = i; empty < Lists; turn++)
            {
                string[] found = TakeTogether(client, turn);
                Array.ForEach(found, taken.Add);
                empty = found.Length == 0 ? empty + 1 : 0;
            }
        });
        Assert.HasCount(Lists * Elements, taken.Distinct().ToArray(), "nothing is lost");
        Assert.HasCount(Lists * Elements, taken, "and nothing is given twice");
    }

    /// <summary>Who locks two things at once gets both or none, whatever node it asks.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task MSetNx_OfKeysOfDifferentOwners_AndSetNxOfOneOfThem_SucceedOnce()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        for (int round = 0; round < 20; round++)
        {
            var holders = new ConcurrentBag<string>();
            string[] keys = [.. Enumerable.Range(0, 3).Select(i => $"lock:{round}:{i}")];
            OnAllNodes(cluster, 12, (client, i) =>
            {
                string one = keys[i % 3];
                string other = keys[(i + 1) % 3];
                bool hasBoth = i % 2 == 0;
                bool holds = hasBoth
                    ? client.Call("MSETNX", one, Text(i), other, Text(i)).Integer == 1
                    : client.Call("SET", one, Text(i), "NX").TextOrNull == "OK";
                foreach (string key in !holds ? [] : hasBoth ? new[] { one, other } : [one])
                {
                    holders.Add(key);
                }
            });
            Assert.HasCount(holders.Distinct().Count(), holders, $"round {round}: {string.Join(' ', holders)}");
        }
    }

    /// <summary>All of them together are more than a connection between nodes holds.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public async Task SetNx_OfLongValuesByManyClients_SucceedsOnce()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        string value = new('v', 5 * 1024 * 1024);
        var answers = new ConcurrentBag<string>();
        OnAllNodes(cluster, 60, (client, _) => answers.Add(client.Call("SET", "long", value, "NX").TextOrNull ?? ""));

        // On a slow machine the winner may be in doubt.
        Assert.IsLessThanOrEqualTo(1, answers.Count(answer => answer == "OK"));
        Assert.IsEmpty(answers.Where(answer => answer is not ("OK" or "") && !answer.StartsWith("INDOUBT", StringComparison.Ordinal)));
        await cluster.WaitAsync("one has set it", node => ProcessCluster.Find(node, "TYPE", "long") == "string");
        Assert.AreEqual(0, cluster.Nodes.Sum(node => ProcessCluster.Figure(node, "cluster_routed_calls_local_total")));
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task Script_WithKeysOfDifferentOwners_MakesNoLead_WhenNothingIsRouted()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            2, settings: new() { ["MAREKVS_ROUTING_DESTRUCTIVE"] = "local" }, isPatient: true);

        OnAllNodes(cluster, 2, (client, _) => Assert.AreEqual(
            "OK", client.Call("EVAL", "for i = 1, 20 do redis.call('LPOP', 'jobs:' .. i) end return 'OK'", "0").Text));

        Assert.IsFalse(cluster.Nodes.Exists(node => node.Log.Contains("run on one global coordinator", StringComparison.Ordinal)));
    }

    private static async Task FillAsync(ProcessCluster cluster)
    {
        using (RespClient client = cluster.Running.First().Connect())
        {
            for (int i = 0; i < Lists * Elements; i++)
            {
                client.Call("RPUSH", ListAt(i), Text(i));
            }
        }

        await cluster.WaitAsync("all lists everywhere", node =>
        {
            using RespClient client = node.Connect();
            return Enumerable.Range(0, Lists).All(i => client.Call("LLEN", ListAt(i)).Integer == Elements);
        });
    }

    /// <summary>The owner of the first slots leads for all.</summary>
    private static NodeProcess LeadOf(ProcessCluster cluster)
    {
        using RespClient client = cluster.Nodes[0].Connect();
        RespReply first = client.Call("CLUSTER", "SLOTS").Items.Single(range => range.Items[0].Integer == 0);
        return cluster.Nodes.Single(node => node.Resp.Port == first.Items[2].Items[1].Integer);
    }

    private static string[] TakeTogether(RespClient client, int turn)
    {
        client.Call("MULTI");
        client.Call("LPOP", ListAt(turn));
        client.Call("RPOP", ListAt(turn + 1));
        client.Call("INCR", "transactions");
        return [.. client.Call("EXEC").Items.Take(2).Select(reply => reply.TextOrNull).OfType<string>()];
    }

    private static void OnAllNodes(ProcessCluster cluster, int clients, Action<RespClient, int> work)
    {
        NodeProcess[] nodes = [.. cluster.Running];
        Task.WaitAll([.. Enumerable.Range(0, clients).Select(i => Task.Factory.StartNew(
            () =>
            {
                using RespClient client = nodes[i % nodes.Length].Connect();
                work(client, i);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))]);
    }

    private static string ListAt(int number) => $"jobs:{number % Lists}";

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
