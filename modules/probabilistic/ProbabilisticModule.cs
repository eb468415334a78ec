using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic;
using Marekvs.Modules.Probabilistic.Bloom;
using Marekvs.Modules.Probabilistic.Common;
using Marekvs.Modules.Probabilistic.CountMin;
using Marekvs.Modules.Probabilistic.Cuckoo;
using Marekvs.Modules.Probabilistic.Digests;
using Marekvs.Modules.Probabilistic.TopK;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

[assembly: MarekvsPlugin(typeof(ProbabilisticModule))]

namespace Marekvs.Modules.Probabilistic;

/// <summary>Bloom and cuckoo filters, count-min and top-k sketches, and t-digests.</summary>
public sealed class ProbabilisticModule : IModule
{
    private const CommandFlags Adds = Write | DenyOom;
    private const CommandFlags Looks = ReadOnly | Fast;
    private const string Constant = "O(1)";
    private const string ByHashes = "O(N*K) where N is the number of items and K that of the hash functions of all sub-filters.";
    private const string ByTables = "O(N*F) where N is the number of items and F that of the sub-filters.";
    private const string ByChunk = "O(N) where N is the size of the chunk.";
    private const string ByRows = "O(N*D) where N is the number of items and D the depth.";
    private const string ByHeap = "O(N*(D+K)) where N is the number of items and D the depth.";
    private const string ByBuffered = "O(N) where N is the number of buffered observations.";
    private const string ByCentroids = "O(C*log(C) + N) where C is the compression and N the number of arguments.";

    private static readonly KeySpec Reads = KeySpec.One.Used(RO | Access);
    private static readonly KeySpec Creates = KeySpec.One.Used(RW | Insert);
    private static readonly KeySpec Updates = KeySpec.One.Used(RW | Access | Update);
    private static readonly KeySpec Merges = KeySpec.Counted(count: 2, first: 1).Used(RW | Update, RO | Access);

    /// <inheritdoc/>
    public string Name => "probabilistic";

    /// <inheritdoc/>
    public string ListedName => "bf";

