using Marekvs.Modules.Lists;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Consumers of a queue on disk take away what the others have just loaded.</summary>
[TestClass]
public sealed class CompetingConsumerTests
{
    private const int Consumers = 30;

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
}
