using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Writes of node A that do not fit into the heap of node B, by themselves or with the old values that they meet there.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class OversizedEntryTests
{
    private const int Budget = 1024 * 1024;
    private const int HeapBytes = 4 * Budget;
    private const int Count = 400;

    private static readonly string Large = new('x', 30_000);

    [TestMethod]
    [DataRow("SET k# @", "SET k# new", "GET k#")]
    [DataRow("HSET k # @", "HSET k # new", "HGET k #")]
    [DataRow("HSET k# f @", "HSET k# f new", "HGET k# f")]
    public async Task Transaction_OverConcurrentValues_IsApplied(string fill, string write, string read)
    {
        await using Sites sites = Open();
        await FillAsync(sites, fill);
        sites.A.Connection.RunTransaction(ForEach(write));

        await ApplyAsync(sites);

        AssertEach(sites.B, "$3\r\nnew\r\n", read);
        await sites.B.Keyspace.CheckpointAsync();
        sites.ExchangeAll();
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow(HeapBytes)]
    [DataRow(int.MaxValue)]
    public async Task BlindWrite_OverLargeElements_RemovesThem(int heapBytes)
    {
        await using Sites sites = Open(heapBytes);
        await FillAsync(sites, "HSET k # @");
        BlindWriter.Run(sites.A, owner: sites.B, $"HSET k {string.Join(' ', ForEach("# new").SelectMany(static pair => pair))}");

        await ApplyAsync(sites);
        await sites.B.CrashAsync();

        AssertEach(sites.B, "$3\r\nnew\r\n", "HGET k #");
        Assert.IsNull(Sites.Of(sites.B).Partitions.ReadChunk(KeyspaceData.PartitionOf("k"u8), "k"u8, [], Budget, new RecordWriter()));
    }

    [TestMethod]
    public async Task Entry_ThatIsSentAgainAfterACrash_CountsOnce_AndKeepsALaterDelete()
    {
        await using Sites sites = Open();
        sites.A.Connection.RunTransaction(ForEach("INCR n#;RPUSH l #;SET gone# 1;DEL gone#;SET k# @"));
        await ApplyAsync(sites, stops: () => sites.B.Run("EXISTS k10") == ":1\r\n");
        Assert.AreEqual(":1\r\n", sites.B.Run($"DEL k10 k{Count - 1}"));
        Sites.Pull(sites.A, sites.B);
        await sites.B.CrashAsync();

        await ApplyAsync(sites);

        AssertEach(sites.B, "$1\r\n1\r\n", "GET n#");
        sites.AssertAll($":{Count}\r\n", "LLEN l");
        sites.AssertAll(":0\r\n", "EXISTS k10 gone0");
        sites.AssertAll(":1\r\n", $"EXISTS k{Count - 1}");
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Transaction_BeyondTheBudgetButWithinTheHeap_StaysAtomic()
    {
        await using Sites sites = Open(heapBytes: 32 * Budget);
        await FillAsync(sites, "HSET k # @");
        sites.A.Connection.RunTransaction([["SET", "first", "1"], .. ForEach("HSET k # new"), ["SET", "last", "1"]]);

        await ApplyAsync(sites, stops: () => sites.B.Run("EXISTS first") == ":1\r\n", residentMax: 32 * Budget);

        Assert.AreEqual(":1\r\n", sites.B.Run("EXISTS last"));
    }

    private static Sites Open(int heapBytes = HeapBytes)
    {
        var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget) { HeapBytes = heapBytes });
        sites.A.Keyspace.Data.Room.Capacity = int.MaxValue;
        Array.ForEach(sites.All, static site => Sites.Of(site).Journal.Retain(0));
        return sites;
    }

    private static IEnumerable<string[]> ForEach(string lines) => Enumerable.Range(0, Count)
        .SelectMany(at => lines.Replace("#", $"{at}", StringComparison.Ordinal).Replace("@", Large, StringComparison.Ordinal).Split(';'))
        .Select(static line => line.Split(' '));

    private static void AssertEach(KeyspaceRunner site, string expected, string read) =>
        ForEach(read).ToList().ForEach(command => Assert.AreEqual(expected, site.Connection.RunArguments(command)));

    private static async Task FillAsync(Sites sites, string write)
    {
        foreach (string[] command in ForEach(write))
        {
            Assert.DoesNotStartWith("-", sites.B.Connection.RunArguments(command));
        }

        await sites.B.ReopenAsync();
        sites.A.Advance(1000);
    }

    /// <summary>Starts the stream of A, and applies it as an apply thread does.</summary>
    private static async Task ApplyAsync(Sites sites, Func<bool>? stops = null, int residentMax = HeapBytes)
    {
        (IReplica source, IReplica target) = (Sites.Of(sites.A), Sites.Of(sites.B));
        var entries = new RecordWriter();
        JournalRange range = source.Journal.Read(source.Journal.Resume(target.Streams.CursorOf(source.Origin.Node)), int.MaxValue, PartitionSet.All, entries);
        target.Streams.Begin(source.Origin, source.Journal.End with { Position = range.From }, Stamp.Zero, StreamFilter.None);
        using (IPendingBatch batch = target.Streams.Receive(source.Origin, range, entries.WrittenMemory))
        {
            while (!batch.ApplySome())
            {
                Assert.IsLessThan(residentMax, sites.B.ResidentBytes);
                if (stops?.Invoke() == true)
                {
                    return;
                }

                await (target.AwaitsStore ? sites.B.Keyspace.CheckpointAsync() : Task.CompletedTask);
            }

            Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
        }

        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.B, sites.A));
    }
}
