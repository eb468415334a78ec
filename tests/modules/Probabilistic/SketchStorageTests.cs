using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic;
using Marekvs.Modules.Probabilistic.Bloom;
using Marekvs.Modules.Probabilistic.Common;
using Marekvs.Modules.Probabilistic.Cuckoo;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Probabilistic;

/// <summary>The records, RDB values and generic commands of all five types.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SketchStorageTests : SketchTests
{
    /// <summary>How to create a small key, how to add <c>%</c> to it, and how to read it.</summary>
    public static IEnumerable<(string Create, string Add, string Query)> Types =>
    [
        ("BF.RESERVE k 0.01 20", "BF.ADD k %", "BF.MEXISTS k 1 2 30 500"),
        ("CF.RESERVE k 16 EXPANSION 2", "CF.ADD k %", "CF.MEXISTS k 1 2 30 500"),
        ("CMS.INITBYDIM k 40 3", "CMS.INCRBY k % 2", "CMS.QUERY k 1 2 30 500"),
        ("TOPK.RESERVE k 3 20 2 1", "TOPK.INCRBY k % %", "TOPK.LIST k WITHCOUNT"),
        ("TDIGEST.CREATE k COMPRESSION 5", "TDIGEST.ADD k %", "TDIGEST.QUANTILE k 0 0.3 0.9"),
    ];

    [TestMethod]
    public void BloomPages_MergeAsAJoin() =>
        MergeLaws.Check(BloomFilter.Pages, random => SketchRecords.Trim(random.GetItems<byte>([0, 1, 6, 128], random.Next(1, 150))).ToArray());

    [TestMethod]
    public void CuckooPages_MergeAsAJoin() => MergeLaws.Check(CuckooFilter.Pages, random =>
    {
        byte[] page = new byte[CuckooSlot.PageBytes];
        foreach (int index in random.GetItems([0, 1, 63], 2))
        {
            CuckooSlot slot = CuckooSlot.Of([(byte)random.Next(3)]).Entry.After((ulong)random.Next(3) * 127);
            random.GetItems([slot, slot.Deleted, new CuckooSlot(slot.Fingerprint)], 1)[0].Write(page, index);
        }

        return SketchRecords.Trim(page).ToArray();
    });

    [TestMethod]
    [DynamicData(nameof(Types))]
    public async Task Key_SurvivesCopyRenameRestoreAndRestart(string create, string add, string query)
    {
        Fill(Keyspace, create, add);
        (string expected, string dump) = (Run(query), RespReading.String(Run("DUMP k")));
        Given("COPY k copy", "DEL k", "RENAME copy k");
        await Keyspace.ReopenAsync();
        Expect(expected, query);
        Assert.AreEqual(Resp.Ok, Send("RESTORE", "k", "0", dump, "REPLACE"));
        Expect(expected, query);
        Expect(Resp.Bulk(dump), "DUMP k");
    }

    [TestMethod]
    [DynamicData(nameof(Types))]
    public async Task Key_OnDiskOnly_AnswersAsInMemory(string create, string add, string query)
    {
        await using KeyspaceRunner cold = ModuleSet.Open(RunnerSettings.RowForEach);
        Fill(Keyspace, create, add);
        Fill(cold, create, add);
        foreach (string line in (string[])[query, add.Replace("%", "500", StringComparison.Ordinal), query])
        {
            await cold.ReopenAsync();
            Expect(cold.Run(line), line);
        }
    }

    [TestMethod]
    public async Task RepeatedLookup_InAPagedFilter_ReadsTheStoreOnlyOnce()
    {
        await using KeyspaceRunner cold = ModuleSet.Open(RunnerSettings.RowForEach);
        Fill(cold, "BF.RESERVE k 0.01 100000", "BF.ADD k %");
        await cold.ReopenAsync();
        Assert.AreEqual(Resp.Integer(1), cold.Run("BF.EXISTS k 7"));
        long coldCalls = cold.Keyspace.Statistics.ColdCalls;
        Assert.AreEqual(Resp.Integer(1), cold.Run("BF.EXISTS k 7"));
        Assert.IsGreaterThan(0, coldCalls);
        Assert.AreEqual(coldCalls, cold.Keyspace.Statistics.ColdCalls);
    }

    /// <summary>The largest that can be created, where nothing but the touched pages may be written.</summary>
    [TestMethod]
    [DataRow("BF.RESERVE k 0.01 1073741824", "BF.ADD k %")]
    [DataRow("CF.RESERVE k 1073741824", "CF.ADD k %")]
    [DataRow("CMS.INITBYDIM k 8000000 8", "CMS.INCRBY k % 1")]
    [DataRow("TOPK.RESERVE k 1000 4000000 8 0.9", "TOPK.ADD k %")]
    [DataRow("TDIGEST.CREATE k COMPRESSION 100000", "TDIGEST.ADD k %")]
    public void Add_JournalsWhatItChanged(string create, string add)
    {
        Fill(Keyspace, create, add);
        Assert.IsLessThan(60 * 2500, Keyspace.Keyspace.Statistics.JournalBytes);
    }

    [TestMethod]
    public void Dump_OfAFilterBeyondOnePayload_NamesTheKey()
    {
        Given("BF.RESERVE huge 0.01 1073741824");
        Refuses("ERR cannot dump 'huge': the filter is too large", "DUMP huge");
    }

    [TestMethod]
    [DataRow("BF.RESERVE k 0.001 100000", "BF.MADD k %", "BF.MEXISTS k %")]
    [DataRow("CF.RESERVE k 100000", "CF.INSERT k ITEMS %", "CF.MEXISTS k %")]
    [DataRow("CMS.INITBYDIM k 50000 4", "CMS.INCRBY k %", "CMS.MERGE k 2 k k;CMS.MERGE k 1 k WEIGHTS 3;CMS.QUERY k %")]
    [DataRow("TOPK.RESERVE k 5 50000 4 1e-9", "TOPK.INCRBY k %", "TOPK.LIST k")]
    public async Task Write_BeyondTheWorkingMemory_GivesTheSameResult(string create, string add, string queries)
    {
        await using KeyspaceRunner small = ModuleSet.Open(new RunnerSettings(MemoryMax: 1 << 20));
        foreach (string line in (string[])[create, add, .. queries.Split(';'), "DUMP k"])
        {
            string expanded = line.Replace("%", Items(0, 500, " 1"), StringComparison.Ordinal);
            Assert.AreEqual(Run(expanded), small.Run(expanded), line);
        }
    }

    [TestMethod]
    [DynamicData(nameof(Types))]
    public void Restore_OfMutatedValues_FailsCleanlyOrWorks(string create, string add, string query)
    {
        Fill(Keyspace, create, add);
        byte[] dump = Encoding.Latin1.GetBytes(RespReading.String(Run("DUMP k")));
        var random = new Random(1);
        HashSet<string> replies = [];
        for (int i = 0; i < 2000; i++)
        {
            byte[] payload = [.. dump[..10], .. Mutate(dump[10..^10], random), .. dump[^10..]];
            BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(^8), Crc64.Of(payload.AsSpan(..^8)));
            string reply = Send("RESTORE", "k", "0", Encoding.Latin1.GetString(payload), "REPLACE");
            replies.Add(reply);
            if (reply == Resp.Ok)
            {
                AssertUsable(add, query);
                Assert.StartsWith("$", Run("DUMP k"));
            }
        }

        CollectionAssert.AreEquivalent(new[] { Resp.Ok, Resp.Error("ERR Bad data format") }, replies.ToArray());
    }

    [TestMethod]
    [DataRow(0, "ERR received bad data")]
    [DataRow(1, "Couldn't create filter!", "Invalid header")]
    public void LoadChunk_OfMutatedHeaders_FailsCleanlyOrWorks(int type, params string[] errors)
    {
        (string create, string add, string query) = Types.ElementAt(type);
        Fill(Keyspace, create, add);
        byte[] header = Encoding.Latin1.GetBytes(ScanDump(create[..2], "k")[0].Chunk);
        var random = new Random(1);
        HashSet<string> replies = [];
        for (int i = 0; i < 3000; i++)
        {
            Run("DEL k");
            string reply = Send($"{create[..2]}.LOADCHUNK", "k", "1", Encoding.Latin1.GetString(Mutate(header, random)));
            replies.Add(reply);
            if (reply == Resp.Ok)
            {
                Send($"{create[..2]}.LOADCHUNK", "k", $"{random.GetItems([long.MinValue, -1, 2, 9, 40, long.MaxValue], 1)[0]}", "abcdefgh");
                AssertUsable(add, query);
            }
        }

        CollectionAssert.AreEquivalent(errors.Select(Resp.Error).Append(Resp.Ok).ToArray(), replies.ToArray());
    }

    /// <summary>What a peer sends is checked before it is used.</summary>
    [TestMethod]
    public void RecordTests_OnRandomBytes_OnlyAcceptOrRefuse()
    {
        var random = new Random(1);
        foreach (RecordKind kind in new ModuleTable(new ProbabilisticModule()).Types.Types.SelectMany(type => type.Kinds))
        {
            int refused = 0;
            for (int i = 0; i < 2000; i++)
            {
                byte[] payload = random.GetItems<byte>([0, 0, 0, 1, 2, 0x3F, 0xFF], i == 0 ? 70_000 : random.Next(600) >> random.Next(5));
                try
                {
                    refused += kind.Test!(new byte[random.GetItems([0, 8, 10, 12], 1)[0]], payload) ? 0 : 1;
                }
                catch (RecordFormatException)
                {
                    refused++;
                }
            }

            Assert.IsGreaterThan(0, refused, kind.Name);
        }
    }

    private static void Fill(KeyspaceRunner keyspace, string create, string add)
    {
        foreach (string line in Enumerable.Range(1, 60).Select(number => add.Replace("%", $"{number}", StringComparison.Ordinal)).Prepend(create))
        {
            Assert.IsFalse(keyspace.Run(line).StartsWith('-'), line);
        }
    }

    private static byte[] Mutate(byte[] bytes, Random random)
    {
        byte[] mutated = random.Next(10) == 0 ? bytes[..random.Next(1, bytes.Length)] : [.. bytes];
        for (int left = random.Next(1, 3); left > 0; left--)
        {
            mutated[random.Next(mutated.Length)] = random.GetItems<byte>([0, 1, 0x7F, 0x80, 0xFF, (byte)random.Next(256)], 1)[0];
        }

        return mutated;
    }

    private void AssertUsable(string add, string query)
    {
        Assert.DoesNotContain("internal", Run(add.Replace("%", "77", StringComparison.Ordinal)));
        Assert.StartsWith("*", Run(query));
    }
}
