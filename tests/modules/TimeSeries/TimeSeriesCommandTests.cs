using Marekvs.Abstractions;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.TimeSeries;

[TestClass]
[Covers(
    "TS.ADD", "TS.ALTER", "TS.CREATE", "TS.CREATERULE", "TS.DECRBY", "TS.DEL", "TS.DELETERULE", "TS.GET", "TS.INCRBY", "TS.INFO", "TS.MADD", "TS.NRANGE",
    "TS.NREVRANGE", "TS.RANGE", "TS.READ", "TS.REVRANGE")]
public sealed class TimeSeriesCommandTests : IAsyncDisposable
{
    private readonly SeriesNode _node = new(new RunnerSettings(Shards: 8));

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    public void JoinedRange_ThatMultipliesItsWork_IsRefused()
    {
        string[] names = [.. Enumerable.Range(0, 1000).Select(static number => $"k{number}")];
        _node.Given([.. names.Select(static name => $"TS.CREATE {name}")]);
        _node.Given($"TS.MADD {string.Join(' ', Enumerable.Range(0, (Limits.TimeSeriesJoinedValuesMax / 1000) + 1).Select(static time => $"k0 {time} 1"))}");

        Assert.Contains("more than 2000000 values", _node.Ask($"TS.NRANGE 1000 {string.Join(' ', names)} - +"));
        Assert.StartsWith("[[0, [1, NaN,", _node.Ask($"TS.NRANGE 1000 {string.Join(' ', names)} - + COUNT 1"));
        Assert.Contains("named at most 16 times", _node.Ask($"TS.NREVRANGE 17 {string.Join(' ', Enumerable.Repeat("k0", 17))} - +"));
    }

    [TestMethod]
    public void Replies_HaveTheShapesOfBothProtocols()
    {
        _node.Given("TS.CREATE a RETENTION 500 DUPLICATE_POLICY last IGNORE 5 0.5 LABELS room hall", "TS.CREATE b", "TS.CREATERULE a b AGGREGATION std.p 10 3", "TS.ADD a 7 1.5");
        Assert.AreEqual("*2\r\n:7\r\n+1.5\r\n", _node.Runner.Run("TS.GET a"));
        Assert.AreEqual("*1\r\n*2\r\n:7\r\n,1.5\r\n", _node.Runner.Run3("TS.RANGE a - +"));
        _node.Expect("[]", "TS.GET b");
        _node.Expect("TSDB-TYPE", "TYPE a");
        Assert.EndsWith(
            "firstTimestamp, 7, lastTimestamp, 7, retentionTime, 500, chunkCount, 1, chunkSize, 4096, chunkType, compressed, duplicatePolicy, last, " +
            "labels, [[room, hall]], sourceKey, (nil), rules, [[b, 10, STD.P, 3]], ignoreMaxTimeDiff, 5, ignoreMaxValDiff, 0.5]",
            _node.Ask("TS.INFO a"));
        Assert.Contains("+labels\r\n%1\r\n$4\r\nroom\r\n$4\r\nhall\r\n+sourceKey\r\n_\r\n+rules\r\n%1\r\n$1\r\nb\r\n*3\r\n:10\r\n+STD.P\r\n:3\r\n", _node.Runner.Run3("TS.INFO a"));
        Assert.Contains("keySelfName, a, Chunks, [[startTimestamp, 7, endTimestamp, 7, samples, 1, size, ", _node.Ask("TS.INFO a DEBUG"));
    }

