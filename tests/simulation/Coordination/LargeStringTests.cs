using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>Commands on a large string, at a node that does not store it.</summary>
[TestClass]
public sealed class LargeStringTests : IDisposable
{
    private const int Length = 10 * Limits.LargeKeyBytes;

    private readonly TimedCluster _timed = new(Keeping.Part, ("", 4));
    private readonly RoutedClient _client;
    private readonly string _key;

    public LargeStringTests()
    {
        _client = new RoutedClient(Cluster.Nodes[0]);
        _key = Cluster.Keys("big").First(key => !MovingCluster.Holds(_client.Node, key));
    }

    private MovingCluster Cluster => _timed.Cluster;

    public void Dispose() => _timed.Dispose();

    [TestMethod]
    [DataRow("GETRANGE K -3 -1; STRLEN K; EXPIRE K 100; APPEND K er; GETRANGE K -5 -1", "end :41943040 :1 :41943042 ender", false)]
    [DataRow("GETRANGE K -3 -1; SETBIT K 0 1; BITPOS K 1", "end :0 :0", true)]
    [DataRow("DEL K; EXISTS K", ":1 :0", false)]
    [DataRow("SET K short; GET K", "OK short", false)]
    [DataRow("SET K short; GET K", "OK short", true)]
    public void Call_RunsAtAnOwner_AndNobodyLoadsTheValue(string call, string expected, bool wasCached)
    {
        SimulatedNode owner = _timed.CoordinatorOf(_key, _client.Node);
        Cluster.Run(owner, "SET", _key, "small");
        for (int i = 0; wasCached && i < 5; i++)
        {
            Assert.AreEqual(":5", Run("STRLEN K"));
        }

        Cluster.Network.Traffic.Clear();
        Cluster.Run(owner, "SETRANGE", _key, $"{Length - 3}", "end");
        Cluster.Run(500);
        Assert.IsLessThan(Limits.ValuePartBytes, Cluster.Network.Traffic.Bytes(static flow => flow.To == 1));

        long allocated = GC.GetAllocatedBytesForCurrentThread();
        Assert.AreEqual(expected, Run(call));
        Assert.IsLessThan(Length / 2, GC.GetAllocatedBytesForCurrentThread() - allocated);
        Assert.IsLessThan(Limits.ValuePartBytes, Cluster.Network.Traffic.Bytes(static flow => flow.To == 1));
    }

    /// <summary>A script cannot be forwarded for a key that it does not declare. The patch is made during the transfer, in a part that has been sent.</summary>
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Script_FetchesTheValueInParts(bool isPatchedMeanwhile)
    {
        SimulatedNode owner = _timed.CoordinatorOf(_key, _client.Node);
        Cluster.Run(owner, "SET", _key, "small");
        Cluster.Run(owner, "SETRANGE", _key, $"{Limits.LargeKeyBytes}", "end");
        WaitForFold();
        (int longest, int pieces) = (0, 0);
        Cluster.Network.Holds = (_, _, message) =>
        {
            longest = Math.Max(longest, message.Length);
            pieces += message[0] == (byte)MessageKind.Fetched ? 1 : 0;
            return false;
        };

        _client.SendWords([["EVAL", "return redis.call('GETRANGE', ARGV[1], 0, 4) .. redis.call('GETRANGE', ARGV[1], -3, -1)", "0", _key]]);
        Assert.IsTrue(Cluster.RunUntil(() => pieces > 10, 5000));
        Cluster.Run(owner, isPatchedMeanwhile ? ["SETRANGE", _key, "0", "S"] : ["EXISTS", _key]);
        Assert.IsTrue(Cluster.RunUntil(() => _client.Replies.Count > 0, 10_000));

        Assert.AreEqual(isPatchedMeanwhile ? "Smallend" : "smallend", _client.Reply.Text);
        Assert.IsLessThan(2 * Limits.ValuePartBytes, longest);
        byte[] name = Encoding.Latin1.GetBytes(_key);
        foreach (KeyspaceData data in new[] { owner.Keyspace.Data, _client.Node.Keyspace.Data })
        {
            Assert.IsTrue(data.ShardOf(name).Find(data.HashOf(name), name)!.Value.HasPages);
        }
    }

    [TestMethod]
    public void Script_OnAValueThatKeepsChanging_IsRefused_UntilItRests()
    {
        SimulatedNode owner = _timed.CoordinatorOf(_key, _client.Node);
        Cluster.Nodes.ForEach(static node => node.Keyspace.MemoryMax = 2 * Limits.LargeKeyBytes);
        Cluster.Run(owner, "SET", _key, "small");
        Cluster.Run(owner, "SETRANGE", _key, $"{Limits.LargeKeyBytes}", "end");
        WaitForFold();
        int longest = 0;
        Cluster.Network.Holds = (_, _, message) => (longest = Math.Max(longest, message.Length)) < 0;
        string[] script = ["EVAL", "return redis.call('GETRANGE', ARGV[1], -3, -1)", "0", _key];

        _client.SendWords([script]);
        Cluster.Await(() => Cluster.Run(owner, "SETRANGE", _key, "0", $"{Cluster.Now}").IsError || _client.IsIdle);
        Assert.StartsWith("-TRYAGAIN", _client.Reply.Text);

        _client.SendWords([script]);
        Cluster.Await(() => _client.IsIdle);
        Assert.AreEqual("end", _client.Reply.Text);
        Assert.IsLessThan(2 * Limits.ValuePartBytes, longest);
    }

    /// <summary>The command runs at an owner of the source.</summary>
    [TestMethod]
    [DataRow("COPY K D", ":1")]
    [DataRow("RENAME K D", "OK")]
    [DataRow("BITOP OR D K", ":41943040")]
    public void Copy_ToAKeyOfOtherOwners_LoadsTheValueNowhere(string command, string expected)
    {
        SimulatedNode owner = _timed.CoordinatorOf(_key, _client.Node);
        string destination = Cluster.Keys("copy").First(key => !MovingCluster.Holds(owner, key));
        Cluster.Run(owner, "SET", _key, "small");
        Cluster.Run(owner, "SETRANGE", _key, $"{Length - 3}", "end");
        Cluster.Run(500);
        _client.Send($"STRLEN {_key}");
        Cluster.Await(() => _client.IsIdle);
        Cluster.Network.Traffic.Clear();

        Assert.AreEqual(expected, Run(command.Replace(" D", $" {destination}", StringComparison.Ordinal)));

        Assert.IsLessThan(Length / 10, Cluster.Network.Traffic.Bytes(static _ => true));
        Assert.AreEqual("small end", Run($"GETRANGE {destination} 0 4; GETRANGE {destination} -3 -1"));
    }

    /// <summary>Until then the string is a short base and an edit.</summary>
    private void WaitForFold()
    {
        byte[] name = Encoding.Latin1.GetBytes(_key);
        bool isFolded(KeyspaceData data) =>
            data.ShardOf(name).Table.Find(data.HashOf(name), name)?.Value.Cell is { Folded: not null, PendingEdits: 0 };
        IEnumerable<SimulatedNode> owners = Cluster.Nodes.Where(node => MovingCluster.Holds(node, _key));
        Assert.IsTrue(Cluster.RunUntil(() => owners.All(node => isFolded(node.Keyspace.Data)), 20_000));
    }

    private string Run(string call)
    {
        _timed.Time(_client, call.Split("; ").Select(line => line.Replace(" K", $" {_key}", StringComparison.Ordinal)));
        return string.Join(' ', _client.Replies.Select(static reply => reply.Text));
    }
}
