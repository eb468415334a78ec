using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>Clients of connected nodes compete, and only one may win.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ConditionalWriteTests
{
    [TestMethod]
    public void ConditionalWrite_SucceedsOnOneNode()
    {
        using var timed = new TimedCluster(Keeping.All, ("", 3));
        List<RoutedClient> clients = timed.Cluster.Nodes.ConvertAll(node => new RoutedClient(node));
        timed.Time(clients[0], "MSET string 1 other 1", "HSET hash f 1", "ZADD scores 1 a", "VADD set VALUES 1 1 a");
        timed.Cluster.Settle();
        string[] claims =
        [
            "ZADD jobs NX 1 a", "ZADD scores GT CH 2 a", "GEOADD places NX 1 1 a", "EXPIRE string 600 NX",
            "PEXPIREAT other 9000000000000 LT", "HEXPIRE hash 600 NX FIELDS 1 f", "CF.ADDNX filter a", "VREM set a",
        ];
        foreach (string claim in claims)
        {
            clients.ForEach(client => client.Send(claim));
            timed.Cluster.Await(() => clients.TrueForAll(client => client.IsIdle));
            long winners = clients.Sum(client => (client.Reply.Parts is [var part] ? part : client.Reply).Number);
            Assert.AreEqual(1, winners, claim);
        }
    }

    [TestMethod]
    [DataRow(Keeping.All, 3, "jobs", false)]
    [DataRow(Keeping.All, 3, "jobs", true)]
    [DataRow(Keeping.Part, 5, "jobs", false)]
    [DataRow(Keeping.Part, 5, "global:jobs", false)]
    public void TransactionThatCannotBeForwarded_PopsEachJobOnce(Keeping keeps, int nodes, string name, bool isGlobal)
    {
        using var timed = new TimedCluster(keeps, ("", nodes));
        MovingCluster cluster = timed.Cluster;
        string[] jobs = [.. Enumerable.Range(0, 12 * nodes).Select(i => $"job{i}")];
        string key = cluster.Keys(name).First();
        string push = $"RPUSH {key} {string.Join(' ', jobs)}";
        timed.Time(new RoutedClient(cluster.Nodes[0]), isGlobal ? ["MSETNX a 1 b 1", push] : [push]);
        cluster.Settle(withCopies: true);

        string[] transaction = ["MULTI", "SCRIPT LOAD return", $"LPOP {key}", "EXEC"];
        string[][] pops = [transaction, transaction, [$"LPOP {key}"], [$"BLPOP {key} 0"]];
        List<RoutedClient> clients =
        [
            .. from node in cluster.Nodes
               from pop in pops
               select new RoutedClient(node).Send([.. pop, .. pop, .. pop]),
        ];
        cluster.Await(() => clients.TrueForAll(client => client.IsIdle));
        IEnumerable<ReplyText> replies = clients.SelectMany(client => client.Replies);
        CollectionAssert.AreEquivalent(jobs, replies.Select(one => one.Texts.LastOrDefault() ?? one.Text).ToArray());
    }
}
