using Marekvs.Modules.Hashes;
using Marekvs.Modules.HyperLogLogs;
using Marekvs.Modules.Json;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Modules.TimeSeries;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.Zsets;
using Marekvs.Simulation.Tests.Scenarios;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Merges;

/// <summary>
/// Any two concurrent writes end as one of their serial orders does on a standalone node, or as a row of the manual's
/// merge table says. Each pair has its own key, which is read after the merge and after the short TTLs have ended.
/// </summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class WritePairTests
{
    private const long LaterSeconds = 1000;

    private static readonly WritePair[] Pairs = WritePair.All;
    private static readonly Lazy<Task<Outcome?[][]>> Serial = new(static async () =>
    [
        await RunStandalone(static pair => [.. pair.Setup, pair.First, pair.Second]),
        await RunStandalone(static pair => [.. pair.Setup, pair.Second, pair.First]),
    ]);

    private static readonly Lazy<Outcome[]> Connected = new(RunConnected);

    [TestMethod]
    public async Task Pairs_WithoutCoordination_EndInASerialOrderOrAsTheManualSays() =>
        await ExpectSerialOrDocumented(Connected.Value, MergeTable.Rows);

    [TestMethod]
    public async Task Pairs_ThroughTheirCoordinators_EndInASerialOrderOrAsTheManualSays()
    {
        using ScenarioCluster cluster = Prepare(Delivery.Stream);
        foreach (SimulatedNode node in cluster.Nodes)
        {
            _ = node.Routing.Router;
        }

        cluster.Wait(2000);
        cluster.Network.Latency = static (_, _) => 30;
        RoutedClient[] send(SimulatedNode node, Func<WritePair, string> command) =>
        [
            .. Pairs.Select((pair, i) => KeyText.Words(command(pair), KeyText.Name(i)))
                .Select(words => new RoutedClient(node).SendWords(words)),
        ];

        RoutedClient[] first = send(cluster.A, static pair => pair.First);
        cluster.Wait(10);
        RoutedClient[] clients = [.. first, .. send(cluster.C, static pair => pair.Second)];
        cluster.WaitUntil(() => Array.TrueForAll(clients, static client => client.IsIdle), "all commands are answered");
        await ExpectSerialOrDocumented(
            Observe(cluster), MergeTable.Rows.Where(static row => !row.NeedsTwoCoordinators));
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Pairs_AcrossAPartition_EndAsOnConnectedNodes(Delivery delivery)
    {
        using ScenarioCluster cluster = Prepare(delivery);
        cluster.Cut(cluster.C);
        Write(cluster);
        cluster.Meet();
        Outcome[] outcomes = Observe(cluster);
        Report(i => outcomes[i] == Connected.Value[i] ? null : $"{outcomes[i]}, but connected {Connected.Value[i]}");
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Pairs_ThatMeetAfterTheirTtls_EndAsOnConnectedNodes(Delivery delivery)
    {
        using ScenarioCluster cluster = Prepare(delivery);
        cluster.Cut(cluster.C);
        Write(cluster);
        cluster.SkipTo(LaterSeconds);
        cluster.Meet();
        string[] found = Read(cluster);
        Report(i => found[i] == Connected.Value[i].Later ? null : $"'{found[i]}', but connected {Connected.Value[i]}");
    }

    [TestMethod]
    public void MergeTable_OfTheManual_HasEveryRowThatTheTestNames()
    {
        string manual = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "consistency.md"));
        foreach (MergeTable.Row row in MergeTable.Rows)
        {
            Assert.Contains($"\n| {row.Name} |", manual, row.Name);
        }
    }

    private static async Task ExpectSerialOrDocumented(Outcome[] outcomes, IEnumerable<MergeTable.Row> rows)
    {
        List<Outcome?[]> allowed = [.. await Serial.Value];
        foreach (MergeTable.Row row in rows)
        {
            allowed.Add(await RunStandalone(row.Equivalent));
        }

        IEnumerable<Outcome> right(int i) => allowed.Select(results => results[i]).OfType<Outcome>().Distinct();
        Report(i => right(i).Contains(outcomes[i]) ? null : $"{outcomes[i]}, not {string.Join(" or ", right(i))}");
    }

    private static void Report(Func<int, string?> faultOf)
    {
        string[] faults =
            [.. Pairs.Select((pair, i) => faultOf(i) is { } fault ? $"{pair}: {fault}" : null).OfType<string>()];
        Assert.IsTrue(faults.Length == 0, $"{faults.Length} of {Pairs.Length} pairs:\n{string.Join('\n', faults)}");
    }

    /// <returns>The outcome for each pair that has commands.</returns>
    private static async Task<Outcome?[]> RunStandalone(Func<WritePair, string[]?> commands)
    {
        await using var keyspace = new KeyspaceRunner(
            new StringsModule(), new KeysModule(), new HashesModule(), new SetsModule(), new ZsetsModule(),
            new ListsModule(), new StreamsModule(), new HyperLogLogModule(), new JsonModule(),
            new TimeSeriesModule(new SeriesIndexer(new ModuleServices()), new ModuleServices()));
        string run(string[] words) => keyspace.Connection.RunArguments(words);
        string?[] read() =>
            [.. Pairs.Select((pair, i) => commands(pair) is null ? null : KeyText.Describe(run, KeyText.Name(i)))];

        RunEach(run, pair => commands(pair) ?? []);
        string?[] merged = read();
        keyspace.Advance(LaterSeconds * 1000);
        return [.. merged.Zip(read(), static (before, after) => before is null ? null : new Outcome(before, after!))];
    }

    /// <summary>As between two connected regions: each command runs while the other is on its way.</summary>
    private static Outcome[] RunConnected()
    {
        using ScenarioCluster cluster = Prepare(Delivery.Stream);
        cluster.Network.Latency = static (_, _) => 30;
        Write(cluster);
        return Observe(cluster);
    }

    private static ScenarioCluster Prepare(Delivery delivery)
    {
        var cluster = new ScenarioCluster(delivery, static options => options with { ScrubRecords = 0 });
        RunEach(cluster.B.Run, static pair => pair.Setup);
        cluster.Agree();
        return cluster;
    }

    private static void Write(ScenarioCluster cluster)
    {
        RunEach(cluster.A.Run, static pair => [pair.First]);
        cluster.Wait(10);
        RunEach(cluster.C.Run, static pair => [pair.Second]);
    }

    /// <summary>Ignores replies: a command may rightly fail on the key that it finds.</summary>
    private static void RunEach(Func<string[], string> run, Func<WritePair, string[]> commands)
    {
        foreach ((int i, WritePair pair) in Pairs.Index())
        {
            Array.ForEach(commands(pair), command => run(KeyText.Words(command, KeyText.Name(i))));
        }
    }

    private static Outcome[] Observe(ScenarioCluster cluster)
    {
        string[] merged = Read(cluster);
        cluster.SkipTo(LaterSeconds);
        Outcome[] outcomes = [.. merged.Zip(Read(cluster), static (before, after) => new Outcome(before, after))];
        cluster.Check();
        return outcomes;
    }

    /// <returns>Each pair's key. If the nodes disagree, all its versions, which match no expected result.</returns>
    private static string[] Read(ScenarioCluster cluster)
    {
        cluster.Agree();
        string read(string key) =>
            string.Join(" / ", cluster.Nodes.Select(node => KeyText.Describe(node, key)).Distinct());
        return [.. Pairs.Select((_, i) => read(KeyText.Name(i)))];
    }

    private sealed record Outcome(string Merged, string Later)
    {
        public override string ToString() => Merged == Later ? $"'{Merged}'" : $"'{Merged}' then '{Later}'";
    }
}
