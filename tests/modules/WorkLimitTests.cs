using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>A command whose work is out of proportion to its request is refused, and ordinary large requests are not.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class WorkLimitTests : CommandTests
{
    private const string TooMuchWork = "-ERR too much work for a sketch";

    [TestMethod]
    [DataRow("SADD k a", "SRANDMEMBER k #")]
    [DataRow("HSET k a 1", "HRANDFIELD k #")]
    [DataRow("HSET k a 1", "HRANDFIELD k # WITHVALUES")]
    [DataRow("ZADD k 1 a", "ZRANDMEMBER k # WITHSCORES")]
    [DataRow("VADD k VALUES 1 1 a", "VRANDMEMBER k #")]
    public void NegativeCount_BeyondTheLimit_IsRefused(string given, string draw)
    {
        Given(given);
        Expect(
            "-ERR value is out of range, a negative count must be at least -5000000\r\n",
            draw.Replace("#", $"-{Limits.RepeatedDrawsMax + 1}", StringComparison.Ordinal));
        Assert.HasCount(1000 + 1, Run(draw.Replace("#", "-1000", StringComparison.Ordinal)).Split("$1\r\na\r\n"));
        Assert.HasCount(1 + 1, Run(draw.Replace("#", "1000000000", StringComparison.Ordinal)).Split("$1\r\na\r\n"));
    }

    [TestMethod]
    public void NegativeCount_WhoseReplyCannotFit_IsRefusedBeforeItIsWritten()
    {
        Given($"SADD k {new string('a', 100_000)}");
        long allocated = GC.GetAllocatedBytesForCurrentThread();

        Assert.ThrowsExactly<InsufficientMemoryException>(() => Run("SRANDMEMBER k -30000"));

        Assert.IsLessThan(16 * 1024 * 1024, GC.GetAllocatedBytesForCurrentThread() - allocated);
    }

    [TestMethod]
    [DataRow("KEYS #")]
    [DataRow("SCAN 0 MATCH #")]
    [DataRow("SSCAN set 0 MATCH #")]
    [DataRow("ARGREP array - + GLOB #")]
    [DataRow("PUBSUB CHANNELS #")]
    [DataRow("PSUBSCRIBE #")]
    public void Pattern_WithAHugeCharacterClass_IsRefused(string line)
    {
        Given("SADD set a", "ARSET array 0 a");
        string letters = new('a', Limits.GlobClassBytesMax - 2);
        Expect("-ERR a character class in a pattern may have at most 256 bytes\r\n", line.Replace("#", $"*[a{letters}]", StringComparison.Ordinal));
        Assert.DoesNotStartWith("-", Run(line.Replace("#", $"*[{letters}][{letters}]\\[{letters}{letters}", StringComparison.Ordinal)));
    }

    [TestMethod]
    [DataRow("t[1] = t t[2] = t", "reached lua stack limit")]
    [DataRow("t.map = {[t] = t}", "reached lua stack limit")]
    [DataRow("for i = 1, 10000 do t[i] = t end", "the reply of a script may have at most 5000000 values and 536870912 bytes")]
    public void ScriptReply_ThatRepeatsTablesEndlessly_IsAnError_AndItsWritesStay(string fill, string error)
    {
        Expect($"-ERR {error}\r\n", $"EVAL \"redis.call('SET', KEYS[1], 'v') local t = {{}} {fill} return t\" 1 k");
        Expect("$1\r\nv\r\n", "GET k");
    }

    [TestMethod]
    public void Source_BeyondTheLimit_IsNotCompiled()
    {
        const string TooLong = "-ERR a script or library may have at most 2097152 bytes\r\n";
        string longest = "return 1".PadRight(Limits.ScriptSourceBytesMax);
        Assert.AreEqual(":1\r\n", Send("EVAL", longest, "0"));
        Assert.AreEqual(TooLong, Send("EVAL", longest + " ", "0"));
        Assert.AreEqual(TooLong, Send("SCRIPT", "LOAD", longest + " "));
        Assert.AreEqual(TooLong, Send("FUNCTION", "LOAD", "#!lua name=lib\n" + longest));
        Assert.Contains("a chunk may have at most", Send("EVAL", "return select(2, loadstring(ARGV[1] .. ' '))", "0", longest));
        Assert.Contains("a chunk may have at most", Send("EVAL", "return select(2, load(function() return ARGV[1] end))", "0", longest));
    }

    [TestMethod]
    [DataRow("$[?(@ == $[*])]")]
    [DataRow("$[?(@ in $)]")]
    [DataRow("$[?($ == $)]")]
    [DataRow("$[?(@ > sum($))]")]
    public void JsonFilter_ThatRereadsRecords_IsChargedForThem(string path)
    {
        // Each of these visits fewer than ten million values.
        const int Count = 1800;
        Given($"JSON.SET k $ '[{string.Join(',', Enumerable.Range(0, Count).Select(static number => $"\"{number:d12}\""))}]'");
        Assert.StartsWith("-ERR the JSON path visits more than", Send("JSON.GET", "k", path));
        Assert.AreEqual("$16\r\n[\"000000000007\"]\r\n", Send("JSON.GET", "k", "$[?(@ == $[7])]"));
        Expect($"$6\r\n[{Count}]\r\n", "JSON.GET k count($[*])");
    }

    [TestMethod]
    public void JsonGet_WithManyPaths_ChargesThemTogether()
    {
        Given($"JSON.SET k $ '[{string.Join(',', Enumerable.Range(0, 300))}]'");
        string[] paths = [.. Enumerable.Range(1000, 500).Select(static number => $"$[?($[*] == {number})]")];
        Assert.StartsWith("$", Send(["JSON.GET", "k", .. paths[..3]]));
        Assert.StartsWith("-ERR the JSON path visits more than", Send(["JSON.GET", "k", .. paths]));
    }

    [TestMethod]
    public void JsonMget_OfARepeatedKey_FormatsItOnce()
    {
        string[] texts = [.. "ab".Select(static letter => $"[{string.Join(',', Enumerable.Repeat($"\"{letter}\"", 10_000))}]")];
        Assert.AreEqual("+OK\r\n", Send("JSON.MSET", "a", "$", texts[0], "b", "$", texts[1]));
        (string a, string b) = (Run("JSON.GET a"), Run("JSON.GET b"));
        long allocatedBy(string line)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Run(line);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Expect($"*5\r\n{a}{b}$-1\r\n{a}{b}", "JSON.MGET a b none a b .");
        Assert.IsLessThan(4 * allocatedBy("JSON.MGET a ."), allocatedBy("JSON.MGET a a a a a a a a ."));
    }

    [TestMethod]
    [DataRow("TOPK.RESERVE k 10 8 1024 0.9", "TOPK.INCRBY", " 100000", 100)]
    [DataRow("TOPK.RESERVE k 100000 8 7 0.9", "TOPK.ADD", "", 1000)]
    [DataRow("TOPK.RESERVE k 100000 8 7 0.9", "TOPK.QUERY", "", 1000)]
    [DataRow("TOPK.RESERVE k 10 8 1024 0.9", "TOPK.COUNT", "", 10_000)]
    [DataRow("CMS.INITBYDIM k 8 1024", "CMS.INCRBY", " 1", 10_000)]
    [DataRow("CMS.INITBYDIM k 8 1024", "CMS.QUERY", "", 10_000)]
    public void Sketch_OfExtremeDimensions_RefusesManyItems(string given, string command, string increment, int items)
    {
        Given(given);
        string before = Run("DUMP k");
        Assert.StartsWith(TooMuchWork, Run($"{command} k {Words(items, increment)}"));
        Expect(before, "DUMP k");
        Assert.StartsWith("*2\r\n", Run($"{command} k {Words(2, increment)}"));
    }

    [TestMethod]
    public void Sketch_OfOrdinaryDimensions_TakesManyItems()
    {
        Given("TOPK.RESERVE k 100");
        Assert.StartsWith("*10000\r\n", Run($"TOPK.INCRBY k {Words(10_000, " 100")}"));
    }

    [TestMethod]
    public void CountMinMerge_OfARepeatedSource_ReadsItOnce()
    {
        Given("CMS.INITBYDIM a 1000000 8", "CMS.INITBYDIM b 1000000 8", $"CMS.INCRBY a {Words(1000, " 1")}");

        // Reading it each time would take hours.
        Assert.AreEqual("+OK\r\n", Send(["CMS.MERGE", "b", "100000", .. Enumerable.Repeat("a", 100_000)]));

        Expect("*2\r\n:100000\r\n:0\r\n", "CMS.QUERY b 7 none");
    }

    [TestMethod]
    public void DigestMerge_ThatRepeatsALargeSourceOften_IsRefused()
    {
        Given("TDIGEST.CREATE a COMPRESSION 10000", $"TDIGEST.ADD a {Words(50_000, "")}");

        Assert.StartsWith("-ERR T-Digest: too much work", Send(["TDIGEST.MERGE", "b", "1000", .. Enumerable.Repeat("a", 1000)]));

        Expect(":0\r\n", "EXISTS b");
        Expect("+OK\r\n", "TDIGEST.MERGE b 3 a a a");
    }

    private static string Words(int count, string suffix) =>
        string.Join(' ', Enumerable.Range(0, count).Select(number => number.ToString(CultureInfo.InvariantCulture) + suffix));

    private string Send(params string[] arguments) => Keyspace.Connection.RunArguments(arguments);
}
