using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>One DEL of four large hashes with three owners. Fetching them outlasts the forwarding timeout and their leases.</summary>
[TestClass]
public sealed class LongForwardedCallTests : IDisposable
{
    private const int Size = Limits.CachedElementsMax + 100;

    private readonly MovingCluster _cluster;
    private readonly RoutedClient _client;
    private readonly string[] _keys;

    public LongForwardedCallTests()
    {
        SimulationOptions options = MovingOptions.Hasty();
        options = options with
        {
            SegmentBytes = 1024 * 1024,
            Reads = new ReadOptions
            {
                ChunkBytes = 1024,
                PiecesUnderWayMax = 1,
                LeaseMilliseconds = 4000,
                RenewBeforeMilliseconds = 1000,
                DropAfterMilliseconds = 4000,
            },
            Ownership = options.Ownership with { Keeps = Keeping.Part },
        };
        _cluster = new MovingCluster(options, replicas: 1) { DownAfter = 1500, Patience = 300_000 };
        _cluster.FormRegions(("", 4));
        _cluster.SetLatency(withinRegion: 60, betweenRegions: 60);
        _cluster.Nodes.ForEach(node => _ = node.Routing.Router);
        _cluster.Run(3000);
        _client = new RoutedClient(_cluster.Nodes[0]);
        string[] keys = [.. _cluster.Nodes.Skip(1).Select(node => _cluster.KeyOf(node))];
        _keys = [.. keys, $"{{{keys[^1]}}}:second"];
    }

    public void Dispose() => _cluster.Dispose();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("HSET")]
    [DataRow("HINCRBY")]
    public void Delete_IsAnswered_HoweverLongItTakes(string filler)
    {
        StartDelete(filler);
        _cluster.Await(() => _client.IsIdle);
        Assert.AreEqual(":4", _client.Reply.Text);
        _cluster.Await(() => _keys.All(key => _cluster.Run(OwnerOf(key), "EXISTS", key).Text == ":0"));
    }

    [TestMethod]
    public void Delete_IsInDoubt_WhenItsNodeHangs()
    {
        StartDelete("HSET");
        _cluster.Hang(_cluster.Nodes.Single(node => node.Routing.Protocol.Runs.Count > 0));
        Assert.IsTrue(_cluster.RunUntil(() => _client.IsIdle, 11_000));
        Assert.StartsWith("-INDOUBT", _client.Reply.Text);
    }

    private SimulatedNode OwnerOf(string key) => _cluster.Nodes.Single(node => MovingCluster.Holds(node, key));

    private void StartDelete(string filler)
    {
        foreach ((int index, string key) in _keys.Index())
        {
            for (int i = 0; i < (index == 2 ? 2 * Size : Size); i++)
            {
                _cluster.Run(OwnerOf(key), filler, key, $"field{i}", "1");
            }
        }

        _cluster.Run(500);
        _client.Send([$"DEL {string.Join(' ', _keys)}"]);
        _cluster.Run(20_000);
        Assert.IsFalse(_client.IsIdle, _client.Replies.FirstOrDefault()?.Text);
    }
}