    [TestMethod]
    [DataRow("TS.CREATE k", "ERR TSDB: key already exists")]
    [DataRow("TS.GET none", "ERR TSDB: the key does not exist")]
    [DataRow("TS.ADD text 1 1", "ERR TSDB: the key is not a TSDB key")]
    [DataRow("TS.RANGE text - +", "ERR WRONGTYPE")]
    [DataRow("TS.ADD k 1000 2", "ERR TSDB: Error at upsert")]
    [DataRow("TS.ADD k 1000 nan ON_DUPLICATE sum", "ERR TSDB: Error at upsert")]
    [DataRow("TS.ADD k 899 2", "ERR TSDB: Timestamp is older than retention")]
    [DataRow("TS.ADD k -1 2", "ERR TSDB: invalid timestamp, must be")]
    [DataRow("TS.ADD k 2000 inf", "ERR TSDB: invalid value")]
    [DataRow("TS.ADD k 2000 1.", "ERR TSDB: invalid value")]
    [DataRow("TS.ADD k 2000 .1", "ERR TSDB: invalid value")]
    [DataRow("TS.ADD new 1 1 LABELS a b,c", "ERR TSDB: Couldn't parse LABELS")]
    [DataRow("TS.CREATE new CHUNK_SIZE 9999999999", "ERR TSDB: CHUNK_SIZE value must be")]
    [DataRow("TS.ALTER k RETENTION 5 IGNORE 1", "ERR TSDB: Couldn't parse IGNORE")]
    [DataRow("TS.INCRBY k 1 TIMESTAMP 999", "TSDB: timestamp must be equal to or higher")]
    [DataRow("TS.INCRBY k 1 TIMESTAMP", "ERR TSDB: invalid timestamp")]
    [DataRow("TS.RANGE k - + AGGREGATION median 5", "ERR TSDB: Unknown aggregation type")]
    [DataRow("TS.RANGE k - + AGGREGATION avg", "ERR TSDB: Couldn't parse AGGREGATION")]
    [DataRow("TS.RANGE k - + ALIGN start AGGREGATION avg 5", "ERR TSDB: start alignment")]
    [DataRow("TS.RANGE k - + COUNT 0", "ERR TSDB: Invalid COUNT value")]
    [DataRow("TS.NRANGE 2 k k - + AGGREGATION avg 5", "ERR TSDB: the number of AGGREGATION arguments")]
    [DataRow("TS.NRANGE 9 k k - +", "ERR wrong number of arguments")]
    [DataRow("TS.CREATERULE k k AGGREGATION avg 5", "ERR TSDB: the source key and destination key should be different")]
    [DataRow("TS.DELETERULE k text", "ERR TSDB: compaction rule does not exist")]
    [DataRow("TS.READ k 0 BLOCK 5 2 MAX_COUNT 1", "TSDB: BLOCK min_count must be <= MAX_COUNT")]
    public void BadInput_IsRefused_AndChangesNothing(string command, string error)
    {
        _node.Given("TS.ADD k 1000 1 RETENTION 100", "SET text 1");
        string before = _node.Runner.Run("DUMP k");
        Assert.StartsWith("-" + error, _node.Runner.Run(command));
        Assert.AreEqual(before, _node.Runner.Run("DUMP k"));
        _node.Expect("2", "EXISTS k text new");
    }

    [TestMethod]
    public void Sizes_AboveTheirLimits_AreRefused()
    {
        string many = string.Join(' ', Enumerable.Range(0, Limits.TimeSeriesListMax + 1));
        _node.Given("TS.ADD k 0 1", $"TS.ADD k {long.MaxValue} 2");
        Assert.Contains("EMPTY would fill", _node.Ask("TS.RANGE k - + AGGREGATION sum 1 EMPTY"));
        _node.Expect($"[[{long.MaxValue}, 2], [{long.MaxValue - 1}, 0]]", "TS.REVRANGE k - + COUNT 2 AGGREGATION sum 1 EMPTY");
        _node.Expect($"[[{long.MaxValue}, 1], [{long.MaxValue}, 2]]", $"TS.RANGE k - + AGGREGATION max {long.MaxValue} BUCKETTIMESTAMP end");
        Assert.Contains("at most 1024 timestamps", _node.Ask($"TS.RANGE k - + FILTER_BY_TS {many}"));
        Assert.Contains("at most 1024 labels", _node.Ask($"TS.ALTER k LABELS {many} {many}"));
        Assert.Contains("at most 1024 labels", _node.Ask($"TS.ALTER k LABELS a {new string('x', Limits.TimeSeriesLabelBytesMax)}"));
        Assert.Contains("numkeys must be at most", _node.Ask($"TS.NRANGE {Limits.TimeSeriesListMax + 1} {many} - +"));
        for (int i = 0; i <= Limits.TimeSeriesRulesMax; i++)
        {
            _node.Given($"TS.CREATE d{i}");
            Assert.Contains(i < Limits.TimeSeriesRulesMax ? "OK" : "at most 128 compaction rules", _node.Ask($"TS.CREATERULE k d{i} AGGREGATION sum 10"));
        }
    }

    [TestMethod]
    public void Writes_FollowIgnoreAndTheClock_AndRaiseEvents()
    {
        _node.Given("TS.CREATE k DUPLICATE_POLICY last IGNORE 10 1", "TS.CREATE d", "TS.CREATERULE k d AGGREGATION count 100");
        _node.Expect("[5, 5, 16, 17, (error) ERR TSDB: the key is not a TSDB key, 18]", "TS.MADD k 5 1 k 15 2 k 16 2 k 17 3.5 none 1 1 k 18 NaN");
        _node.Given("TS.ADD k 100 1", "TS.DECRBY k 2.5", "TS.INCRBY k 4", "TS.DEL k 0 5", "TS.ALTER k LABELS a b", "TS.DELETERULE k d");
        _node.Expect($"[[16, 2], [17, 3.5], [18, NaN], [100, 1], [{_node.Runner.Now}, 2.5]]", "TS.RANGE k - +");
        _node.Expect("[[0, 2], [100, 1]]", "TS.RANGE d - +");
        Assert.AreEqual(
            "d ts.create k,d ts.create d,d ts.createrule:src k,d ts.createrule:dest d,d ts.add k,d ts.add k,d ts.add k,d ts.add k,d ts.add k,d ts.add:dest d,d ts.add k," +
            "d ts.add:dest d,g ts.decrby k,g ts.incrby k,d ts.del k,d ts.alter k,d ts.deleterule:src k,d ts.deleterule:dest d",
            string.Join(',', _node.Runner.TakeEvents()));
    }

