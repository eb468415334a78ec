using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: clients on different nodes talk to each other.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class PublishTests
{
    private const int Messages = 1000;

    [TestMethod]
    [Timeout(180_000)]
    public async Task Publish_OnAnyNode_ReachesListenersOfAll_InOrder()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, secret: "hush", isPatient: true);
        using RespClient channel = cluster.Nodes[1].Connect();
        using RespClient pattern = cluster.Nodes[2].Connect();
        using RespClient shard = cluster.Nodes[2].Connect();
        channel.Call("SUBSCRIBE", "news");
        pattern.Call("PSUBSCRIBE", "n*");
        shard.Call("SSUBSCRIBE", "news");

        // The nodes may not be connected yet. They announce subscriptions in order, so the pattern is known with the shard channel.
        using RespClient publisher = cluster.Nodes[0].Connect();
        await cluster.WaitAsync("the first node knows of the listeners", _ =>
            publisher.Call("PUBLISH", "news", "x").Integer == 1 && publisher.Call("SPUBLISH", "news", "x").Integer == 1);
        for (int i = 0; i < Messages; i++)
        {
            publisher.Call("PUBLISH", "news", $"{i}");
        }

        publisher.Call("SPUBLISH", "news", "end");
        string[] expected = [.. Enumerable.Range(0, Messages).Select(i => $"{i}")];
        CollectionAssert.AreEqual(expected, Read(channel, 2).SkipWhile(text => text == "x").Take(Messages).ToArray());
        CollectionAssert.AreEqual(expected, Read(pattern, 3).SkipWhile(text => text == "x").Take(Messages).ToArray());
        Assert.AreEqual("end", Read(shard, 2).First(text => text != "x"));
        Assert.AreEqual(0, ProcessCluster.Figure(cluster.Nodes[0], "cluster_publish_dropped_total"));
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(300_000)]
    public async Task Flood_BehindAWriteThatCannotBeApplied_IsDroppedBeyondItsShareOfMemory()
    {
        const int Megabyte = 1024 * 1024;
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, settings: new() { ["MAREKVS_MEMORY_LIMIT"] = "256mb" }, isPatient: true);
        (NodeProcess sender, NodeProcess receiver) = (cluster.Nodes[0], cluster.Nodes[1]);
        using RespClient publisher = sender.Connect(), subscriber = receiver.Connect(), script = receiver.Connect(), other = receiver.Connect();
        subscriber.Call("SUBSCRIBE", "news");
        await Eventually.HoldsAsync("the subscription is known", () => publisher.Call("PUBLISH", "news", "x").Integer == 1);
        script.Call("CONFIG", "SET", "busy-reply-threshold", "10");
        script.Send("EVAL_RO", "while true do end", "1", "k");
        await Eventually.HoldsAsync("the script has locked the key", () => other.Call("GET", "k").IsError);
        publisher.Call("SET", "k", "v");

        // Several times what the receiver may hold, even without those that are still on their way.
        string message = new('m', Megabyte);
        await Eventually.HoldsAsync("the flood is sent", () => !publisher.Call("PUBLISH", "news", message).IsError &&
            ProcessCluster.Figure(sender, "cluster_mesh_sent_bytes_total") > 64 * Megabyte);
        Assert.IsFalse(other.Call("SCRIPT", "KILL").IsError);
        Assert.IsTrue(script.Read().IsError);

        await Eventually.HoldsAsync("messages were dropped", () => ProcessCluster.Figure(receiver, "cluster_notification_batches_dropped_total") > 0);
        await Eventually.HoldsAsync("the write is applied", () => other.Call("GET", "k").TextOrNull == "v");
        other.Call("SUBSCRIBE", "later");
        Task<string> later = Task.Run(() => Read(other, 2).First());
        await Eventually.HoldsAsync("messages are delivered again", () => !publisher.Call("PUBLISH", "later", "x").IsError && later.IsCompleted);
        Assert.AreEqual("x", await later);
    }

    /// <summary>Servers that work together ask one node how many of them listen, and wait for as many
    /// answers.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(180_000)]
    public async Task PubSub_AskedOnAnyNode_TellsOfTheListenersOfAll()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        using RespClient first = cluster.Nodes[0].Connect();
        using RespClient second = cluster.Nodes[1].Connect();
        using RespClient third = cluster.Nodes[2].Connect();
        using RespClient pattern = cluster.Nodes[2].Connect();
        first.Call("SUBSCRIBE", "requests");
        second.Call("SUBSCRIBE", "requests");
        second.Call("SSUBSCRIBE", "shard");
        third.Call("SUBSCRIBE", "other");
        pattern.Call("PSUBSCRIBE", "r*");

        // Each node is connected with all others before long, and then knows at once.
        await cluster.WaitAsync("all to know who listens", node =>
            Answer(node, "PUBSUB", "NUMSUB", "requests", "nobody", "other", "requests") ==
                "requests 2 nobody 0 other 1 requests 2" &&
            Answer(node, "PUBSUB", "SHARDNUMSUB", "shard") == "shard 1" &&
            Answer(node, "PUBSUB", "SHARDCHANNELS") == "shard" &&
            Answer(node, "PUBSUB", "NUMPAT") == "1" &&
            Answer(node, "PUBSUB", "CHANNELS", "re*") == "requests" &&
            Answer(node, "PUBSUB", "CHANNELS").Split(' ').Order().SequenceEqual(["other", "requests"]));

        // Patterns of clients elsewhere are not counted; a node that listens to the channel is, once.
        await cluster.WaitAsync("an answer that tells whether anybody listens", node =>
            Answer(node, "PUBLISH", "other", "m") == "1" && Answer(node, "PUBLISH", "nobody", "m") == "0");
        await cluster.WaitAsync("an answer that counts one by pattern, and two nodes", _ =>
            Answer(cluster.Nodes[2], "PUBLISH", "requests", "m") == "3");

        // Who is cut off is not asked, and who asks is not held up.
        cluster.Nodes[0].Kill();
        await cluster.WaitAsync("the rest to count the rest", node =>
            Answer(node, "PUBSUB", "NUMSUB", "requests") == "requests 1");
    }

    /// <summary>A node that was killed has forgotten who listened; those of the others are told to it anew.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(180_000)]
    public async Task Publish_OnANodeThatCameBack_ReachesTheOthers()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, isPatient: true);
        using RespClient listener = cluster.Nodes[0].Connect();
        listener.Call("SUBSCRIBE", "news");
        cluster.Nodes[1].Kill();
        await cluster.Nodes[1].RestartAsync();
        await cluster.WaitForMembersAsync(2);
        using RespClient publisher = cluster.Nodes[1].Connect();
        await cluster.WaitAsync("the node to be told who listens", _ => publisher.Call("PUBLISH", "news", "m").Integer == 1);
        publisher.Call("PUBLISH", "news", "m");

        Assert.AreEqual("m", listener.Read().Items[2].Text);
    }

    private static IEnumerable<string> Read(RespClient listener, int payload)
    {
        while (true)
        {
            yield return listener.Read().Items[payload].Text;
        }
    }

    private static string Answer(NodeProcess node, params string[] command)
    {
        using RespClient client = node.Connect();
        RespReply reply = client.Call(command);
        return reply.Items.Count > 0 ? string.Join(' ', reply.Items.Select(item => item.Text)) : reply.TextOrNull ?? "";
    }
}
