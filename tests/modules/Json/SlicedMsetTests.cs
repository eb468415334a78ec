using System.Text.Json;
using System.Text.Json.Nodes;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Json;

/// <summary>In slices, each path of a JSON.MSET sees what the earlier ones have set, as it does in memory.</summary>
[TestClass]
public sealed class SlicedMsetTests
{
    private static readonly string[] Keys = ["k", "k", "k", "other"];
    private static readonly string[] Names = ["a", "b", "c"];
    private static readonly string[] Selectors = [".*", ".*", "..a", "..*", "[0]", "[-1]", "[1:]", "[?(@.a)]", "[?(@>4)]", "[?(@==$.b)]", "[?(length(@)==2)]"];

    private static readonly RunnerSettings Small = new(MemoryMax: 2 * 1024 * 1024, SegmentBytes: 8 * 1024 * 1024);

    /// <summary>Exceeds the working memory of the small node.</summary>
    private static readonly string Filler = JsonSerializer.Serialize(Enumerable.Repeat(new string('f', 12_000), 8));

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1)]
    [DataRow(6000)]
    public async Task RandomSteps_GiveTheDocumentsAndRecordsOfARunInMemory(int stringLength)
    {
        var random = new Random(stringLength);
        await using KeyspaceRunner small = ModuleSet.Open(Small);
        await using KeyspaceRunner large = ModuleSet.Open(new RunnerSettings(SegmentBytes: 8 * 1024 * 1024));
        int rounds = TestSize.Of(150, whenLong: 5000);
        int succeeded = 0;
        for (int round = 0; round < rounds; round++)
        {
            run("DEL", "k", "other");
            run("JSON.SET", "k", "$", value(depth: 3));
            run("JSON.SET", "k", DrawPath(random), value(depth: 2));
            run("JSON.DEL", "k", $"$.{pick(Names)}.{pick(Names)}");
            run("JSON.ARRINSERT", "k", "$.*", "0", "7");

            // A step that fails discards the others, so few may.
            List<string> steps = ["JSON.MSET", "filler", "$", Filler];
            for (int left = 8; left > 0; left--)
            {
                string[] step = [pick(Keys), DrawPath(random), value(depth: 2)];
                steps.AddRange(Succeeds(large, [.. steps, .. step]) || (left == 1 && round % 5 == 0) ? step : []);
            }

            succeeded += run([.. steps]).StartsWith('-') ? 0 : 1;
            foreach (string key in Keys.Distinct())
            {
                run("JSON.GET", key);
                run("JSON.DEBUG", "MEMORY", key);
            }

            string run(params string[] command)
            {
                string expected = large.Connection.RunArguments(command);
                Assert.AreEqual(expected, small.Connection.RunArguments(command), $"round {round}: {command[0]}");
                return expected;
            }
        }

        Assert.IsInRange(rounds * 4 / 5, rounds - 1, succeeded);

        string pick(string[] choices) => choices[random.Next(choices.Length)];

        string value(int depth) => DrawValue(random, depth, stringLength).ToJsonString();
    }

    [TestMethod]
    [DataRow("k $[3] 1 k $[-2:] 2", "$[?(@>0)]", "[1,2,2]")]
    [DataRow("k $[0] {} k $[0].a 1 k $[?(length(@)==1)].a 2", "$[0]", "[{\"a\":2}]")]
    public async Task Steps_InsideALongArray_SurviveACrash(string steps, string path, string expected)
    {
        await using KeyspaceRunner node = ModuleSet.Open(Small);

        Assert.AreEqual(Resp.Ok, node.Connection.RunArguments(["JSON.MSET", "k", "$", Filler, .. steps.Split(' ')]));

        await node.CrashAsync();
        Assert.AreEqual((Resp.Bulk(expected), Resp.Integer(8)), (node.Run($"JSON.GET k {path}"), node.Run("JSON.ARRLEN k")));
    }

    /// <summary>Tries the steps on copies of the keys.</summary>
    private static bool Succeeds(KeyspaceRunner node, string[] command)
    {
        node.Run("DEL k2 other2");
        node.Run("COPY k k2");
        return !node.Connection.RunArguments([.. command.Select(static word => Keys.Contains(word) ? $"{word}2" : word)]).StartsWith('-');
    }

    private static string DrawPath(Random random) => "$" + string.Concat(Enumerable.Range(0, random.Next(8) == 0 ? 0 : random.Next(1, 4))
        .Select(_ => random.Next(2) == 0 ? $".{Names[random.Next(Names.Length)]}" : Selectors[random.Next(Selectors.Length)]));

    private static JsonNode DrawValue(Random random, int depth, int stringLength) => random.Next(depth == 0 ? 2 : 10) switch
    {
        0 => random.Next(9),
        1 => new string((char)('p' + random.Next(3)), stringLength),
        < 5 => new JsonArray([.. Enumerable.Range(0, random.Next(5)).Select(_ => DrawValue(random, depth - 1, stringLength))]),
        _ => new JsonObject(random.GetItems(Names, 3).Distinct().Select(name => KeyValuePair.Create(name, (JsonNode?)DrawValue(random, depth - 1, stringLength)))),
    };
}
