using Marekvs.Modules.TimeSeries.Samples;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.TimeSeries;

/// <summary>Random writes, compared with <see cref="SeriesModel"/>: on a standalone node, and with the records of a cluster.</summary>
[TestClass]
public sealed class SeriesModelTests
{
    private const long Span = 4000;

    private static readonly string[] Rules = ["sum", "twa", "countnan", "std.s"];

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1, true, 4096)]
    [DataRow(2, true, 0)]
    [DataRow(3, false, 4096)]
    [DataRow(4, false, 0)]
    public async Task RangesAggregatesAndRules_EqualTheModel(int seed, bool isAlone, int residentElements)
    {
        (var random, var model) = (new Random(seed), new SeriesModel());
        await using var node = new SeriesNode(new RunnerSettings(ResidentElementsMax: residentElements) { RangeTombstoneElements = seed % 2 == 0 ? 2 : 2048, RunsInline = true });
        node.Runner.Cluster.IsAlone = isAlone;
        node.Given(["TS.CREATE k", .. Rules.SelectMany(rule => (string[])[$"TS.CREATE {rule}", $"TS.CREATERULE k {rule} AGGREGATION {rule} 70 9"])]);
        for (int step = 1; step <= 240; step++)
        {
            Write(node, model, random, newest: Span * step / 240);
            if (random.Next(4) == 0)
            {
                node.Given($"TS.SEAL {random.GetItems(["k", "k", "k", "sum", "twa"], 1)[0]}");
            }

            if (step % 80 == 0)
            {
                await (random.Next(2) == 0 ? node.Runner.Keyspace.CheckpointAsync() : Task.CompletedTask);
                await node.CrashAsync();
                node.Runner.Cluster.IsAlone = isAlone;
            }

            CompareQuery(node, model, random);
            Assert.AreEqual($"{model.Samples.Count}", node.Info("k", "totalSamples"));
            if (step % 8 == 0)
            {
                string rule = Rules[step / 8 % Rules.Length];
                Compare([.. model.Aggregate(0, Span + 200, rule, 70, 9, empty: false, static _ => true)], node, $"TS.RANGE {rule} - + LATEST");
            }
        }

        Assert.IsGreaterThan(3, int.Parse(node.Info("k", "chunkCount"), provider: null));
    }

    private static void Write(SeriesNode node, SeriesModel model, Random random, long newest)
    {
        if (random.Next(12) == 0)
        {
            long from = random.NextInt64(newest);
            long to = from + random.Next(random.Next(4) == 0 ? 600 : 30);
            node.Expect($"{model.Delete(from, to)}", $"TS.DEL k {from} {to}");
            return;
        }

        for (int i = 0; i < 10; i++)
        {
            long timestamp = random.Next(3) == 0 ? random.NextInt64(newest) : newest + random.Next(-15, 15);
            double value = random.Next(12) switch { 0 => double.NaN, < 4 => random.Next(100) / 10.0, _ => random.NextDouble() * 10 };
            string policy = DuplicatePolicies.Names[random.Next(DuplicatePolicies.Names.Length)];
            string reply = node.Runner.Run(FormattableString.Invariant($"TS.ADD k {timestamp} {value} ON_DUPLICATE {policy}"));
            Assert.StartsWith(model.Add(timestamp, value, policy) ? $":{timestamp}" : "-ERR TSDB: Error at upsert", reply);
        }
    }

    private static void CompareQuery(SeriesNode node, SeriesModel model, Random random)
    {
        long from = random.NextInt64(model.Samples.Keys.LastOrDefault() + 20);
        (long to, int duration, int alignment, int count) = (from + random.Next(300), random.Next(1, 40), random.Next(100), random.Next(1, 80));
        (bool reverse, bool empty, bool filters) = (random.Next(2) == 0, random.Next(2) == 0, random.Next(3) == 0);
        bool accepts(double value) => !filters || value is >= 2 and <= 7;
        double[][] ordered(IEnumerable<double[]> rows) => [.. (reverse ? rows.Reverse() : rows).Take(count)];
        string query = $"{(reverse ? "TS.REVRANGE" : "TS.RANGE")} k {from} {to} COUNT {count} {(filters ? "FILTER_BY_VALUE 2 7" : "")}";
        Compare(ordered(model.Samples.Where(one => one.Key >= from && one.Key <= to && accepts(one.Value)).Select(static one => (double[])[one.Key, one.Value])), node, query);
        foreach (string aggregator in random.GetItems(Aggregators.Names, 2))
        {
            Compare(
                ordered(model.Aggregate(from, to, aggregator, duration, alignment, empty, accepts)), node,
                $"{query} ALIGN {alignment} AGGREGATION {aggregator} {duration} {(empty ? "EMPTY" : "")}");
        }
    }

    private static void Compare(double[][] expected, SeriesNode node, string query)
    {
        double[][] found = SeriesNode.RowsOf(SeriesNode.Parse(node.Runner.Run(query)));
        Assert.AreEqual(string.Join(' ', expected.Select(static row => row[0])), string.Join(' ', found.Select(static row => row[0])), query);
        foreach ((double[] row, double[] other) in expected.Zip(found))
        {
            Assert.IsTrue(row[1].Equals(other[1]) || Math.Abs(row[1] - other[1]) < 1e-7, $"{query}: {other[1]} at {row[0]}, not {row[1]}");
        }
    }
}
