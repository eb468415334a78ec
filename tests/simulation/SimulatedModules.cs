using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Scripts;
using Marekvs.Cluster.Coordination;
using Marekvs.Modules.Arrays;
using Marekvs.Modules.Budgets.Records;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.HyperLogLogs;
using Marekvs.Modules.Json;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Probabilistic;
using Marekvs.Modules.Scripting;
using Marekvs.Modules.Search.Suggestions;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Modules.TimeSeries;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.TimeSeries.Writing;
using Marekvs.Modules.VectorSets;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.Zsets;
using Marekvs.Simulation.Tests.Workloads;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Simulation.Tests;

/// <summary>The commands of all simulated nodes, and the functions that they know from the beginning.</summary>
internal static class SimulatedModules
{
    private const string Library = "simulation";

    public static ModuleTable Table { get; } = Create();

    private static ModuleTable Create()
    {
        var nested = new NestedCommandRunner
        {
            Admits = static (session, script, command, args) => (session as IRoutedSession)?.Guard.Admits(script, command, args) != false,
        };
        var maps = new MemorySharedMaps();

        // Its clock stands still: how long a script takes here says nothing.
        var scripting = new ScriptingModule(
            nested, new ScriptStatus(), maps, new NoPeers(), new JumpingTimeProvider(DateTimeOffset.UnixEpoch),
            NullLogger<ScriptingModule>.Instance);
        var table = new ModuleTable(
            new StringsModule(), new KeysModule(), new SetsModule(), new SuggestionsModule(), new HashesModule(), new ZsetsModule(), new ListsModule(),
            new StreamsModule(), new ArraysModule(), new JsonModule(), new ProbabilisticModule(), new HyperLogLogModule(), new FlushModule(), nested, scripting,
            new TimeSeriesModule(new SeriesIndexer(new ModuleServices()), new ModuleServices()),
            new VectorSetsModule(new VectorIndexer(new ModuleServices(), new ModuleServices()), new JumpingTimeProvider(DateTimeOffset.UnixEpoch)));
        table.AddCommands(Sealer.Command);

        // Budgets have state for each node, so their commands go through a BudgetHost.
        table.AddKeyType(BudgetRecords.Type);
        ((MemorySharedMap)maps.Open("functions")).ReplaceElsewhere(new Dictionary<byte[], byte[]>(BytesComparer.Instance)
        {
            [Encoding.ASCII.GetBytes(Library)] = Encoding.ASCII.GetBytes(
                $"#!lua name={Library}\nredis.register_function('{Scripts.MoveFunction}', function(KEYS, ARGV)\n{Scripts.Move}\nend)"),
        });
        return table;
    }

    /// <summary>The part of the search module that has keys.</summary>
    private sealed class SuggestionsModule : IModule
    {
        public string Name => "search";

        public void Register(IModuleRegistry registry) => SuggestionCommands.Register(registry);
    }
}
