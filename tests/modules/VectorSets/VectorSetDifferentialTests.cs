using System.Globalization;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.VectorSets;

/// <summary>Random commands here and in Redis 8. Numbers may differ by the rounding of single precision.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[TestCategory(RedisServer.Category)]
public sealed class VectorSetDifferentialTests
{
    private static readonly string[] Documents =
    [
        """{"n":1,"s":"red","t":true,"l":[1,"a",[2]]}""", """{ "n" : -2.5e0, "s":"", "t":false, "z":null, "l":[] }""",
        """{"o":{"n":5},"n":3,"s":"3","a-b":2,"l":["red",3]}""", """{"n":0,"s":"dark red","l":[{}],"z":0}""", """{"n":2,"s":""", "[1]", "text",
    ];

    [TestMethod]
    [DataRow(1, 2)]
    [DataRow(2, 3)]
    public async Task RandomCommands_AnswerAsRedis(int seed, int protocol)
    {
        var random = new Random(seed);
        using RedisServer redis = Redis8.Start();
        await using KeyspaceRunner ours = ModuleSet.Open();
        redis.Run($"HELLO {protocol}");
        ours.Connection.ProtocolVersion = protocol;
        Assert.AreEqual(redis.Run("SET text 1"), ours.Run("SET text 1"));
        for (int step = 0; step < 5000; step++)
        {
            string[] command = NextCommand(random, exists: key => ours.Run($"EXISTS {key}") == Resp.Integer(1));
            AssertAlike(command, redis.Connection.RunArguments(command), ours.Connection.RunArguments(command));
        }
    }

    [TestMethod]
    public async Task RandomFilters_SelectAsRedis()
    {
        var random = new Random(3);
        using RedisServer redis = Redis8.Start();
        await using KeyspaceRunner ours = ModuleSet.Open();
        for (int i = 0; i <= Documents.Length; i++)
        {
            string[] add = ["VADD", "k", "VALUES", "2", "9", $"{2 * i}", $"e{i}", .. i < Documents.Length ? ["SETATTR", Documents[i]] : Array.Empty<string>()];
            Assert.AreEqual(redis.Connection.RunArguments(add), ours.Connection.RunArguments(add));
        }

        HashSet<string> selections = [];
        for (int step = 0; step < 6000; step++)
        {
            string filter = Expression(random, depth: 3);
            filter = step % 3 == 0 ? filter.Remove(random.Next(filter.Length), 1).Insert(random.Next(filter.Length - 1), Pick(random, "", "", "(", "-", "e", "'", "$", ",", ".")) : filter;
            string[] search = ["VSIM", "k", "ELE", "e0", "TRUTH", "NOTHREAD", "FILTER", filter];
            string expected = redis.Connection.RunArguments(search);
            Assert.AreEqual(expected, ours.Connection.RunArguments(search), filter);
            selections.Add(expected[0] == '*' ? expected : "");
        }

        Assert.IsGreaterThan(15, selections.Count);
    }

    /// <summary>Redis keeps the graph that it is given, so its recall shows whether that is a good one.</summary>
    [TestMethod]
    [DataRow("Q8", true)]
    [DataRow("NOQUANT", false)]
    public async Task Dump_OfALargeSet_IsSearchedWellByRedis_AndComesBack(string quantization, bool isIndexed)
    {
        var random = new Random(4);
        using RedisServer redis = Redis8.Start();
        await using var ours = new VectorNode(new RunnerSettings(MemoryMax: 1024 * 1024, ResidentElementsMax: 100));
        ours.Fill("k", 900, random, $"{quantization} EF 30");
        await (isIndexed ? ours.IndexAsync() : Task.CompletedTask);
        for (int i = 0; i < 50; i++)
        {
            ours.Run($"VREM k e{i}");
            ours.Run($"VADD k {VectorNode.Values(random)} e{875 + i} {quantization}");
        }

        await ours.Runner.Keyspace.ReloadAsync();
        Assert.AreEqual(Resp.Ok, redis.Connection.RunArguments("RESTORE", "k", "0", RespReading.String(ours.Run("DUMP k"))));
        string[] queries = [.. Enumerable.Range(0, 30).Select(_ => $"VSIM k {VectorNode.Values(random)}")];
        Assert.IsGreaterThan(0.95, queries.Average(query => RespReading.Strings(redis.Run($"{query} EF 30")).Intersect(RespReading.Strings(ours.Run($"{query} TRUTH"))).Count() / 10.0));

        // Redis goes on to change that graph.
        for (int i = 100; i < 300; i++)
        {
            Assert.AreEqual(ours.Run($"VREM k e{i}"), redis.Run($"VREM k e{i}"));
            string add = $"VADD k {VectorNode.Values(random)} new{i} {quantization}";
            Assert.AreEqual(ours.Run(add), redis.Run(add));
        }

        Assert.AreEqual(Resp.Ok, ours.Runner.Connection.RunArguments("RESTORE", "back", "0", RespReading.String(redis.Run("DUMP k"))));
        foreach (string read in (string[])["VRANGE K - +", "VEMB K e500 RAW", "VEMB K new200 RAW", "VGETATTR K e500", "VSIM K ELE e500 TRUTH WITHSCORES WITHATTRIBS"])
        {
            Assert.AreEqual(ours.Run(read.Replace(" K ", " k ", StringComparison.Ordinal)), ours.Run(read.Replace(" K ", " back ", StringComparison.Ordinal)), read);
        }
    }

