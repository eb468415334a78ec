namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>All nodes list the fields of a small hash in the same insertion order.</summary>
[TestClass]
public sealed class FieldOrderTests
{
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void ConcurrentWrites_AreOrderedByFirstInsertion(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "HSET h a 1 b 1 c 1 d 1");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.B, "HSET h e 1 f 1 b 2", "HDEL h a");
        cluster.Wait(100);
        cluster.Run(cluster.C, "HSET h g 1 e 2", "HINCRBY h c 1", "HINCRBY h n 1");
        cluster.Wait(100);
        cluster.Run(cluster.B, "HSET h a 2");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("HKEYS h", "b c d e f g n a");

        cluster.Run(cluster.A, "HSET h n 5 e 5 c 5");
        cluster.Agree();
        cluster.Expect("HKEYS h", "b c d e f g n a");
        cluster.Check();
    }

    [TestMethod]
    public void Insertion_OnANodeWithASlowerClock_FollowsWhatItHasApplied()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        string[] fields = [.. Enumerable.Range(0, 200).Select(i => $"f{i}")];
        cluster.A.Time.Advance(TimeSpan.FromMilliseconds(400));
        cluster.Run(cluster.A, $"HSET h {string.Join(" v ", fields)} v");
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.B, "EXISTS h") == "1", "the hash arrives");
        cluster.Run(cluster.B, "HSET h last v");
        cluster.Agree();
        cluster.Expect("HKEYS h", $"{string.Join(' ', fields)} last");
    }
}
