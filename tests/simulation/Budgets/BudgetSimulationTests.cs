using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Budgets;

[TestClass]
public sealed class BudgetSimulationTests
{
    [TestMethod]
    public void Budgets_UnderAllFaults_AreNeverOverspent_AndWhollyUsableAfterwards()
    {
        List<string> failures = Seeds.RunNamed("MAREKVS_BUDGET_SEED", "MAREKVS_BUDGET_SEEDS", TestSize.Of(2, 6, whenLong: 100), static seed => Run(seed, BudgetFault.None));
        Assert.IsEmpty(failures, string.Join('\n', failures));
    }

    /// <summary>The search begins at a seed that is known to find the fault, to save time.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(BudgetFault.NoSync, 1)]
    [DataRow(BudgetFault.ReachableMembersOnly, 5)]
    [DataRow(BudgetFault.KeptRunHistory, 1)]
    public void PlantedOverspend_IsFound(BudgetFault fault, int firstSeed) =>
        Assert.IsTrue(Enumerable.Range(firstSeed, 40).Any(seed => Run(seed, fault).Fault?.StartsWith("overspent", StringComparison.Ordinal) == true));

    private static (string? Fault, IReadOnlyList<string> History) Run(int seed, BudgetFault fault)
    {
        using var run = new BudgetRun(seed, fault);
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
