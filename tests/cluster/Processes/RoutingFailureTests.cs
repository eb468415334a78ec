using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: what becomes of routed commands when nodes die.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
[DoNotParallelize]
public sealed class RoutingFailureTests
{
    private const int Keys = 30;

    [TestMethod]
    [Timeout(180_000)]
    public async Task Kill9_OfOwners_OthersGoOnAtOnce_AndWaitTellsHowManyAreLeft()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        RespClient[] waiting = [.. Enumerable.Range(0, Keys).Select(i =>
        {
            RespClient client = cluster.Nodes[i % 2].Connect();
            client.Send("BLPOP", Key(i), "0");
            return client;
        })];
        await cluster.WaitForBlockedAsync(Keys);
        int timeouts = HandoffTimeouts(cluster);
        cluster.Nodes[2].Kill();

        // Every key has an owner among the two; some had the one that is gone.
        using (RespClient client = cluster.Nodes[0].Connect())
        {
            for (int i = 0; i < Keys; i++)
            {
                SetOnce(client, $"lock:{i}");
            }

            // These nodes declare a peer down only after ten minutes, so they cannot have waited for the failure detector.
            Assert.AreEqual(timeouts, HandoffTimeouts(cluster), "no handoff waited for its timeout");
            for (int i = 0; i < Keys; i++)
            {
                client.Call("RPUSH", Key(i), "job");
            }
        }

        for (int i = 0; i < Keys; i++)
        {
            Assert.AreEqual("job", waiting[i].Read().Items[1].Text);
            waiting[i].Dispose();
        }

        await cluster.WaitAsync("all jobs gone", node => Count(node, [.. Enumerable.Range(0, Keys).Select(Key)]) == 0);
        using (RespClient client = cluster.Nodes[1].Connect())
        {
            client.Call("SET", "k", "v");
            Assert.AreEqual(1, client.Call("WAIT", "1", "0").Integer);
            Assert.AreEqual(1, client.Call("WAIT", "2", "100").Integer);
            cluster.Nodes[0].Kill();
            client.Call("SET", "k", "w");
            Assert.AreEqual(0, client.Call("WAIT", "1", "100").Integer);
            Assert.AreEqual(0, client.Call("WAITAOF", "1", "1", "100").Items[1].Integer);
            SetOnce(client, "alone");
        }
    }

    [TestMethod]
    [Timeout(120_000)]
    public async Task Wait_InATransactionOrScript_CountsNoNodeThatLacksAWrite()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        using RespClient routing = cluster.Nodes[0].Connect();
        using RespClient plain = cluster.Nodes[0].Connect();
        string ofSecond = KeyLedBy(cluster.Nodes[1]);
        Signal.Send(cluster.Nodes[2].Id, Signal.Stop);

        routing.Call("INCR", ofSecond);
        AssertNotAllHaveIt("the write ran elsewhere", routing, "PING");
        plain.Call("SET", "k", "v");
        AssertNotAllHaveIt("the transaction runs elsewhere", plain, "INCR", ofSecond);

        static void AssertNotAllHaveIt(string what, RespClient client, params string[] command)
        {
            client.Call("MULTI");
            client.Call(command);
            client.Call("WAIT", "2", "0");
            client.Call("WAITAOF", "0", "2", "0");
            IReadOnlyList<RespReply> replies = client.Call("EXEC").Items;
            Assert.IsLessThan(2, replies[1].Integer, what);
            Assert.IsLessThan(2, replies[2].Items[1].Integer, what);
            string script = "redis.call(ARGV[1], unpack(KEYS)) return redis.call('WAIT', 2, 0)";
            Assert.IsLessThan(2, client.Call(["EVAL", script, $"{command.Length - 1}", .. command[1..], command[0]]).Integer, what);
        }
    }

    /// <summary>The owner of the second list has much to take in before the move, and nothing before the request.</summary>
    [TestMethod]
    [Timeout(180_000)]
    public async Task Job_MovedAtOneOwner_IsRemovedAtAnotherThatLags()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        (NodeProcess entry, NodeProcess lagging) = (cluster.Nodes[0], cluster.Nodes[2]);
        (string jobs, string work) = (KeyLedBy(cluster.Nodes[1]), KeyLedBy(lagging));
        using RespClient client = entry.Connect();
        using RespClient other = cluster.Nodes[1].Connect();

        // Owners that run their first command ask all nodes.
        Assert.IsNull(client.Call("LPOP", jobs).TextOrNull ?? client.Call("LPOP", work).TextOrNull);
        client.Call("RPUSH", jobs, "job");
        Assert.AreEqual(2, client.Call("WAIT", "2", "0").Integer);
        Signal.Send(lagging.Id, Signal.Stop);
        for (int i = 0; i < 16; i++)
        {
            other.Call("SET", "ballast", new string('x', 1 << 20));
        }

        Assert.AreEqual("job", client.Call("BLMOVE", jobs, work, "LEFT", "RIGHT", "0").Text);
        long sent = ProcessCluster.Figure(entry, "cluster_routed_calls_total");
        client.Send("LREM", work, "1", "job");
        await Eventually.HoldsAsync("it is sent", () => ProcessCluster.Figure(entry, "cluster_routed_calls_total") > sent);
        Signal.Send(lagging.Id, Signal.Continue);
        Assert.AreEqual(1, client.Read().Integer);
    }

    private static int HandoffTimeouts(ProcessCluster cluster) =>
        cluster.Nodes.Sum(node => node.Log.AsSpan().Count("Assuming a network partition"));

    private static string KeyLedBy(NodeProcess node)
    {
        using RespClient client = node.Connect();
        RespReply[] ranges = [.. client.Call("CLUSTER", "SLOTS").Items.Where(range => range.Items[2].Items[1].Integer == node.Resp.Port)];
        return Enumerable.Range(0, int.MaxValue).Select(Key).First(key => client.Call("CLUSTER", "KEYSLOT", key).Integer is var slot &&
            ranges.Any(range => range.Items[0].Integer <= slot && slot <= range.Items[1].Integer));
    }

    /// <summary>A command that was under way when its node died may end in doubt; nothing else may be wrong.</summary>
    private static void SetOnce(RespClient client, string key)
    {
        RespReply reply = client.Call("SET", key, "v", "NX");
        while (reply.IsError)
        {
            Assert.StartsWith("INDOUBT ", reply.Text);
            reply = client.Call("SET", key, "v", "NX", "GET");
        }
    }

    private static string Key(int i) => string.Create(CultureInfo.InvariantCulture, $"jobs:{i}");

    private static long Count(NodeProcess node, string[] keys)
    {
        using RespClient client = node.Connect();
        return client.Call(["EXISTS", .. keys]).Integer;
    }
}