    [TestMethod]
    [DataRow("VALUES 3 1 -2 3 e BIN M 5")]
    [DataRow("REDUCE 3 VALUES 7 1 -2 3 5 8 0 4 e NOQUANT")]
    public async Task Dump_OfOtherShapes_GoesBothWays(string element)
    {
        using RedisServer redis = Redis8.Start();
        await using KeyspaceRunner ours = ModuleSet.Open();
        Assert.AreEqual(redis.Run($"VADD k {element}"), ours.Run($"VADD k {element}"));
        Assert.AreEqual(Resp.Ok, redis.Connection.RunArguments("RESTORE", "copy", "0", RespReading.String(ours.Run("DUMP k"))));
        Assert.AreEqual(Resp.Ok, ours.Connection.RunArguments("RESTORE", "copy", "0", RespReading.String(redis.Run("DUMP k"))));
        foreach (string line in (string[])["VEMB copy e", $"VADD copy {element}", "VINFO copy"])
        {
            AssertAlike(line.Split(' '), redis.Run(line), ours.Run(line));
        }
    }

    private static void AssertAlike(string[] command, string redis, string ours)
    {
        string shown = $"{string.Join(' ', command)}\nRedis: {redis}\nours: {ours}";
        (string[] expected, string[] found) = (Comparable(command, redis), Comparable(command, ours));
        Assert.HasCount(expected.Length, found, shown);
        foreach ((string a, string b) in expected.Zip(found))
        {
            Assert.IsTrue(a == b || (IsNumber(a, out double x) && IsNumber(b, out double y) && Math.Abs(x - y) <= 1e-4), shown);
        }
    }

    private static bool IsNumber(string line, out double number) => double.TryParse(line.TrimStart(','), CultureInfo.InvariantCulture, out number);

    /// <summary>The lines of a reply, without what depends on chance or on the graph. Binary vectors have many ties.</summary>
    private static string[] Comparable(string[] command, string reply)
    {
        string[] lines = [.. reply.Split("\r\n").Where(line => !line.StartsWith('$') || line == "$-1")];
        return reply.StartsWith("-ERR wrong number", StringComparison.Ordinal) ? [reply.ToUpperInvariant()]
            : command is ["VINFO", ..] && lines.Length > 18 ? [.. lines[..12], .. lines[13..16], lines[17]]
            : command is ["VLINKS", ..] && reply[0] == '*' ? []
            : command is ["VRANDMEMBER", ..] && reply[0] == '$' && reply != Resp.Nil ? []
            : command is ["VRANDMEMBER", ..] ? lines[..1]
            : command is ["VSIM", "bin", ..] ? [.. lines.Where(line => !line.StartsWith('e') && (line == lines[0] || IsNumber(line, out _)))]
            : lines;
    }