    [TestMethod]
    public void Rule_StartsAtItsCreation_AndLatestShowsTheOpenBucket()
    {
        _node.Given("TS.ADD k 1 100", "TS.ADD k 11 100", "TS.CREATE d", "TS.CREATERULE k d AGGREGATION sum 10", "TS.ADD k 12 1", "TS.ADD k 25 2");
        _node.Expect("[[10, 1]]", "TS.RANGE d - +");
        _node.Expect("[[20, 2], [10, 1]]", "TS.REVRANGE d - + LATEST");
        _node.Expect("[20, 2]", "TS.GET d LATEST");
        _node.Given("TS.ADD k 13 1", "TS.ADD k 2 1");
        _node.Expect("[[0, 101], [10, 102]]", "TS.RANGE d - +");
    }

    [TestMethod]
    public void Rule_FollowsRenames_ButNotCopiesOrDeletes()
    {
        _node.Given("TS.CREATE k", "TS.CREATE d", "TS.CREATERULE k d AGGREGATION sum 10", "TS.ADD k 1 1", "RENAME k source", "RENAME d target", "COPY source copy");
        _node.Given("TS.ADD source 10 2", "TS.ADD copy 2 50", "TS.ADD copy 10 2");
        _node.Expect("[[0, 1]]", "TS.RANGE target - +");
        Assert.AreEqual("source [[target, 10, SUM, 0]] []", $"{_node.Info("target", "sourceKey")} {_node.Info("source", "rules")} {_node.Info("copy", "rules")}");
        Assert.Contains("already has a src rule", _node.Ask("TS.CREATERULE copy target AGGREGATION sum 10"));
        _node.Given("DEL target", "TS.CREATE target", "TS.ADD source 20 3", "TS.CREATERULE target source AGGREGATION sum 10");
        _node.Expect("[]", "TS.RANGE target - +");
    }

    [TestMethod]
    public void Retention_FreesChunks_ButKeepsWhatARuleNeeds()
    {
        _node.Given("TS.CREATE short RETENTION 10000", "TS.CREATE source RETENTION 10000", "TS.CREATE d", "TS.CREATERULE source d AGGREGATION count 5000000");
        _node.Fill("short", 0, 12_000, static i => i);
        _node.Fill("source", 0, 12_000, static i => i);
        _node.Expect("[[0, 5000], [5000000, 5000], [10000000, 2000]]", "TS.RANGE d - + LATEST");
        Assert.AreEqual("11 11989000", $"{_node.Info("source", "totalSamples")} {_node.Info("source", "firstTimestamp")}");
        Assert.Contains(_node.Info("short", "chunkCount"), (string[])["1", "2"]);
        Assert.Contains(_node.Info("source", "chunkCount"), (string[])["3", "4"]);
        Assert.Contains("beyond the series retention period", _node.Ask("TS.DEL source 11995000 +"));
    }

    [TestMethod]
    public void Nrange_JoinsSeriesByTimestamp()
    {
        _node.Given("TS.ADD a 1 1", "TS.ADD a 12 2", "TS.ADD b 12 3", "TS.ADD b 13 4");
        _node.Expect("[[1, [1, NaN]], [12, [2, 3]], [13, [NaN, 4]]]", "TS.NRANGE 2 a b - +");
        _node.Expect("[[10, [1, 3, 4]]]", "TS.NREVRANGE 2 a b - + AGGREGATION count min,max 10 COUNT 1");
    }

    [TestMethod]
    public async Task Read_WaitsForEnoughSamples_OrItsTimeout()
    {
        _node.Given("TS.ADD k 1 1", "TS.ADD k 2 2");
        _node.Expect("[[1, 1]]", "TS.READ k - MAX_COUNT 1");
        _node.Expect("[[2, 2]]", "TS.READ k +");
        Task<string> enough = _node.Runner.Connect().Start("TS.READ k $ BLOCK 0 2");
        Task<string> timed = _node.Runner.Connect().Start("TS.READ k 4 BLOCK 50 9");
        _node.Given("TS.ADD k 3 3", "TS.ADD k 4 4");
        Assert.AreEqual("[[3, 3], [4, 4]]", SeriesNode.Parse(await enough.WaitAsync(Eventually.Patience)).ToString());
        await Eventually.HoldsAsync("the timeout passes", () =>
        {
            _node.Runner.Advance(50);
            return timed.IsCompleted;
        });
        Assert.AreEqual("[[4, 4]]", SeriesNode.Parse(await timed).ToString());
        Assert.Contains("not allowed inside MULTI", _node.Runner.Connection.RunTransaction([["TS.READ", "k", "$", "BLOCK", "0", "1"]]));
    }
}
