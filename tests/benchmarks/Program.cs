using Marekvs.Benchmarks;
using Marekvs.Benchmarks.Cluster;
using Marekvs.Benchmarks.Cold;
using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Export;
using Marekvs.Benchmarks.Import;
using Marekvs.Benchmarks.Large;
using Marekvs.Benchmarks.Micro;
using Marekvs.Benchmarks.Size;

const string Usage = """
    Usage: dotnet run -c Release --project tests/benchmarks -- <what> [options]

      compare   the node against redis-server, driven by redis-benchmark
                  --rounds 3             interleaved rounds; the table shows medians
                  --tests set,get,...    tests of redis-benchmark
                  --pipeline 1,16        commands in flight per connection
                  --seconds 3            about how long one run lasts
                  --subject node|redis   redis measures the noise: the same server twice
                  --storage rocksdb      the node's store
      tls       the processor time that TLS adds to a request, in the node and in redis-server
                  --rounds 3             interleaved rounds; the table shows medians
                  --redis redis-server   which one
      size      small things by the million: memory, rate, pauses and restart, beside redis-server and others
                  --count 1000000        how many of each shape
                  --shapes hashes,...    small keys: hashes, sets, zsets, lists, strings, counters; parts of one large
                                         key: members, fields, elements, entries
                  --rounds 1             interleaved rounds; the table shows medians
                  --valkey PROGRAM       valkey-server, if it is to take part
                  --garnet PROGRAM       garnet-server, the same
      cold      a data set ten times the memory limit: the node against RocksDB behind the same sockets
                  --memory 64            the limit, in megabytes
                  --value 1000           bytes of a value
                  --seconds 5            how long each step lasts
      import    an RDB file: loaded by redis-server, imported, and taken from a master, which is then followed under load
                  --keys 2000000         small strings in the file
                  --memory 1024          the node's limit, in megabytes
                  --rate 50000           writes a second at the master
                  --seconds 10           for how long
      export    a snapshot for redis-cli --rdb, and what a Redis replica adds to each write
                  --keys 1000000         strings in the snapshot
                  --memory 128           the node's limit, in megabytes
      large     one collection far larger than memory: large [hash] [set] [zset] [list], all four without one
                  --elements 10000000    how many elements it gets
                  --memory 128           the limit, in megabytes
      cluster   three nodes in network namespaces (as root): what a cluster costs, and how fast it heals
                  --only idle,cost,...   idle, cost, throughput, propagation, counters, streams, heal, restart, wipe,
                                         bootstrap, scale, growth
                  --rounds 5             cuts that are healed
                  --cut 7                seconds that a cut lasts
                  --keys 200000          keys of 100 bytes that a joining node gets
                  --link 100mbit         the speed of each node's link; without it there is no limit
                  --keep all             all: nodes keep everything; own: what they own, which scale is about
                  --seconds 3            about how long one load lasts
      copies    four nodes with two copies of each key: keys held elsewhere against a node's own, and against nodes
                that keep everything
                  --keys 80000           keys of 100 bytes for a pipeline; other steps take a part
                  --pipeline 50          commands in flight
                  --from memory          store: no node has a key in memory when it is first read
      micro     single steps of a command, with BenchmarkDotNet
                  --filter keyspace      only classes whose name holds this

    """;

try
{
    if (args is ["raw-store", string directory, string cacheBytes])
    {
        await RawStoreServer.RunAsync(directory, cacheBytes);
        return 0;
    }

    string[] words = [.. args.Skip(1).TakeWhile(word => !word.StartsWith("--", StringComparison.Ordinal))];
    if (words.Length > 0 && args[0] != "large")
    {
        throw new OptionException($"what is {string.Join(' ', words)}?");
    }

    Options options = Options.Parse(args.Skip(1 + words.Length));
    switch (args.FirstOrDefault())
    {
        case "compare":
            await Comparison.RunAsync(CompareOptions.From(options));
            return 0;
        case "tls":
            await TlsCost.RunAsync(options);
            return 0;
        case "size":
            await SizeRun.RunAsync(SizeOptions.From(options));
            return 0;
        case "cold":
            await ColdRun.RunAsync(ColdOptions.From(options));
            return 0;
        case "import":
            await new ImportRun(ImportOptions.From(options)).RunAsync();
            return 0;
        case "export":
            await ExportRun.RunAsync(options);
            return 0;
        case "large":
            await LargeRun.RunAsync(LargeOptions.From(words, options));
            return 0;
        case "cluster":
            await ClusterRun.RunAsync(ClusterOptions.From(options));
            return 0;
        case "copies":
            await CopiesRun.RunAsync(options);
            return 0;
        case "micro":
            MicroBenchmarks.Run(options);
            return 0;
        default:
            Console.WriteLine(Usage);
            return args.Length == 0 || args[0] is "--help" or "-h" ? 0 : 2;
    }
}
catch (OptionException mistake)
{
    Console.Error.WriteLine(mistake.Message);
    return 2;
}