    private static string[] NextCommand(Random random, Predicate<string> exists)
    {
        string key = Pick(random, "q8", "q8", "f32", "f32", "bin", "reduced", "reduced", "text", "none");
        string element() => $"e{random.Next(9)}";
        string rarely(string usual, params string[] others) => random.Next(12) == 0 ? Pick(random, others) : usual;
        string maybe(string option) => random.Next(4) == 0 ? option : "";
        string vector() => rarely(
            VectorNode.Values(random, key == "reduced" ? 7 : 5), VectorNode.Values(random, 3), "VALUES 5 1 2", "VALUES 2 1 x", "VALUES 0 1", "FP32 abc", "FP16 ab",
            $"FP32 {string.Concat(Enumerable.Range(0, 5).Select(_ => $"\0\0{(char)random.Next(48, 90)}A"))}");
        string shape = key switch { "f32" or "reduced" => "noquant", "bin" => "BIN M 8", _ => maybe("Q8") };
        string bound(string open) => rarely(Pick(random, open, $"[{element()}", $"({element()}", "[e"), "-", "+", "[", "e1");

        // Redis 8.8 does not count attributes that are set with CAS.
        string line = random.Next(20) switch
        {
            < 5 when key != "none" => $"VADD {key} {rarely(key == "reduced" ? "REDUCE 4" : "", "REDUCE 0", "REDUCE 9")} {vector()} {rarely(element(), "")} {shape} " +
                $"{Pick(random, "", "CAS", $"SETATTR #{random.Next(Documents.Length + 1)}")} {rarely(maybe("EF 50"), "EF 0", "M 3", "M 4097", "EF", "what")}",

            // Other shapes are tried only where they are refused, so that each key keeps its own.
            5 when exists(key) => $"VADD {key} {Pick(random, "", "REDUCE 2", "REDUCE 4")} {vector()} {element()} {Pick(random, shape, "BIN", "M 5")}",
            < 10 => $"VSIM {key} {(random.Next(2) == 0 ? $"ELE {element()}" : rarely(vector(), VectorNode.Values(random, 4)))} {maybe("WITHSCORES")} " +
                $"{(key == "bin" ? "" : maybe("withattribs"))} {maybe("COUNT 3")} {maybe("EPSILON 0.43")} {maybe("TRUTH")} {maybe("NOTHREAD")} {maybe("FILTER .n>0")} " +
                rarely(maybe("EF 200 FILTER-EF 999"), "COUNT 0", "EF 0", "EPSILON 0", "EPSILON x", "FILTER-EF -1", "FILTER .n>", "COUNT", "what"),
            10 => $"VREM {key} {element()}",
            11 => $"VEMB {key} {element()} {(key == "reduced" ? "" : rarely(maybe("RAW"), "what"))}",
            12 => $"VSETATTR {key} {element()} #{random.Next(Documents.Length + 1)}",
            13 => $"{Pick(random, "VGETATTR", "VISMEMBER")} {key} {rarely(element(), "", "a b")}",
            14 or 15 => $"{Pick(random, "VCARD", "VDIM", "VINFO", "TYPE")} {key}",
            16 => $"VLINKS {key} {element()} {rarely(maybe("WITHSCORES"), "what", "WITHSCORES x")}",
            17 => $"VRANDMEMBER {key} {Pick(random, "", "0", "2", "-12", "99", "x", "1 2")}",
            _ => random.Next(30) == 0 && key != "text" ? $"DEL {key}" : $"VRANGE {key} {bound("-")} {bound("+")} {Pick(random, "", "", "2", "0", "-1", "x", "1 2")}",
        };
        return [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(word => word is ['#', char digit] ? Documents.ElementAtOrDefault(digit - '0') ?? "" : word)];
    }

    private static string Expression(Random random, int depth) => (depth == 0 ? 0 : random.Next(7)) switch
    {
        0 or 1 => Pick(random, ".n", ".n", ".s", ".s", ".t", ".l", ".z", ".o", ".a-b", "0", "1", "-2.5", "3", "2e0", "'red'", "\"3\"", "''", "null", "[1, 3,'red']", "[]") + " ",
        2 => $"({Expression(random, depth - 1)})",
        3 => Pick(random, "!", "not ") + Expression(random, depth - 1),
        _ => Expression(random, depth - 1) + Pick(random, "+", "- ", "*", "/", "%", "**", "<", "<=", ">", ">=", "==", "== ", "!=", "in ", "and ", "&&", "or ", "||") +
            Expression(random, depth - 1),
    };

    private static string Pick(Random random, params string[] choices) => choices[random.Next(choices.Length)];
}
