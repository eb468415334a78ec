using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests;

/// <summary>Chaos runs with a subscriber on every node, which often fails. Whenever a node ends, its derived rows must match its keys.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class ChangeFeedTests
{
    private static readonly int SeedCount = TestSize.Of(1, whenLong: 12);
    private static readonly string[] Kinds = ["writes", "flushes", "trims", "newcomers", "sharded", "renames"];

    private readonly Dictionary<SimulatedNode, KeyMirror> _mirrors = [];
    private readonly List<string> _differences = [];
    private int _compared;

    public static IEnumerable<(string Kind, int Seed)> Runs =>
        from kind in Kinds from seed in Enumerable.Range(1, SeedCount) select (kind, seed);

    [TestMethod]
    [DynamicData(nameof(Runs))]
    public void Subscriber_MissesNothing(string kind, int seed)
    {
        Assert.IsNull(
            kind is "sharded" or "renames" ? MovingRun.Run(seed, renames: kind == "renames", adjust: WithMirrors).Fault : RunFullyReplicated(kind, seed));
        Assert.AreEqual("", string.Join('\n', _differences));
        Assert.IsGreaterThan(0, _compared);
    }

    private string? RunFullyReplicated(string kind, int seed)
    {
        SimulationOptions options = kind switch
        {
            "flushes" => SimulationOptions.From(seed) with { HasFlushes = true },
            "trims" => SimulationOptions.From(seed) with { Families = Workload.Trims, RangeTombstoneElements = 1 },
            "newcomers" => SimulationOptions.WithNewcomers(seed),
            _ => SimulationOptions.From(seed),
        };
        using var simulation = new Simulation(seed, WithMirrors(options));
        return simulation.Run();
    }

    private SimulationOptions WithMirrors(SimulationOptions options) => options with { Extensions = CreateMirror, Closing = Check, GuardsStore = false };

    private object[] CreateMirror(SimulatedNode node)
    {
        var random = new Random(node.Number + node.Life);
        _mirrors[node] = new KeyMirror { AfterBatch = (_, _) => random.Next(3) == 0 ? Task.FromException(new IOException("planted")) : Task.CompletedTask };
        return [_mirrors[node]];
    }

    private void Check(SimulatedNode node)
    {
        _mirrors[node].AfterBatch = null;
        Task<int> check = _mirrors[node].CheckAsync(node.Keyspace, node.Modules, Simulation.Databases);
        for (int ticks = 0; ticks < 1000 && !check.IsCompleted; ticks++)
        {
            node.Keyspace.TickAsync().GetAwaiter().GetResult();
        }

        if (check.IsCompletedSuccessfully)
        {
            _compared += check.Result;
        }
        else
        {
            _differences.Add(check.Exception?.InnerException?.ToString() ?? $"{node} does not catch up");
        }
    }
}
