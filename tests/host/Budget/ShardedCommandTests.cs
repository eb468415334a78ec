using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Host.Tests.Budget;

/// <summary>The cases of <see cref="CommandMemoryTests"/> get the same replies from two real nodes that store half of the keys each. They run
/// once through each node, so every key is remote once.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class ShardedCommandTests
{
    private static readonly string[] Usual = ["lists", "one huge string"];

    /// <summary>The other sections have commands whose effect or reply depends on the node, such as those for slots.</summary>
    private static readonly string[] All =
    [
        .. Usual, "sets", "hashes", "sorted sets", "streams", "arrays", "json", "strings", "named elements", "referenced entries", "many places",
        "copies of a huge string", "expiry",
    ];

    public static IEnumerable<(string Section, int Entry)> Runs =>
        from section in TestSize.Of(Usual, whenLong: All)
        from entry in Enumerable.Range(0, 2)
        select (section, entry);

    [TestMethod]
    [DynamicData(nameof(Runs))]
    public async Task Commands_OnLargeRemoteKeys_ReplyAsOnOneNode(string name, int entry)
    {
        CaseFile.Section section = CaseFile.Sections.Single(one => one.Name == name);
        Dataset data = Dataset.All.Single(one => one.Name.StartsWith("large", StringComparison.Ordinal) && section.Options.Contains(one.Name));
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, isPatient: true, settings: new(ProcessCluster.Partial)
        {
            ["MAREKVS_REPLICAS"] = "1",
            ["MAREKVS_ENABLE_DEBUG_COMMAND"] = "yes",
        });
        await cluster.WaitForOwnersAsync();
        await FillAsync(cluster, cluster.Nodes[1 - entry], data);

        using var client = new TcpClient { NoDelay = true, ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds };
        client.Connect(cluster.Nodes[entry].Resp);
        var replies = new ReplySummary(new BufferedStream(client.GetStream()));
        foreach (CaseFile.Case one in section.Cases)
        {
            cluster.Nodes.ForEach(static node => Assert.AreEqual("OK", ProcessCluster.Ask(node, "DEBUG", "RELOAD")));
            string reply = "";
            await Eventually.HoldsAsync(one.Command, () =>
            {
                client.GetStream().Write(BudgetNode.Encode(data.Arguments(one.Line)));
                return one.Accepts(reply = replies.Read(), data) || !one.Polls;
            });
            Assert.IsTrue(one.Accepts(reply, data), $"{one.Command}: expected {data.Evaluate(one.Reply)}, got {reply}");
        }

        // A read that hangs at its owner is answered all the same, from a copy that is fetched after a timeout.
        await cluster.WaitAsync("no forwarded command is still running", static node => ProcessCluster.Figure(node, "cluster_routed_runs") == 0);
    }

    /// <summary>Writes through the other node, so that the entry node caches nothing.</summary>
    private static async Task FillAsync(ProcessCluster cluster, NodeProcess through, Dataset data)
    {
        using RespClient client = through.Connect();
        foreach (string[][] commands in data.Commands().Chunk(100))
        {
            client.Send([.. commands.SelectMany(BudgetNode.Encode)]);
            Array.ForEach(commands, _ => Assert.IsFalse(client.Read().IsError));
        }

        // Writes arrive in order, and each node owns some of these keys.
        string[] markers = [.. Enumerable.Range(0, 32).Select(static i => $"filled{i}")];
        client.Call("SELECT", "2");
        Array.ForEach(markers, marker => client.Call("SET", marker, "1"));
        using RespClient other = cluster.Nodes.Single(node => node != through).Connect();
        other.Call("SELECT", "2");
        await Eventually.HoldsAsync("the data has arrived", () => other.Call(["EXISTS", .. markers]).Integer == markers.Length);
        cluster.Nodes.ForEach(static node => Assert.AreEqual("OK", ProcessCluster.Ask(node, "CONFIG", "SET", "maxmemory", "2mb")));
    }
}
