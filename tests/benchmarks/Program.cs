using Marekvs.Benchmarks;
using Marekvs.Benchmarks.Backup;
using Marekvs.Benchmarks.Cluster;
using Marekvs.Benchmarks.Cold;
using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Documents;
using Marekvs.Benchmarks.Export;
using Marekvs.Benchmarks.Import;
using Marekvs.Benchmarks.Large;
using Marekvs.Benchmarks.Micro;
using Marekvs.Benchmarks.Pauses;
using Marekvs.Benchmarks.Regions;
using Marekvs.Benchmarks.Search;
using Marekvs.Benchmarks.Series;
using Marekvs.Benchmarks.Size;
using Marekvs.Benchmarks.Sustained;
using Marekvs.Benchmarks.Vectors;

const string Usage = """
    Usage: ./dev.sh bench <benchmark> [options]

      sustained throughput, CPU time, p99 latency and memory per key on a million keys, compared with Valkey and Garnet
                  --only keys,pauses,... keys; pauses: bursts that are 150 ms apart; and against Valkey alone, collections:
                                         60,000 of each type, with about 90 elements; replicated: three servers; memory
                  --rounds 3             interleaved rounds; the tables show medians. Memory is measured once.
                  --scale 100            percentage of the standard request and key counts
                  --valkey PROGRAM       path of valkey-server, if it is not on PATH
                  --garnet PROGRAM       path of garnet-server, if it is not on PATH
      compare   short runs of many commands, compared with redis-server; leaves out most checkpoint work
                  --rounds 3             interleaved rounds; the table shows medians
                  --tests set,get,...    workloads to run
                  --pipeline 1,16        pipeline depths
                  --seconds 3            approximate duration of each run
                  --subject node|redis   redis compares Redis with itself, to measure noise
                  --storage rocksdb      the node's storage backend
      tls       CPU time that TLS adds to a request, compared with redis-server
                  --rounds 3             interleaved rounds; the table shows medians
                  --redis PROGRAM        path of redis-server, if it is not on PATH
      size      memory per key or element, insert rate, latency and restart time, compared with redis-server
                  --count 1000000        keys or elements per shape
                  --shapes hashes,...    small keys: hashes, sets, zsets, lists, strings, counters; elements of one
                                         large key: members, fields, elements, entries; collections of 100 IDs, a tenth
                                         as many: hashes100, sets100, zsets100, lists100
                  --rounds 1             interleaved rounds; the table shows medians
                  --valkey PROGRAM       also measure this valkey-server
                  --garnet PROGRAM       also measure this garnet-server
      cold      throughput, CPU time, p99 latency and peak memory on data larger than memory, compared with Kvrocks
                  --scale 100            percentage of 4 million writes; 1000 is ten times the size
                  --data strings         or collections: 5,000 of each type, with 200 to 300 elements
                  --memory 128           the node's memory.max and Kvrocks's block cache, in MB
                  --kvrocks PROGRAM      path of kvrocks, if it is not on PATH
      json      JSON.GET and JSON.SET on documents of 1 KB and 100 KB, compared with Kvrocks
                  --rounds 3             interleaved rounds; the table shows medians
                  --requests 100000      requests per workload; a hundredth of them for the large documents
                  --kvrocks PROGRAM      path of kvrocks, if it is not on PATH
      bloom     BF.ADD and BF.EXISTS, compared with Kvrocks
                  --rounds 3             interleaved rounds; the table shows medians
                  --requests 100000      requests per workload
                  --kvrocks PROGRAM      path of kvrocks, if it is not on PATH
      budget    peak memory while a node serves mixed types; fails if it exceeds memory.limit
                  --limit 256            memory.limit in MB
                  --data 10240           data in MB
                  --random 10            percentage of each value that does not compress
      pauses    another client's longest wait during flushes and large trims, beside an idle baseline
                  --only flush,trim,disk,peer
                                         the steps to run; disk halves collections at a limit of 256 MB, and
                                         peer observes a flush on a second node
                  --count 1000000        keys or elements that a command deletes
                  --seconds 2            duration of the idle baseline before each command
      search    FT.SEARCH on the data of Debian's wordnet-base and dataset-fashion-mnist
                  --only peer,growth,knn peer: beside Kvrocks, on a tenth of the documents; growth: from a tenth to all; knn: recall
                  --documents 1000000    hashes with a definition each
                  --pictures 60000       vectors of 784 numbers
                  --limit 512            memory.limit in MB
                  --ms 2000              approximate duration of each measurement
                  --kvrocks PROGRAM      path of kvrocks, if it is not on PATH
                  --wordnet, --mnist     directories of the data, if they are not Debian's
      import    RDB import, full sync from a Redis master, and replication lag under load
                  --keys 2000000         small strings in the RDB file
                  --memory 1024          memory limit in MB
                  --rate 50000           writes per second on the master
                  --seconds 10           duration of those writes
      export    a snapshot with redis-cli --rdb, and the cost per write of feeding a Redis replica
                  --keys 1000000         strings in the snapshot
                  --memory 128           memory limit in MB
      backup    a full backup, an increment, a check and a restore, compared with an RDB file of redis-server
                  --keys 10000000        strings
                  --memory 1024          memory limit in MB
      large     one collection far larger than memory: large [hash] [set] [zset] [list] (default: all four)
                  --elements 10000000    elements in the collection
                  --memory 128           memory limit in MB
      cluster   replication cost and recovery time of three nodes in network namespaces (needs root)
                  --only idle,cost,...   idle, cost, throughput, propagation, counters, streams, heal, restart, wipe,
                                         bootstrap, scale, growth
                  --rounds 5             network partitions to recover from
                  --cut 7                duration of each network partition in seconds
                  --keys 200000          keys stored before a node joins
                  --link 100mbit         bandwidth of each node (default: unlimited)
                  --keep all|own         all: fully replicated; own: sharded, for the scale step
                  --seconds 3            approximate duration of each load
      copies    cost of sharding on four nodes with two replicas: remote and local reads, compared with full replication
                  --rounds 5             interleaved rounds; the table shows medians
                  --keys 80000           100-byte values for the pipelined steps; other steps use fewer
                  --pipeline 50          pipeline depth
                  --from memory|store    store unloads the keys from memory before the first read
      regions   two sites over a delayed link, with and without region names: latency, lag and WAN traffic (needs root)
                  --nodes 3              nodes per site; above 3, each region is sharded
                  --rtt 60               round-trip time between the sites in ms
                  --seconds 2            approximate time limit of each step
      vectors   recall and throughput of VSIM on Fashion-MNIST, also after half of the vectors were replaced, compared with Redis 8
                  --count 30000          vectors in the set, up to 40000
                  --quantization Q8      or NOQUANT
                  --clients 4            connections, each with one request at a time
                  --rounds 3             interleaved rounds; the table shows medians
                  --seconds 2            duration of each round
                  --data DIRECTORY       the data set, if Debian's dataset-fashion-mnist is not installed
                  --redis PROGRAM        path of redis-server 8, if it is not on PATH
      series    TS.ADD compared with XADD, disk use per sample, and the time of a range query as the series grows tenfold
                  --samples 10000000     samples at the end
                  --requests 200000      requests per round
                  --rounds 3             interleaved rounds; the table shows medians
      micro     microbenchmarks, with BenchmarkDotNet
                  --filter keyspace      run only classes whose name contains this text

    """;

