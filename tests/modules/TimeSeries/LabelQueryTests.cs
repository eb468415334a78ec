using Marekvs.Abstractions.Resp;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.TimeSeries;

[TestClass]
[Covers("TS.MGET", "TS.MRANGE", "TS.MREVRANGE", "TS.QUERYINDEX", "TS.QUERYLABELS")]
public sealed class LabelQueryTests : IAsyncDisposable
{
    private readonly SeriesNode _node = new(new RunnerSettings(Shards: 8));

    [TestInitialize]
    public void AddSeries() => _node.Given(
        "TS.ADD a 1 1 LABELS kind heat room hall", "TS.ADD b 1 2 LABELS kind heat room attic", "TS.ADD b 2 4", "TS.ADD c 2 8 LABELS kind heat",
        "TS.CREATE d LABELS kind light room hall", "TS.CREATE unlabelled");

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("TS.QUERYINDEX kind=heat", "[a, b, c]")]
    [DataRow("TS.QUERYINDEX kind=(heat,light) room=hall", "[a, d]")]
    [DataRow("TS.QUERYINDEX kind=heat room!=hall", "[b, c]")]
    [DataRow("TS.QUERYINDEX kind=heat room!=(hall,attic)", "[c]")]
    [DataRow("TS.QUERYINDEX kind=heat room=", "[c]")]
    [DataRow("TS.QUERYINDEX kind=heat room!=", "[a, b]")]
    [DataRow("TS.QUERYINDEX room!=", "(error) ERR TSDB: please provide at least one matcher")]
    [DataRow("TS.QUERYINDEX kind=(heat,)", "(error) ERR TSDB: failed parsing labels")]
    [DataRow("TS.QUERYLABELS LABELS", "[kind, room]")]
    [DataRow("TS.QUERYLABELS VALUES room FILTER kind=heat", "[attic, hall]")]
    [DataRow("TS.MGET WITHLABELS FILTER room=hall", "[[a, [[kind, heat], [room, hall]], [1, 1]], [d, [[kind, light], [room, hall]], []]]")]
    [DataRow("TS.MREVRANGE - + SELECTED_LABELS room FILTER kind=heat room!=hall", "[[b, [[room, attic]], [[2, 4], [1, 2]]], [c, [[room, (nil)]], [[2, 8]]]]")]
    [DataRow("TS.MRANGE - + AGGREGATION min,max 5 EXCLUDEEMPTY FILTER room=hall", "[[a, [], [[0, 1, 1]]]]")]
    [DataRow("TS.MRANGE - + WITHLABELS FILTER kind=heat GROUPBY kind REDUCE sum", "[[kind=heat, [[kind, heat], [__reducer__, sum], [__source__, a,b,c]], [[1, 3], [2, 12]]]]")]
    [DataRow("TS.MREVRANGE - + COUNT 1 FILTER kind=heat GROUPBY room REDUCE count", "[[room=attic, [], [[2, 1]]], [room=hall, [], [[1, 1]]]]")]
    public void Query_AnswersAlike_AloneAndInATransaction(string query, string reply)
    {
        Assert.AreEqual($"[{reply}]", InTransaction(query));
        _node.Expect(reply, query);
        Assert.AreEqual($"[{reply}]", InTransaction(query));
    }

    [TestMethod]
    public void Resp3_DescribesEachResult()
    {
        Assert.AreEqual("~1 $1 c ", Resp3("TS.QUERYINDEX kind=heat room="));
        Assert.AreEqual("%1 $1 c *2 %0 *2 :2 ,8 ", Resp3("TS.MGET FILTER kind=heat room="));
        Assert.AreEqual("%1 $1 c *3 %0 %1 $11 aggregators *1 $3 avg *1 *2 :0 ,8 ", Resp3("TS.MRANGE - + AGGREGATION avg 5 FILTER kind=heat room="));
        Assert.AreEqual(
            "%1 $9 room=hall *4 %1 $4 room $4 hall %1 $8 reducers *1 $3 max %1 $7 sources *2 $1 a $1 d *1 *2 :1 ,1 ",
            Resp3("TS.MRANGE - + WITHLABELS FILTER room=hall GROUPBY room REDUCE max"));
    }

    [TestMethod]
    public async Task Index_FollowsEveryKindOfChange_AndACrash()
    {
        _node.Expect("[a, b, c]", "TS.QUERYINDEX kind=heat");
        _node.Given("TS.ALTER a LABELS kind light", "RENAME b renamed", "COPY c copy", "PEXPIRE c 10", "SET d text");
        _node.Runner.Advance(20);
        _node.Expect("[a, copy, renamed]", "TS.QUERYINDEX kind=(heat,light)");
        await _node.Runner.Keyspace.CheckpointAsync();
        _node.Given("MOVE copy 1", "TS.CREATE late LABELS kind heat");
        await _node.CrashAsync();
        _node.Expect("[late, renamed]", "TS.QUERYINDEX kind=heat");
        Assert.AreEqual("[OK, 1, [new, renamed]]", InTransaction("TS.CREATE new LABELS kind heat", "DEL late", "TS.QUERYINDEX kind=heat"));
        _node.Given("FLUSHALL", "TS.CREATE fresh LABELS kind heat");
        Assert.AreEqual("[[fresh]]", InTransaction("TS.QUERYINDEX kind=heat"));
    }

    [TestMethod]
    [DataRow("TS.MRANGE", "TS.RANGE", "")]
    [DataRow("TS.MREVRANGE", "TS.REVRANGE", "COUNT 9000")]
    [DataRow("TS.MRANGE", "TS.RANGE", "AGGREGATION twa,last 700 EMPTY")]
    [DataRow("TS.MREVRANGE", "TS.REVRANGE", "AGGREGATION twa,last 700 EMPTY")]
    public void LongResults_ComeInPages_AndEqualThoseOfEachSeries(string many, string one, string options)
    {
        _node.Fill("a", 1, 10_000, static i => i % 17);
        _node.Fill("c", 1, 5_000, static i => i % 5);
        IReadOnlyList<RespValue> found = SeriesNode.Parse(_node.Runner.Run($"{many} - + {options} FILTER kind=heat")).Items!;
        Assert.HasCount(3, found);
        Assert.IsTrue(found.All(series => series.Items![2].ToString() == _node.Ask($"{one} {series.Items[0]} - + {options}")));
    }

    private string Resp3(string line) => _node.Runner.Run3(line).Replace("\r\n", " ", StringComparison.Ordinal);

    private string InTransaction(params string[] lines) => SeriesNode.Parse(_node.Runner.Connection.RunTransaction(lines.Select(line => line.Split(' ')))).ToString();
}
