using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>MAREKVS_HANDOFF_SEEDS selects more seeds, and MAREKVS_HANDOFF_SEED traces one.</summary>
[TestClass]
public sealed class HandoffTests
{
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void LocksJobsAndNumbers_AreHandedOutOnce_WhileCoordinatorsChange()
    {
        List<string> faults = Seeds.RunNamed("MAREKVS_HANDOFF_SEED", "MAREKVS_HANDOFF_SEEDS", count: 6, seed => Run(seed));
        Assert.IsEmpty(faults, string.Join('\n', faults));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("@owner", 1, DisplayName = "no handoff between partition coordinators")]
    [DataRow("@cross", 2, DisplayName = "no handoff between regions")]
    [DataRow("@lead", 3, DisplayName = "no global coordinator")]
    public void PlantedFault_IsCaught(string ignored, int firstSeed) => Assert.Contains(
        fault => fault?.EndsWith("twice", StringComparison.Ordinal) == true,
        Enumerable.Range(0, 10).Select(i => Run(firstSeed + (3 * i), ignored).Fault));

    [TestMethod]
    [TestCategory(Tier.Extended)]
    public void ChangeOfPrefixes_WithoutAHandoff_IsCaught() => PlantedFault_IsCaught("prefixes", firstSeed: 2);

    [TestMethod]
    public void Seed_RunsTheSameEachTime() => CollectionAssert.AreEqual(Run(3).History.ToArray(), Run(3).History.ToArray());

    private static (string? Fault, IReadOnlyList<string> History) Run(int seed, string? ignored = null)
    {
        using var run = new HandoffRun(seed, ignored);
        try
        {
            return (run.Run(), run.History);
        }
        catch (Exception e)
        {
            return (e.ToString(), run.History);
        }
    }
}