try
{
    string[] words = [.. args.Skip(1).TakeWhile(word => !word.StartsWith("--", StringComparison.Ordinal))];
    if (words.Length > 0 && args[0] != "large")
    {
        throw new OptionException($"unexpected argument: {string.Join(' ', words)}");
    }

    Options options = Options.Parse(args.Skip(1 + words.Length));
    switch (args.FirstOrDefault())
    {
        case "sustained":
            await SustainedRun.RunAsync(options);
            return 0;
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
            await ColdRun.RunAsync(options);
            return 0;
        case "json":
            await JsonRun.RunAsync(options);
            return 0;
        case "bloom":
            await BloomRun.RunAsync(options);
            return 0;
        case "budget":
            return await BudgetRun.RunAsync(options) ? 0 : 1;
        case "pauses":
            await PauseRun.RunAsync(options);
            return 0;
        case "search":
            await SearchRun.RunAsync(options);
            return 0;
        case "import":
            await new ImportRun(ImportOptions.From(options)).RunAsync();
            return 0;
        case "export":
            await ExportRun.RunAsync(options);
            return 0;
        case "backup":
            await BackupRun.RunAsync(options);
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
        case "regions":
            await RegionsRun.RunAsync(options);
            return 0;
        case "vectors":
            await VectorRun.RunAsync(options);
            return 0;
        case "series":
            await SeriesRun.RunAsync(options);
            return 0;
        case "micro":
            MicroBenchmarks.Run(options);
            return 0;
        default:
            Console.WriteLine(Usage);
            return args.Length == 0 || args[0] is "--help" or "-h" ? 0 : 2;
    }
}
catch (Exception mistake) when (mistake is OptionException or AssertInconclusiveException)
{
    Console.Error.WriteLine(mistake.Message);
    return 2;
}
