using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.TimeSeries;

/// <summary>Chunks, records and the RDB format, and what they cost.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SeriesFormatTests
{
    private static readonly double[] Values = [0, -0.0, 1, 1.5, 20.1, 20.2, -1e15, 9007199254740993, 1e300, double.Epsilon, Math.PI, 0.1f, double.NaN, double.PositiveInfinity];

    [TestMethod]
    public void Chunk_HasAFixedEncoding() => Assert.AreEqual(
        "000700000000000000" + "04000000" + "A00F000000000000" + "E803000000000000" + "182D4454FB210940" + "01" + "F1D00F019203" + "82D00F" + "00" + "79" + "2B1E7767C8123D",
        Convert.ToHexString(Chunk.Encode(new Stamp(7), [new(1000, 20.1), new(2000, 20.2), new(3000, 20.2), new(4000, Math.PI)], int.MaxValue, out _)));

    [TestMethod]
    public void Chunk_KeepsEveryBit_AndAnAppendEqualsEncodingAll()
    {
        var random = new Random(1);
        for (int round = 0; round < 500; round++)
        {
            Sample[] samples = RandomSamples(random, random.Next(2, 20), round % 2 == 0 ? long.MaxValue : 100_000);
            byte[] whole = Chunk.Encode(default, samples, int.MaxValue, out _).ToArray();
            List<Sample> decoded = [];
            Chunk.Decode(whole, decoded);
            Assert.IsTrue(decoded.Count == samples.Length && decoded.Zip(samples).All(static pair => pair.First.Timestamp == pair.Second.Timestamp && pair.First.HasValue(pair.Second.Value)));

            ReadOnlySpan<byte> head = Chunk.Encode(default, samples.AsSpan(0, samples.Length / 2), int.MaxValue, out int taken);
            var joined = new RecordWriter();
            Chunk.Merge(head, Chunk.Amendment(head, samples.AsSpan(taken), out _), joined);
            CollectionAssert.AreEqual(whole, joined.ToArray());
        }
    }

    [TestMethod]
    public void Chunk_Merge_IsAJoin() => MergeLaws.Check(
        new RecordKind(SeriesRecords.Chunks.Tag, "chunk", SeriesRecords.Chunks.Merge) { Test = static (_, payload) => Chunk.IsValid(payload) },
        static random => Chunk.Encode(new Stamp((ulong)random.Next(3)), RandomSamples(random, random.Next(1, 4), 12), int.MaxValue, out _).ToArray());

    [TestMethod]
    public void Records_Mutated_AreRefusedOrReadable()
    {
        var random = new Random(2);
        (RecordKind Kind, byte[] Name, byte[] Payload)[] records =
        [
            (SeriesRecords.Chunks, SeriesRecords.ChunkName(default, 1), Chunk.Encode(default, RandomSamples(random, 20, 100_000), int.MaxValue, out _).ToArray()),
            (SeriesRecords.Metadata, [SeriesRecords.Options], SeriesOptions.Default.ToPayload()),
            (SeriesRecords.Metadata, [SeriesRecords.Rule, 1], new Rule([1], Aggregator.Sum, new Buckets(5, 1), 0, default).ToPayload()),
            (SeriesRecords.Metadata, [SeriesRecords.Labels], [1, 2, 3, 4, 5, 6]),
            (SeriesRecords.Markers, SeriesRecords.DeletionName(default, default), Deletion.PayloadOf(1, 2)),
            (SeriesRecords.Writes, SeriesRecords.WriteName(1, default), [2, 0, 0, 0, 0, 0, 0, 0, 0]),
        ];
        Assert.IsTrue(records.All(static record => record.Kind.Test!(record.Name, record.Payload)));
        int refused = 0;
        for (int round = 0; round < 6000; round++)
        {
            (RecordKind kind, byte[] name, byte[] payload) = records[round % records.Length];
            try
            {
                refused += kind.Test!(round % 5 == 0 ? Mutate(name, random) : name, Mutate(payload, random)) ? 0 : 1;
            }
            catch (RecordFormatException)
            {
                refused++;
            }
        }

        Assert.IsGreaterThan(2000, refused);
    }

    [TestMethod]
    [DataRow("COMPRESSED")]
    [DataRow("UNCOMPRESSED")]
    public async Task Dump_RestoresSamplesOptionsAndRules_AndMutatedIsRefusedOrReadable(string encoding)
    {
        await using var node = new SeriesNode();
        var random = new Random(3);
        node.Given($"TS.CREATE k RETENTION {long.MaxValue} CHUNK_SIZE 128 ENCODING {encoding} DUPLICATE_POLICY max IGNORE 1 2 LABELS a b");
        node.Given([.. Aggregators.Names.SelectMany(name => (string[])[$"TS.CREATE {name}", $"TS.CREATERULE k {name} AGGREGATION {name} 1000 1"])]);
        long timestamp = 0;
        for (int i = 0; i < 70; i++)
        {
            node.Given(FormattableString.Invariant($"TS.ADD k {timestamp += 1L << random.Next(40)} {Values[random.Next(Values.Length - 1)]}"));
        }

        string[] reads = ["TS.RANGE k - +", "TS.GET twa LATEST", "TS.QUERYINDEX a=b", "DUMP k", "DUMP sum"];
        string[] before = Array.ConvertAll(reads, node.Runner.Run);
        foreach (string key in (string[])["k", "sum"])
        {
            Assert.AreEqual(Resp.Ok, node.Runner.Connection.RunArguments("RESTORE", key, "0", RespReading.String(node.Runner.Run($"DUMP {key}")), "REPLACE"));
        }

        CollectionAssert.AreEqual(before, Array.ConvertAll(reads, node.Runner.Run));
        Assert.IsTrue(RdbPayload.TryOpen(Encoding.Latin1.GetBytes(RespReading.String(before[3])), out ReadOnlySpan<byte> opened));
        byte[] value = opened[1..].ToArray();
        for (int round = 0; round < 1500; round++)
        {
            byte[] mutated = Mutate(value, random);
            byte[] payload = new byte[RdbPayload.SealedLength(mutated.Length)];
            RdbPayload.Seal(RdbValueType.Module, mutated, fileVersion: 9, payload);
            string reply = node.Runner.Connection.RunArguments("RESTORE", "m", "0", Encoding.Latin1.GetString(payload), "REPLACE");
            Assert.IsTrue(reply == "-ERR Bad data format\r\n" || (reply == Resp.Ok && node.Runner.Run("DUMP m")[0] == '$' && node.Runner.Run("TS.INFO m")[0] == '*'), reply);
        }
    }

    [TestMethod]
    public async Task RegularSeries_TakesLittleDisk_AndAnAddOrARangeCostsByItself()
    {
        const int Count = 100_000;
        await using var node = new SeriesNode(new RunnerSettings(ResidentElementsMax: 16));
        (var random, int tenths) = (new Random(4), 200);
        node.Given("TS.CREATE k");
        node.Fill("k", 0, Count, _ => (tenths += random.Next(-2, 3)) / 10.0);
        await node.Runner.ReopenAsync();
        var store = (SortedStore)node.Runner.Store;
        Assert.IsLessThan(1.5 * Count, (double)store.SizeBytes);

        node.Given($"TS.ADD k {(Count * 1000L) - 500} 20");
        long position = node.Runner.Connection.Ticket.JournalPosition;
        node.Given($"TS.ADD k {Count * 1000L} 20");
        Assert.IsInRange(1L, 200L, node.Runner.Connection.Ticket.JournalPosition - position);
        long read = store.RowsRead;
        Assert.HasCount(1001, SeriesNode.RowsOf(SeriesNode.Parse(node.Runner.Run("TS.RANGE k 50000000 51000000"))));
        Assert.IsLessThan(60, store.RowsRead - read);
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public async Task RedisReplica_GetsTheSameSamples(bool isAlone)
    {
        await using var node = new SeriesNode(new RunnerSettings { RangeTombstoneElements = 2 });
        await using var replica = new BacklogReplica(node.Runner.Keyspace, ModuleSet.Create()) { AllowsNoEffect = true };
        node.Runner.Cluster.IsAlone = isAlone;
        node.Given("TS.CREATE k DUPLICATE_POLICY sum", "TS.CREATE d IGNORE 100 100", "TS.CREATERULE k d AGGREGATION avg 50", "TS.ALTER k LABELS a b", "EXPIRE k 100");
        var random = new Random(5);
        for (int step = 0; step < 400; step++)
        {
            int timestamp = random.Next(2) == 0 ? 10 * step : random.Next(1 + (10 * step));
            node.Given(random.Next(25) switch
            {
                0 => $"TS.DEL k {timestamp} {timestamp + random.Next(900)}",
                1 or 2 => "TS.SEAL k",
                3 => $"TS.ALTER k RETENTION {random.Next(100_000, 200_000)}",
                _ => FormattableString.Invariant($"TS.MADD k {timestamp} {random.NextDouble()} k {timestamp + 1} {random.NextDouble()} k {timestamp + 2} 1"),
            });
            await replica.CatchUpAsync();
            foreach (string read in step % 10 == 9 ? ["TS.RANGE k - +", "TS.RANGE d - + LATEST", "PEXPIRETIME k"] : (string[])[])
            {
                Assert.AreEqual(node.Runner.Run(read), replica.Runner.Run(read), $"step {step}: {read}");
            }
        }

        Assert.AreEqual(node.Runner.Run("DUMP k"), replica.Runner.Run("DUMP k"));
        node.Given("TS.ADD k 4003 1", "TS.ADD k 4004 0.25");
        Assert.AreEqual("TS.ADD k 4004 0.25 ON_DUPLICATE LAST", (await replica.CatchUpAsync())[^1]);
    }

    private static Sample[] RandomSamples(Random random, int count, long limit) =>
        [.. Enumerable.Range(0, count).Select(_ => random.NextInt64(limit)).Distinct().Order().Select(timestamp => new Sample(timestamp, Values[random.Next(Values.Length)]))];

    private static byte[] Mutate(byte[] bytes, Random random)
    {
        byte[] mutated = random.Next(6) == 0 ? bytes[..random.Next(bytes.Length)] : [.. bytes];
        for (int i = random.Next(1, 4); i > 0 && mutated.Length > 0; i--)
        {
            mutated[random.Next(mutated.Length)] = (byte)(random.Next(3) == 0 ? 0xFF : random.Next(256));
        }

        return mutated;
    }
}
