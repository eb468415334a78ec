using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Array and JSON ranges, and stream trims that regard groups, do not visit each element that they remove.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LongRemovalTests
{
    private const int Count = 6000;
    private const string Array = "ARINSERT k v#";
    private const string Stream = "XADD k # f v";
    private const string Early = "XGROUP CREATE k g 0; XREADGROUP GROUP g c COUNT 2 STREAMS k >; XGROUP SETID k g $";
    private const string Pending = "XGROUP CREATE k g 5000; XREADGROUP GROUP g c COUNT 2 STREAMS k >; XGROUP SETID k g 5010";

    public static IEnumerable<(string Fill, string Setup, string Command, string Reply, string Read, string Shown)> Cases =>
    [
        (Array, "EXISTS k", "ARDELRANGE k 5001 2", ":5000\r\n", "ARSCAN k 1 9000 LIMIT 2", ":5002\r\n"),
        (Array, "EXISTS k", "ARDELRANGE k 0 2999 3001 18446744073709551614", ":5999\r\n", "ARLEN k", ":3001\r\n"),
        (Array, "EXISTS k", "ARDELRANGE k 1 2 4 2999 3001 5998", ":5996\r\n", "ARSCAN k 4 9000 LIMIT 1", ":3000\r\n"),
        (Stream, "EXISTS k", "XADD k MAXLEN 1 ACKED 7000 f v", "$6\r\n7000-0\r\n", "XLEN k", ":1\r\n"),
        (Stream, "XGROUP CREATE k g $", "XTRIM k MAXLEN 10 ACKED", ":5990\r\n", "XRANGE k - + COUNT 1", "\n5991-0"),
        (Stream, "XGROUP CREATE k g $; XGROUP CREATE k h 5500", "XTRIM k MAXLEN 0 ACKED", ":5500\r\n", "XRANGE k - + COUNT 1", "\n5501-0"),
        (Stream, Pending, "XTRIM k MAXLEN 0 ACKED", ":5008\r\n", "XRANGE k - + COUNT 1", "\n5001-0"),
        (Stream, Pending, "XTRIM k MAXLEN 997 ACKED", ":5003\r\n", "XRANGE k 5003 + COUNT 1", "\n5006-0"),
        (Stream, Pending, "XTRIM k MINID ~ 5900 LIMIT 4500 ACKED", ":4500\r\n", "XRANGE k - + COUNT 1", "\n4501-0"),
        (Stream, Early, "XTRIM k MAXLEN 12 ACKED", ":5988\r\n", "XRANGE k 3 + COUNT 1", "\n5991-0"),
        (Stream, Early, "XTRIM k MAXLEN 12 DELREF", ":5988\r\n", "XPENDING k g", "*4\r\n:0\r\n"),
        (Stream, Pending, "XTRIM k MINID 5002 DELREF", ":5001\r\n", "XPENDING k g", ":1\r\n$6\r\n5002-0"),
        (Stream, $"{Pending}; XCLAIM k g c 0 1 FORCE; XDEL k 1", "XADD k MAXLEN 0 ACKED 7000 f v", "$6\r\n7000-0\r\n", "XLEN k", ":993\r\n"),
        (Stream, "XGROUP CREATE k g 0", "XADD k MAXLEN 0 DELREF 7000 f v", "$6\r\n7000-0\r\n", "XLEN k", ":0\r\n"),
    ];

    public static IEnumerable<(string Fill, string Setup, string Command, string Reply, string Read, string Shown)> CasesWithoutTombstones =>
        [.. Cases.Where(static one => one.Fill == Stream), (Array, "ARDEL k 0", "ARDELRANGE k 1 9000", ":5999\r\n", "EXISTS k", ":0\r\n")];

    [TestMethod]
    [DynamicData(nameof(Cases))]
    public async Task Removal_IsARangeTombstone(string fill, string setup, string command, string reply, string read, string shown)
    {
        await using KeyspaceRunner node = await OpenAsync(new RunnerSettings(), fill, setup);
        long journaled = ((IReplica)node.Keyspace).Journal.OwnEnd;

        Assert.AreEqual(reply, node.Run(command));

        Assert.IsLessThan(Count, ((IReplica)node.Keyspace).Journal.OwnEnd - journaled);
        Assert.Contains(shown, node.Run(read));
        await node.CrashAsync();
        Assert.Contains(shown, node.Run(read));
    }

    [TestMethod]
    [DataRow("JSON.ARRTRIM k [0] 2999 3000", "[[3000,3001]]")]
    [DataRow("JSON.CLEAR k [0]", "[[]]")]
    [DataRow("JSON.DEL k [0]", "[]")]
    public async Task JsonRemoval_OfMoreThanTheWorkingMemory_IsARangeTombstone(string command, string rest)
    {
        await using KeyspaceRunner node = ModuleSet.Open(new RunnerSettings(MemoryMax: 8 << 20));
        node.Run($"JSON.SET k . [[{string.Join(',', Enumerable.Range(1, Count))}]]");
        await node.Keyspace.ReloadAsync();
        long journaled = ((IReplica)node.Keyspace).Journal.OwnEnd;

        Assert.StartsWith(":", node.Run(command));

        Assert.IsLessThan(Count, ((IReplica)node.Keyspace).Journal.OwnEnd - journaled);
        Assert.AreEqual(Resp.Bulk(rest), node.Run("JSON.GET k"));
        await node.CrashAsync();
        Assert.AreEqual(Resp.Bulk(rest), node.Run("JSON.GET k"));
    }

    /// <summary>The streams are trimmed without tombstones. The array loses its cursor too, which cannot wait for a sweep.</summary>
    [TestMethod]
    [DynamicData(nameof(CasesWithoutTombstones))]
    public async Task Removal_WithoutARangeTombstone_GivesTheSame(string fill, string setup, string command, string reply, string read, string shown)
    {
        var settings = new RunnerSettings(MemoryMax: 8 << 20);
        await using KeyspaceRunner node = await OpenAsync(
            fill == Stream ? settings with { RangeTombstoneElements = int.MaxValue } : settings, fill, setup);

        Assert.AreEqual(reply, node.Run(command));

        Assert.Contains(shown, node.Run(read));
    }

    private static async Task<KeyspaceRunner> OpenAsync(RunnerSettings settings, string fill, string setup)
    {
        KeyspaceRunner node = ModuleSet.Open(settings);
        foreach (string line in Enumerable.Range(1, Count).Select(i => fill.Replace("#", $"{i}", StringComparison.Ordinal)).Concat(setup.Split("; ")))
        {
            Assert.DoesNotStartWith("-", node.Run(line));
        }

        await node.Keyspace.ReloadAsync();
        return node;
    }
}
