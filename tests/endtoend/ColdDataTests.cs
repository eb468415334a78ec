using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd;

/// <summary>A data set of ten times the memory limit is readable, and most of it is on disk only.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class ColdDataTests
{
    private const long Megabyte = 1024 * 1024;
    private const int ValueBytes = 4_000;
    private const int KeysPerBatch = 500;

    /// <summary>Less than the data in RocksDB, so that eviction is proved without the node's own accounting too.</summary>
    private const long ProcessBytesMax = 220 * Megabyte;

    public static IEnumerable<(string, int)> Stores => [("rocksdb", 60_000), ("litedb", TestSize.Of(6_000, whenLong: 10_000))];

    [TestMethod]
    [DynamicData(nameof(Stores))]
    public async Task TenTimesTheMemory_AllReadable_MemoryBounded(string storage, int keys)
    {
        long dataBytes = (long)keys * ValueBytes;
        long memoryMax = dataBytes / 10;

        // Uncollected garbage and the block cache would otherwise be as large as the data.
        var variables = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"{128 * Megabyte:x}" };
        if (storage == "rocksdb")
        {
            variables["MAREKVS_STORAGE_BLOCK_CACHE"] = variables["MAREKVS_STORAGE_WRITE_BUFFER"] = "4mb";
        }

        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Storage = storage,
            MemoryMax = $"{memoryMax}",
            Environment = variables,
        });
        using RespClient client = node.Connect();
        long residentPeak = 0;
        long processPeak = 0;
        for (int from = 0; from < keys; from += KeysPerBatch)
        {
            SampleData.Write(client, from, KeysPerBatch, ValueBytes);
            Measure();
        }

        int[] order = [.. Enumerable.Range(0, keys)];
        new Random(5).Shuffle(order);
        foreach (int[] batch in order.Chunk(KeysPerBatch))
        {
            Assert.IsEmpty(SampleData.Faults(client, batch, ValueBytes));
            Measure();
        }

        Console.WriteLine($"peaks: resident data {residentPeak / Megabyte} MB, process {processPeak / Megabyte} MB");
        Assert.AreEqual(keys, client.Call("DBSIZE").Integer);
        Assert.IsLessThan(3 * memoryMax, residentPeak, "resident data under load");
        await Eventually.HoldsAsync("resident data is within the limit", () => ResidentBytes() <= memoryMax);
        Assert.IsLessThan(keys / 5, ServerFigures.InfoNumber(client, "resident_keys"));
        Assert.IsLessThan(ProcessBytesMax, processPeak, "memory of the process");

        long ResidentBytes() => ServerFigures.InfoNumber(client, "used_memory_dataset");

        void Measure()
        {
            residentPeak = Math.Max(residentPeak, ResidentBytes());
            processPeak = Math.Max(processPeak, ServerFigures.AnonymousBytes(node));
        }
    }
}