    /// <inheritdoc/>
    public int? ListedVersion => 81000;

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        AddFamily(registry, BloomFormats.Type, "bf", "bloom",
        [
            Row("BF.ADD", 3, Adds, Updates, BloomCommands.Add, "1.0.0", ByHashes, "Adds an item to a Bloom filter.")
                .Plain(),
            Row("BF.CARD", 2, Looks, Reads, BloomCommands.Cardinality, "2.4.4", Constant, "Counts the items that were added to a Bloom filter."),
            Row("BF.EXISTS", 3, Looks, Reads, BloomCommands.Exists, "1.0.0", ByHashes, "Tells whether a Bloom filter may have an item."),
            Row("BF.INFO", -2, Looks, Reads, BloomCommands.Info, "1.0.0", Constant, "Describes a Bloom filter."),
            Row("BF.INSERT", -4, Adds, Updates, BloomCommands.Insert, "1.0.0", ByHashes, "Adds items to a Bloom filter, which it can create with given parameters.")
                .Plain(InsertOptions.MayCreate),
            Row("BF.LOADCHUNK", 4, Adds, Updates, BloomCommands.LoadChunk, "1.0.0", ByChunk, "Loads a chunk that BF.SCANDUMP has returned."),
            Row("BF.MADD", -3, Adds, Updates, BloomCommands.AddMany, "1.0.0", ByHashes, "Adds items to a Bloom filter.")
                .Plain(),
            Row("BF.MEXISTS", -3, Looks, Reads, BloomCommands.ExistsMany, "1.0.0", ByHashes, "Tells which items a Bloom filter may have."),
            Row("BF.RESERVE", -4, Adds | Fast, Creates, BloomCommands.Reserve, "1.0.0", Constant, "Creates a Bloom filter."),
            Row("BF.SCANDUMP", 3, ReadOnly, Reads, BloomCommands.ScanDump, "1.0.0", ByChunk, "Returns the next chunk of a Bloom filter."),
        ]);
        AddFamily(registry, CuckooFormats.Type, "cf", "cuckoo",
        [
            Row("CF.ADD", 3, Adds, Updates, CuckooCommands.Add, "1.0.0", ByTables, "Adds an item to a cuckoo filter.")
                .Plain(),
            Row("CF.ADDNX", 3, Adds, Updates, CuckooCommands.AddIfAbsent, "1.0.0", ByTables, "Adds an item to a cuckoo filter that does not have it."),
            Row("CF.COMPACT", 2, Looks | MayReplicate, Reads, CuckooCommands.Compact, "1.0.0", Constant, "Has no effect; accepted because Redis masters send it."),
            Row("CF.COUNT", 3, Looks, Reads, CuckooCommands.Count, "1.0.0", ByTables, "Estimates how often a cuckoo filter has an item."),
            Row("CF.DEL", 3, Write | Fast, KeySpec.One.Used(RW | Delete), CuckooCommands.Delete, "1.0.0", ByTables, "Removes an item from a cuckoo filter once."),
            Row("CF.EXISTS", 3, Looks, Reads, CuckooCommands.Exists, "1.0.0", ByTables, "Tells whether a cuckoo filter may have an item."),
            Row("CF.INFO", 2, Looks, Reads, CuckooCommands.Info, "1.0.0", Constant, "Describes a cuckoo filter."),
            Row("CF.INSERT", -4, Adds, Updates, CuckooCommands.Insert, "1.0.0", ByTables, "Adds items to a cuckoo filter, which it can create with a given capacity.")
                .Plain(InsertOptions.MayCreate),
            Row("CF.INSERTNX", -4, Adds, Updates, CuckooCommands.InsertIfAbsent, "1.0.0", ByTables, "Adds the items that a cuckoo filter does not have."),
            Row("CF.LOADCHUNK", 4, Adds, Updates, CuckooCommands.LoadChunk, "1.0.0", ByChunk, "Loads a chunk that CF.SCANDUMP has returned."),
            Row("CF.MEXISTS", -3, Looks, Reads, CuckooCommands.ExistsMany, "1.0.0", ByTables, "Tells which items a cuckoo filter may have."),
            Row("CF.RESERVE", -3, Adds | Fast, Creates, CuckooCommands.Reserve, "1.0.0", Constant, "Creates a cuckoo filter."),
            Row("CF.SCANDUMP", 3, ReadOnly, Reads, CuckooCommands.ScanDump, "1.0.0", ByChunk, "Returns the next chunk of a cuckoo filter."),
        ]);
        AddFamily(registry, CountMinSketch.Type, "cms", "cms",
        [
            Row("CMS.INCRBY", -4, Adds, Updates, CountMinCommands.Increment, "2.0.0", ByRows, "Raises the counts of items in a count-min sketch.")
                .Plain(),
            Row("CMS.INFO", 2, Looks, Reads, CountMinCommands.Info, "2.0.0", Constant, "Describes a count-min sketch."),
            Row("CMS.INITBYDIM", 4, Adds | Fast, Creates, CountMinCommands.CreateByDimensions, "2.0.0", Constant, "Creates a count-min sketch of a width and a depth."),
            Row("CMS.INITBYPROB", 4, Adds | Fast, Creates, CountMinCommands.CreateByProbability, "2.0.0", Constant, "Creates a count-min sketch for an error and its probability."),
            Row("CMS.MERGE", -4, Adds, Merges, CountMinMerge.Run, "2.0.0", "O(N) where N is the number of counters in all sources.", "Stores a weighted sum of count-min sketches.")
                .Plain(),
            Row("CMS.QUERY", -3, ReadOnly, Reads, CountMinCommands.Query, "2.0.0", ByRows, "Estimates the counts of items in a count-min sketch."),
        ]);
        AddFamily(registry, TopKFormat.Type, "topk", "topk",
        [
            Row("TOPK.ADD", -3, Adds, Updates, TopKCommands.Add, "2.0.0", ByHeap, "Adds items to a top-k sketch.")
                .Plain(),
            Row("TOPK.COUNT", -3, ReadOnly, Reads, TopKCommands.Count, "2.0.0", ByHeap, "Estimates the counts of items in a top-k sketch."),
            Row("TOPK.INCRBY", -4, Adds, Updates, TopKCommands.Increment, "2.0.0", ByHeap, "Raises the counts of items in a top-k sketch.")
                .Plain(),
            Row("TOPK.INFO", 2, Looks, Reads, TopKCommands.Info, "2.0.0", Constant, "Describes a top-k sketch."),
            Row("TOPK.LIST", -2, ReadOnly, Reads, TopKCommands.List, "2.0.0", "O(K*log(K))", "Lists the most frequent items of a top-k sketch."),
            Row("TOPK.QUERY", -3, ReadOnly, Reads, TopKCommands.Query, "2.0.0", ByHeap, "Tells which items are among the most frequent of a top-k sketch."),
            Row("TOPK.RESERVE", -3, Adds | Fast, Creates, TopKCommands.Reserve, "2.0.0", Constant, "Creates a top-k sketch."),
        ]);
        AddFamily(registry, TDigest.Type, "tdigest", "tdigest",
        [
            Row("TDIGEST.ADD", -3, Adds, Updates, DigestWrites.Add, "2.4.0", "O(N) where N is the number of values.", "Adds observations to a t-digest.")
                .Plain(),
            Row("TDIGEST.BYRANK", -3, Looks, Reads, DigestReads.ByRank, "2.4.0", ByCentroids, "Estimates the values at ranks of a t-digest."),
            Row("TDIGEST.BYREVRANK", -3, Looks, Reads, DigestReads.ByReverseRank, "2.4.0", ByCentroids, "Estimates the values at ranks of a t-digest, counted from the largest."),
            Row("TDIGEST.CDF", -3, Looks, Reads, DigestReads.Cdf, "2.4.0", ByCentroids, "Estimates the fractions of a t-digest below values."),
            Row("TDIGEST.CREATE", -2, Adds | Fast, Creates, DigestWrites.Create, "2.4.0", Constant, "Creates a t-digest."),
            Row("TDIGEST.INFO", 2, Looks, Reads, DigestReads.Info, "2.4.0", ByCentroids, "Describes a t-digest."),
            Row("TDIGEST.MAX", 2, Looks, Reads, DigestReads.Max, "2.4.0", ByBuffered, "Returns the largest observation of a t-digest."),
            Row("TDIGEST.MERGE", -4, Adds, Merges, DigestWrites.Merge, "2.4.0", "O(N*C*log(C)) where N is the number of sources and C the compression.", "Adds t-digests to another, or replaces it with them.")
                .Plain(),
            Row("TDIGEST.MIN", 2, Looks, Reads, DigestReads.Min, "2.4.0", ByBuffered, "Returns the smallest observation of a t-digest."),
            Row("TDIGEST.QUANTILE", -3, Looks, Reads, DigestReads.Quantile, "2.4.0", ByCentroids, "Estimates quantiles of a t-digest."),
            Row("TDIGEST.RANK", -3, Looks, Reads, DigestReads.Rank, "2.4.0", ByCentroids, "Estimates the ranks of values in a t-digest."),
            Row("TDIGEST.RESET", 2, Adds | Fast, KeySpec.One.Used(RW | Delete), DigestWrites.Reset, "2.4.0", Constant, "Removes all observations of a t-digest.")
                .Plain(),
            Row("TDIGEST.REVRANK", -3, Looks, Reads, DigestReads.ReverseRank, "2.4.0", ByCentroids, "Estimates the ranks of values in a t-digest, counted from the largest."),
            Row("TDIGEST.TRIMMED_MEAN", 4, ReadOnly, Reads, DigestReads.TrimmedMean, "2.4.0", ByCentroids, "Estimates the mean of a t-digest between two quantiles."),
        ]);
    }

    private static void AddFamily(IModuleRegistry registry, KeyType type, string group, string category, CommandSpec[] commands)
    {
        registry.AddKeyType(type);
        registry.AddCommands(group, Array.ConvertAll(commands, command => command.InCategories(category).Guarded(WithErrorReplies)));
    }

    private static CommandHandler WithErrorReplies(CommandHandler handler) => (in call) =>
    {
        try
        {
            return handler(call);
        }
        catch (SketchException e)
        {
            return Reply.Error(e.Message);
        }
    };
}
