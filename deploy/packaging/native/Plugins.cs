using Marekvs.Cluster.Gossip;
using Marekvs.Cluster.Standalone;
using Marekvs.Host.Plugins;
using Marekvs.Modules.Arrays;
using Marekvs.Modules.Budgets;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.HyperLogLogs;
using Marekvs.Modules.Json;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Probabilistic;
using Marekvs.Modules.PubSub;
using Marekvs.Modules.Scripting;
using Marekvs.Modules.Search;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Modules.TimeSeries;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.TimeSeries.Queries;
using Marekvs.Modules.VectorSets;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.Zsets;
using Marekvs.Storage.Memory;
using Marekvs.Storage.RocksDb;

[assembly: CompiledIn("modules", "arrays", typeof(ArraysModule))]
[assembly: CompiledIn("modules", "budgets", typeof(BudgetsModule))]
[assembly: CompiledIn("modules", "hashes", typeof(HashesModule))]
[assembly: CompiledIn("modules", "hyperloglog", typeof(HyperLogLogModule))]
[assembly: CompiledIn("modules", "json", typeof(JsonModule))]
[assembly: CompiledIn("modules", "keys", typeof(KeysModule))]
[assembly: CompiledIn("modules", "lists", typeof(ListsModule))]
[assembly: CompiledIn("modules", "pubsub", typeof(PubSubModule))]
[assembly: CompiledIn("modules", "scripting", typeof(ScriptingModule))]
[assembly: CompiledIn("modules", "search", typeof(SearchModule))]
[assembly: CompiledIn("modules", "search", typeof(IndexImport))]
[assembly: CompiledIn("modules", "search", typeof(DictionaryImport))]
[assembly: CompiledIn("modules", "sets", typeof(SetsModule))]
[assembly: CompiledIn("modules", "streams", typeof(StreamsModule))]
[assembly: CompiledIn("modules", "strings", typeof(StringsModule))]
[assembly: CompiledIn("modules", "probabilistic", typeof(ProbabilisticModule))]
[assembly: CompiledIn("modules", "timeseries", typeof(TimeSeriesModule))]
[assembly: CompiledIn("modules", "timeseries", typeof(SeriesIndexer))]
[assembly: CompiledIn("modules", "timeseries", typeof(LabelQueryHandler))]
[assembly: CompiledIn("modules", "timeseries", typeof(SealingJob))]
[assembly: CompiledIn("modules", "vectorsets", typeof(VectorSetsModule))]
[assembly: CompiledIn("modules", "vectorsets", typeof(VectorIndexer))]
[assembly: CompiledIn("modules", "zsets", typeof(ZsetsModule))]
[assembly: CompiledIn("storage", "memory", typeof(MemoryProvider))]
[assembly: CompiledIn("storage", "rocksdb", typeof(RocksDbProvider))]
[assembly: CompiledIn("cluster", "gossip", typeof(GossipProvider))]
[assembly: CompiledIn("cluster", "standalone", typeof(StandaloneProvider))]
