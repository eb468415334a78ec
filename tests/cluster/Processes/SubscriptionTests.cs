using System.Text;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real nodes of a sharded region: what happens at one right after another has confirmed a subscription reaches the subscriber.
/// </summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SubscriptionTests
{
    private const int Rounds = 30;

    private static ProcessCluster? s_cluster;

    private static NodeProcess Near => s_cluster!.Nodes[0];

    private static NodeProcess Far => s_cluster!.Nodes[1];

    [ClassInitialize]
    public static async Task StartAsync(TestContext context)
    {
        Dictionary<string, string> settings = new(ProcessCluster.Partial) { ["MAREKVS_REPLICAS"] = "1", ["MAREKVS_NOTIFY_REMOTE_EVENTS"] = "true" };
        s_cluster = await ProcessCluster.StartAsync(2, settings: settings, isPatient: true);
        await s_cluster.WaitForOwnersAsync();
    }

    [ClassCleanup]
    public static void Stop() => s_cluster?.Dispose();

    [TestMethod]
    [DataRow("SUBSCRIBE", "PUBLISH", false)]
    [DataRow("PSUBSCRIBE", "PUBLISH", false)]
    [DataRow("SSUBSCRIBE", "SPUBLISH", false)]
    [DataRow("SUBSCRIBE", "PUBLISH", true)]
    [Timeout(60_000)]
    public void ConfirmedSubscription_GetsTheNextMessage(string subscribe, string publish, bool inTransaction)
    {
        using RespClient publisher = Far.Connect();
        for (int i = 0; i < Rounds; i++)
        {
            using RespClient subscriber = Near.Connect();
            string channel = $"{subscribe}:{inTransaction}:{i}:";
            string[][] commands = inTransaction ? [["MULTI"], [subscribe, channel], ["EXEC"]] : [[subscribe, channel]];
            Array.ForEach(commands, command => subscriber.Call(command));
            publisher.Call(publish, channel, "m");
            Assert.AreEqual("m", subscriber.Read().Items[^1].Text);
        }
    }

    [TestMethod]
    [Timeout(60_000)]
    public void Pipeline_IsConfirmedDespiteAHungNode_AndKeepsItsOrder()
    {
        const int Channels = 2000;
        using RespClient subscriber = Near.Connect(), publisher = Far.Connect();
        Signal.Send(Far.ProcessId, Signal.Stop);
        try
        {
            subscriber.Send(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, Channels).Select(i => $"SUBSCRIBE p{i}\r\n")) + "GET k\r\n"));
            for (int i = 0; i < Channels; i++)
            {
                Assert.AreEqual($"p{i}", subscriber.Read().Items[1].Text);
            }

            Assert.IsTrue(subscriber.Read().IsError, "GET is not allowed while subscribed");
        }
        finally
        {
            Signal.Send(Far.ProcessId, Signal.Continue);
        }

        // The node is awaited again once it has answered. This reply follows that answer on their connection.
        using RespClient other = Near.Connect();
        other.Call("PUBSUB", "NUMPAT");
        subscriber.Call("SUBSCRIBE", "after");
        publisher.Call("PUBLISH", "after", "m");
        Assert.AreEqual("m", subscriber.Read().Items[2].Text);
    }

    [TestMethod]
    [Timeout(60_000)]
    public void Resp3Command_BehindASubscription_RunsAfterItIsKnown()
    {
        using RedisConnection subscriber = Near.ConnectRaw();
        using RespClient responder = Far.Connect();
        subscriber.Run("HELLO 3");
        for (int i = 0; i < Rounds; i++)
        {
            subscriber.SendEncoded(Encoding.ASCII.GetBytes($"SUBSCRIBE reply:{i}\r\nRPUSH requests reply:{i}\r\n"));
            responder.Call("PUBLISH", responder.Call("BLPOP", "requests", "0").Items[1].Text, "m");
            Assert.Contains("subscribe", subscriber.ReadReply());
            Assert.ContainsSingle(reply => reply.Contains("message", StringComparison.Ordinal), new[] { subscriber.ReadReply(), subscriber.ReadReply() });
        }
    }

    [TestMethod]
    [Timeout(60_000)]
    public void EnabledNotifications_CoverTheNextWriteToEveryKey()
    {
        using RespClient subscriber = Near.Connect(), admin = Near.Connect(), writer = Far.Connect();
        subscriber.Call("SUBSCRIBE", "__keyevent@0__:new");
        for (int i = 0; i < Rounds; i++)
        {
            admin.Call("CONFIG", "SET", "notify-keyspace-events", "En");
            writer.Call("SET", $"notified:{i}", "v");
            Assert.AreEqual($"notified:{i}", subscriber.Read().Items[2].Text);
            admin.Call("CONFIG", "SET", "notify-keyspace-events", "");
        }
    }

    [TestMethod]
    [Timeout(60_000)]
    public void Tracking_CoversTheNextWriteToEveryKey()
    {
        using RespClient subscriber = Near.Connect(), tracker = Near.Connect(), writer = Far.Connect();
        string id = $"{subscriber.Call("CLIENT", "ID").Integer}";
        subscriber.Call("SUBSCRIBE", "__redis__:invalidate");
        for (int i = 0; i < Rounds; i++)
        {
            tracker.Call("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", $"tracked:{i}:", "REDIRECT", id);
            writer.Call("SET", $"tracked:{i}:", "v");
            Assert.AreEqual($"tracked:{i}:", subscriber.Read().Items[2].Items[0].Text);
            tracker.Call("CLIENT", "TRACKING", "OFF");

            // A round makes the other node stop sending events now.
            subscriber.Call("SUBSCRIBE", $"round:{i}");
        }
    }
}
