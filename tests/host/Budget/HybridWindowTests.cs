using Marekvs.Testing;

namespace Marekvs.Host.Tests.Budget;

/// <summary>The windows of FT.HYBRID are fused after the last read of the store, where <see cref="CommandMemoryTests"/> takes no samples.</summary>
[TestClass]
[DoNotParallelize]
public sealed class HybridWindowTests
{
    private const int Documents = 3000;

    /// <summary>A third of the rows of both windows.</summary>
    private const int Bound = 8 * 1024 * 1024;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Windows_LargerThanTheBudget_AreNotHeld()
    {
        var memory = new LiveMemory();
        using var directory = new TemporaryDirectory();
        await using BudgetNode node = await BudgetNode.StartAsync(directory.Path, budget: 2 * 1024 * 1024, memory);
        string run(string line) => node.Run(BudgetNode.Encode(line.Split(' ')));
        run("FT.CONFIG SET TIMEOUT 0");
        run("FT.CREATE docs SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
        for (int i = 0; i < Documents; i++)
        {
            run($"HSET doc:{i} v aaaa text {i:D2000}");
        }

        run("FT.SEARCH docs * LIMIT 0 0");
        await node.UnloadAsync();
        memory.Start(Bound);

        Task<string> query = Task.Run(() => run($"FT.HYBRID docs SEARCH * VSIM @v aaaa KNN 2 K {Documents} COMBINE RRF 2 WINDOW {Documents} LOAD 1 @text LIMIT 0 1"));
        while (!query.IsCompleted)
        {
            memory.Sample();
            Thread.Yield();
        }

        Assert.StartsWith($"[8] total_results {Documents} ", await query);
        Assert.IsLessThan(Bound, memory.ReadPeak());
    }
}
