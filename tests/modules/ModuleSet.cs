using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Scripts;
using Marekvs.Modules.Arrays;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.HyperLogLogs;
using Marekvs.Modules.Json;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Probabilistic;
using Marekvs.Modules.PubSub;
using Marekvs.Modules.Scripting;
using Marekvs.Modules.Search.Suggestions;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Modules.TimeSeries;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.VectorSets;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.Zsets;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>The modules under test, each known here once.</summary>
internal static class ModuleSet
{
    /// <summary>Fresh instances of all modules.</summary>
    /// <param name="time">The clock by which scripts are watched.</param>
    internal static IModule[] Create(TimeProvider? time = null)
    {
        var nested = new NestedCommandRunner();
        return
        [
            new KeysModule(),
            new StringsModule(),
            new HashesModule(),
            new HyperLogLogModule(),
            new SetsModule(),
            new ListsModule(),
            new ZsetsModule(),
            new StreamsModule(),
            new ArraysModule(),
            new JsonModule(),
            new ProbabilisticModule(),
            new TimeSeriesModule(new SeriesIndexer(new ModuleServices()), new ModuleServices()),
            new VectorSetsModule(new VectorIndexer(new ModuleServices(), new ModuleServices()), TimeProvider.System),
            new PubSubModule(new MessageHub()),
            new SuggestionsModule(),
            nested,
            new ScriptingModule(
                nested, new ScriptStatus(), new MemorySharedMaps(), new NoPeers(), time ?? TimeProvider.System,
                NullLogger<ScriptingModule>.Instance),
        ];
    }

    /// <summary>A keyspace with all modules, and bags where a test needs a type of no module.</summary>
    /// <param name="start">Where the clock begins, if that matters.</param>
    internal static KeyspaceRunner Open(DateTimeOffset? start = null) => Open(new RunnerSettings(Start: start));

    internal static KeyspaceRunner Open(RunnerSettings settings) =>
        new(settings, new SortedStore(), [.. Create(), new BagModule(), new FlushModule()]);

    /// <summary>One in which runs of scripts can be counted: no clock makes them begin again.</summary>
    internal static KeyspaceRunner Open(RunnerSettings settings, StepsModule steps) =>
        new(settings, new SortedStore(), [.. Create(new FakeTimeProvider()), steps]);

    /// <summary>The part of the search module that works on keys. Its indexes need a whole node.</summary>
    private sealed class SuggestionsModule : IModule
    {
        public string Name => "search";

        public void Register(IModuleRegistry registry) => SuggestionCommands.Register(registry);
    }
}
