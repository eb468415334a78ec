using Marekvs.Testing;
using Marekvs.Testing.Processes;
using NRedisStack;
using NRedisStack.DataTypes;
using NRedisStack.Literals.Enums;
using NRedisStack.RedisStackCommands;
using StackExchange.Redis;

namespace Marekvs.EndToEnd.Clients;

[TestClass]
[TestCategory(Tier.Extended)]
public sealed class TimeSeriesLibraryTests
{
    [TestMethod]
    public async Task NodeRedis_RecordsAndQueries()
    {
        using NodeScripts scripts = await NodeScripts.InstallAsync();
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        await scripts.AssertAsync("time-series.mjs", $"{node.Resp.Address}", $"{node.Resp.Port}");
    }

    [TestMethod]
    [DataRow(RedisProtocol.Resp2)]
    [DataRow(RedisProtocol.Resp3)]
    public async Task NRedisStack_RecordsAndQueries(RedisProtocol protocol)
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        ConfigurationOptions options = StackExchangeOptions.For(node.Resp);
        options.Protocol = protocol;
        await using ConnectionMultiplexer client = await ConnectionMultiplexer.ConnectAsync(options);
        Check(client.GetDatabase().TS());
    }

    private static void Check(TimeSeriesCommands series)
    {
        static TimeSeriesLabel[] labels(string room) => [new("house", "1"), new("room", room)];
        Assert.IsTrue(series.Create("hall", new TsCreateParamsBuilder().AddRetentionTime(60_000).AddDuplicatePolicy(TsDuplicatePolicy.MAX).AddLabels(labels("hall")).build()));
        Assert.IsTrue(series.Create("mean", new TsCreateParamsBuilder().build()));
        Assert.IsTrue(series.CreateRule("hall", new TimeSeriesRule("mean", 1000, TsAggregation.Avg)));
        Assert.AreEqual("ERR TSDB: the key does not exist", Assert.ThrowsExactly<RedisServerException>(() => series.Get("missing")).Message);

        series.Add("attic", new TsAddParamsBuilder().AddTimestamp(1000).AddValue(10).AddLabels(labels("attic")).build());
        Assert.HasCount(4, series.MAdd([("hall", 1000, 20), ("hall", 1500, 21), ("hall", 1500, 19), ("hall", 3000, 22.5)]));
        series.IncrBy("attic", new TsIncrByParamsBuilder().AddValue(2).AddTimestamp(3000).build());

        Assert.AreEqual(new TimeSeriesTuple(3000, 12), series.Get("attic"));
        Assert.AreEqual("3000:22.5 1500:21", Format(series.RevRange("hall", "-", "+", count: 2)));
        Assert.AreEqual("1000:20.5 3000:22.5", Format(series.Range("mean", "-", "+", latest: true)));
        Assert.AreEqual("1000:2 2000:0 3000:1", Format(series.Range("hall", "-", "+", aggregation: TsAggregation.Count, timeBucket: 1000, empty: true)));
        Assert.AreEqual("1500:21 3000:22.5", Format(series.Read("hall", 1001)));
        CollectionAssert.AreEqual((double[])[21, double.NaN], series.NRange(["hall", "attic"], "-", "+")[1].Values.ToArray());

        Assert.AreEqual("attic hall", string.Join(' ', series.QueryIndex(["house=1"]).Order()));
        Assert.AreEqual("attic hall", string.Join(' ', series.QueryLabelValues("room", ["house=1"]).Order()));
        CollectionAssert.AreEqual(labels("attic"), series.MGet(["room=attic"], withLabels: true).Single().labels.ToArray());
        Assert.AreEqual("1000:30 1500:21 3000:34.5", Format(series.MRange("-", "+", ["house=1"], groupbyTuple: ("house", TsReduce.Sum)).Single().values));

        Assert.AreEqual(1, series.Del("hall", 1000, 1000));
        Assert.AreEqual(new TimeSeriesTuple(1000, 21), series.Get("mean"));
        TimeSeriesInformation info = ((ITimeSeriesCommands)series).Info("hall", debug: true);
        Assert.AreEqual((2L, 60_000L, TsDuplicatePolicy.MAX, "mean"), (info.TotalSamples, info.RetentionTime, info.DuplicatePolicy, info.Rules![0].DestKey));
        Assert.AreEqual("hall", ((ITimeSeriesCommands)series).Info("mean").SourceKey);
    }

    private static string Format(IEnumerable<TimeSeriesTuple> samples) => string.Join(' ', samples.Select(sample => $"{(long)sample.Time}:{sample.Val}"));
}
