using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Nodes that hold a part serve every key, whatever happens to connections and nodes.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ReadThroughTests
{
    private const string SeedVariable = "MAREKVS_SIM_READS_SEED";
    private const string SeedsVariable = "MAREKVS_SIM_READS_SEEDS";

    [TestMethod]
    public void Cluster_ManySeeds_AnyNodeServesEveryKey()
    {
        long alone = 0;
        List<string> failures = Seeds.RunNamed(SeedVariable, SeedsVariable, TestSize.Of(2, 4, whenLong: 24), seed =>
        {
            using var cluster = new ReaderCluster(seed);
            string? fault = RunSafely(cluster);
            Interlocked.Add(ref alone, cluster.AnsweredAlone);
            return (fault, cluster.History);
        });
        Assert.IsEmpty(failures, string.Join('\n', failures));
        Assert.IsTrue(Environment.GetEnvironmentVariable(SeedVariable) is not null || alone > 0, "some node was cut off from all owners");
    }

    private static string? RunSafely(ReaderCluster cluster)
    {
        try
        {
            return cluster.Run();
        }
        catch (Exception e)
        {
            return e.ToString();
        }
    }
}
