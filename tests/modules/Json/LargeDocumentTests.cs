using System.Text.Json;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Json;

/// <summary>Matches and members beyond the working memory give the results that they give in memory.</summary>
[TestClass]
public sealed class LargeDocumentTests
{
    private const int Members = 1500;

    private static readonly string Document = JsonSerializer.Serialize(new
    {
        numbers = Enumerable.Range(0, Members).Select(static i => i / 7.0),
        map = Enumerable.Range(0, Members).ToDictionary(
            static i => $"m{i * 7919 % Members}",
            static i => new { n = i, a = (object[])[(int[])[1], 2], o = new { o = new { b = true } }, s = new string('s', i % 90) }),
    });

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("GET k $.map.*.n map.*.s", "TYPE k $..*", "OBJKEYS k map", "STRLEN k map.*.s", "MGET k k $..b", "GET k $[?(@[*]==$.numbers[900:])]")]
    [DataRow("GET k $.numbers.stddev() $.numbers.sum() $.numbers.max() $.numbers.index(-5) $.map.keys().last() $.numbers.append(-1).min()")]
    [DataRow("NUMINCRBY k $..n 2", "NUMMULTBY k numbers[*] 2", "DEL k $.map[?(@.n>500)]")]
    [DataRow("DEL k $..o", "CLEAR k $.numbers[*,*]")]
    [DataRow("SET k $..o 1", "ARRPOP k map.*.a")]
    [DataRow("MERGE k $.map.* '{\"s\":null}'", "TOGGLE k $..b")]
    [DataRow("MERGE k $..o '{\"x\":1}'", "ARRPOP k $.map..* 0")]
    [DataRow("ARRAPPEND k $.map[?(@.n<90)]..* [7,[8]]", "ARRPOP k $.map[?(@.n<90)]..* -1", "ARRTRIM k $.map[?(@.n<90)]..* 1 1")]
    [DataRow("MERGE k $.map..* '{\"b\":null,\"x\":1,\"o\":{\"y\":2,\"b\":{\"z\":null},\"x\":{\"q\":3},\"o\":{\"y\":null,\"o\":4}}}'")]
    [DataRow("MERGE k $..o '{\"o\":null,\"p\":{}}'", "MERGE k $.map.*..* null")]
    [DataRow("MSET k $.map.*.n {} k $.map.m5.n.x 1")]
    [DataRow("MSET k $.numbers[1] 0 k $.map.*.n '{\"o\":1}' k $.map[?(@.s!=$.map.m0.s)].s '\"\"' k $..o '{\"n\":[]}' k $..n.o.n 2")]
    [DataRow("MSET k $.map.m0.n 700 k $.map[?(@.n<=$.map.m0.n)].n -1")]
    public async Task Commands_WithASmallBudget_MatchThoseWithALargeOne(params string[] commands)
    {
        await using KeyspaceRunner small = Open(new RunnerSettings(MemoryMax: 2 * 1024 * 1024, ResidentElementsMax: 256));
        await using KeyspaceRunner large = Open(new RunnerSettings());
        foreach (string command in commands.Append("GET k"))
        {
            await small.Keyspace.ReloadAsync();
            string expected = large.Run($"JSON.{command}");
            Assert.DoesNotStartWith("-", expected, command);
            Assert.AreEqual(expected, small.Run($"JSON.{command}"), command);
            CollectionAssert.AreEqual(large.TakeEvents().ToArray(), small.TakeEvents().ToArray(), command);
        }
    }

    [TestMethod]
    public async Task Dump_InParts_IsTheSameWithAnyBudget_AndRestores()
    {
        await using KeyspaceRunner small = Open(new RunnerSettings(MemoryMax: 2 * 1024 * 1024, ResidentElementsMax: 256));
        await using KeyspaceRunner large = Open(new RunnerSettings());
        await small.Keyspace.ReloadAsync();

        string dump = small.Run("DUMP k");

        Assert.AreEqual(large.Run("DUMP k"), dump);
        Assert.AreEqual(Resp.Ok, large.Connection.RunArguments("RESTORE", "copy", "0", RespReading.String(dump)));
        Assert.AreEqual(Resp.Bulk(Document), large.Run("JSON.GET copy"));
    }

    private static KeyspaceRunner Open(RunnerSettings settings)
    {
        KeyspaceRunner runner = ModuleSet.Open(settings with { SegmentBytes = 8 * 1024 * 1024 });
        Assert.AreEqual(Resp.Ok, runner.Connection.RunArguments("JSON.SET", "k", "$", Document));
        return runner;
    }
}
