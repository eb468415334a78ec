using System.Globalization;
using Marekvs.Simulation.Tests.Workloads;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Many clients on all nodes of a healthy cluster who all want the same lock, or a number of
/// their own.</summary>
[TestClass]
public sealed class LockTests
{
    private const int Clients = 100;
    private const int Rounds = 5;
    private const string Ok = "OK";

    [TestMethod]
    [DataRow(Delivery.Stream, 1)]
    [DataRow(Delivery.Stream, 2)]
    [DataRow(Delivery.Stream, 3)]
    [DataRow(Delivery.Unreliable, 4)]
    [DataRow(Delivery.Unreliable, 5)]
    [DataRow(Delivery.Unreliable, 6)]
    public void Lock_WantedByAHundredClientsOnAllNodes_IsGivenToOne(Delivery delivery, int seed)
    {
        using var cluster = new ScenarioCluster(delivery, seed: seed);
        var random = new Random(seed);
        for (int round = 0; round < Rounds; round++)
        {
            string key = Name("lock", round);
            List<(int Client, string? Reply)> replies = Race(cluster, random, client => Take(key, client));
            (int winner, _) = replies.Single(reply => reply.Reply == Ok);
            Assert.HasCount(Clients - 1, replies.Where(reply => reply.Reply is null).ToArray());
            cluster.Agree();
            cluster.Expect($"GET {key}", Name("c", winner));
        }

        cluster.Check();
    }

    /// <summary>The race is one: where each node answers for itself, several get the lock.</summary>
    [TestMethod]
    public void Lock_GivenByEachNodeForItself_IsGivenToSeveral()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        List<(int Client, string? Reply)> replies = Race(
            cluster, new Random(1), client => Take("lock", client), isRouted: false);
        Assert.IsGreaterThan(1, replies.Count(reply => reply.Reply == Ok));
    }

    [TestMethod]
    [DataRow(Delivery.Stream, 1)]
    [DataRow(Delivery.Unreliable, 4)]
    public void Number_GivenByScripts_IsGivenOnce(Delivery delivery, int seed)
    {
        using var cluster = new ScenarioCluster(delivery, seed: seed);
        string?[] replies = [.. Race(cluster, new Random(seed), _ => ["EVAL", Scripts.Count, "1", "number", "1"])
            .Select(reply => reply.Reply)];
        CollectionAssert.AreEquivalent(
            Enumerable.Range(1, Clients).Select(number => Name(":", number)).ToArray(), replies);
        cluster.Agree();
        cluster.Check();
    }

    private static string[] Take(string key, int client) => ["SET", key, Name("c", client), "NX", "PX", "300000"];

    /// <summary>Each client comes at a moment of its own, within a few messages' time.</summary>
    private static List<(int Client, string? Reply)> Race(
        ScenarioCluster cluster, Random random, Func<int, string[]> commandOf, bool isRouted = true)
    {
        var routed = new List<RoutedClient>();
        var replies = new List<(int, string?)>();
        for (int client = 0; client < Clients; client++)
        {
            string[] command = commandOf(client);
            SimulatedNode node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            if (isRouted)
            {
                routed.Add(new RoutedClient(node).SendWords(command));
            }
            else
            {
                replies.Add((client, ReplyText.Read(node.Run(command)).Text));
            }

            if (random.Next(10) == 0)
            {
                cluster.Wait(10);
            }
        }

        cluster.WaitUntil(() => routed.TrueForAll(client => client.IsIdle), "every client has an answer");
        return [.. replies, .. routed.Select((client, number) => (number, client.Reply.Text))];
    }

    private static string Name(string prefix, int number) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{number}");
}
