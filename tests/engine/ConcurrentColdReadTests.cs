using Marekvs.Modules.Lists;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Many clients use one collection that is on disk.</summary>
[TestClass]
public sealed class ConcurrentColdReadTests
{
    private const int Consumers = 30;

    /// <summary>Each takes away what the others have just loaded.</summary>
    [TestMethod]
    [DataRow("RPUSH", "LPOP q 300")]
    [DataRow("ZADD", "ZPOPMIN q")]
    [DataRow("ZADD", "ZPOPMAX q 20")]
    public async Task Pops_OfManyConsumers_AllEndWithinAFewRuns(string add, string pop)
    {
        await using var runner = new KeyspaceRunner(new ListsModule(), new ZsetsModule());
        string fill = $"{add} q {string.Join(' ', Enumerable.Range(0, 5000).Select(i => $"{i} m{i}"))}";
        runner.Run(fill.Replace(" q ", " expected ", StringComparison.Ordinal));
        string[] expected = [.. Enumerable.Range(0, Consumers).Select(_ => runner.Run(pop.Replace(" q", " expected", StringComparison.Ordinal)))];
        runner.Run(fill);
        await runner.ReopenAsync();

        SteppedCall[] calls = [.. expected.Select(_ => new SteppedCall(runner, pop))];
        int runs = 0;
        for (List<SteppedCall> parked = [.. calls]; parked.Count > 0; runs++)
        {
            parked.RemoveAll(static call => call.TryRun());
            await Task.WhenAll(parked.Select(static call => call.WhenReady()));
        }

        CollectionAssert.AreEquivalent(expected, calls.Select(static call => call.Reply).ToArray());
        Assert.IsLessThan(7, runs);
    }

    [TestMethod]
    public async Task LongSearch_HoldsNothing_WhileItWaitsToReadDirectly()
    {
        const int WorkingBytes = 1024 * 1024;
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(MemoryMax: 8 * WorkingBytes), new SortedStore(), new ListsModule());
        runner.Run($"RPUSH q {string.Join(' ', Enumerable.Range(0, 10_000))}");
        await runner.ReopenAsync();

        var call = new SteppedCall(runner, "LPOS q 9999");
        long peak = 0;
        while (!call.TryRun() && !call.Ticket.Supplies.ReadsDirectly)
        {
            await call.WhenReady();
            peak = Math.Max(peak, call.LoadedBytes);
        }

        Assert.IsInRange(WorkingBytes / 4, WorkingBytes, peak);
        Assert.AreEqual(0, call.LoadedBytes);
        await call.WhenReady();
        await call.RunAsync();
        Assert.AreEqual(":9999\r\n", call.Reply);
    }
}
