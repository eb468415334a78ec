using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>One small journal entry that changes keys of many times the memory, at its writer, on a replica and in a replay.</summary>
[TestClass]
public sealed class WideEntryTests
{
    private const int Budget = 1024 * 1024;

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("BAG.PUT k% e# @", 20, 2000, "BAG.PUT k% new 1", "BAG.GET k% new", "$1\r\n1\r\n")]
    [DataRow("BAG.PUT k% e# @", 20, 2000, "EXPIRE k% 100", "TTL k%", ":100\r\n")]
    [DataRow("BAG.PUT k% e# @", 20, 2000, "DEL k%", "EXISTS k%", ":0\r\n")]
    [DataRow("BAG.PUT k% e# @", 20, 2000, "SET k% 1", "GET k%", "$1\r\n1\r\n")]
    [DataRow("ZADD k% # #@", 100, 200, "ZADD k% 50.5 new", "ZRANK k% new", ":51\r\n")]
    [DataRow("RPUSH k% #@", 100, 400, "RPUSH k% new", "LINDEX k% 100", "$3\r\nnew\r\n")]
    [DataRow("SET k% @", 1, 40_000, "EXPIRE k% 100", "TTL k%", ":100\r\n")]
    [DataRow("SET k% @", 1, 8000, "DEL k%", "EXISTS k%", ":0\r\n")]
    [DataRow("SET k% @", 1, 8000, "SET k% 1", "GET k%", "$1\r\n1\r\n")]
    [DataRow("BAG.PUT k% e# @", 4, 1500, "DEL k%;BAG.PUT k% new 1", "BAG.NAMES k%", "*1\r\n$3\r\nnew\r\n")]
    public async Task Transaction_OnManyColdKeys_StaysNearTheBudget(string fill, int elements, int bytes, string write, string read, string expected)
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget));
        IEnumerable<string> forEachKey(string line) =>
            Enumerable.Range(0, 8 * Budget / (elements * bytes)).Select(key => line.Replace("%", $"{key}", StringComparison.Ordinal));
        foreach (string line in forEachKey(fill.Replace("@", new string('x', bytes), StringComparison.Ordinal)))
        {
            sites.A.Connection.RunTransaction(Enumerable.Range(0, elements).Select(at => line.Replace("#", $"{at}", StringComparison.Ordinal).Split(' ')));
            Sites.Pull(sites.B, sites.A);
            await Task.WhenAll(sites.A.Keyspace.CheckpointAsync(), sites.B.Keyspace.CheckpointAsync());
        }

        await Task.WhenAll(sites.A.ReopenAsync(), sites.B.ReopenAsync());

        AssertNearBudget(sites.A, () => sites.A.Connection.RunTransaction(forEachKey(write).SelectMany(static lines => lines.Split(';')).Select(static line => line.Split(' '))));
        AssertNearBudget(sites.B, () => Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.B, sites.A)));
        sites.AssertSame();
        await sites.B.CrashAsync();
        Assert.IsLessThan(2 * Budget, sites.B.ResidentBytes, "after the replay");

        forEachKey(read).ToList().ForEach(line => sites.AssertAll(expected, line));
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow("MSET", " 1", "$1\r\n1\r\n")]
    [DataRow("DEL", "", "$-1\r\n")]
    public async Task BlindWrite_OfManyColdKeys_IsAppliedNearTheBudget(string command, string value, string expected)
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget));
        string[] keys = [.. Enumerable.Range(0, 1000).Select(static key => $"k{key}")];
        sites.B.Connection.RunArguments(["MSET", .. keys.SelectMany(static key => (string[])[key, new string('x', 8000)])]);
        await sites.B.ReopenAsync();

        BlindWriter.Run(sites.A, owner: sites.B, $"{command} {string.Join(' ', keys.Select(key => key + value))}");
        AssertNearBudget(sites.B, () => Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.B, sites.A)));

        Array.ForEach(keys, key => Assert.AreEqual(expected, sites.B.Run($"GET {key}")));
    }

    /// <summary>Running out of memory during the join would end the node.</summary>
    [TestMethod]
    public async Task Overwrite_OfConcurrentValues_LoadsThemBeforeItIsJournaled()
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget));
        static string[] setAll(string value) => ["MSET", .. Enumerable.Range(0, 100).SelectMany(key => (string[])[$"k{key}", value])];
        sites.B.Connection.RunArguments(setAll(new string('x', 8000)));
        await sites.B.ReopenAsync();
        sites.A.Connection.RunArguments(setAll("new"));
        List<long> endsAtRead = [];
        ((SortedStore)sites.B.Store).BeforeGet = () => endsAtRead.Add(Sites.Of(sites.B).Journal.End.Position);

        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.B, sites.A));

        Assert.IsLessThan(Sites.Of(sites.B).Journal.End.Position, endsAtRead.Max());
        sites.PullAll();
        sites.AssertSame();
    }

    /// <summary>The writer's account of a replaced key is only updated at the commit, so it is measured afterwards.</summary>
    private static void AssertNearBudget(KeyspaceRunner site, Action write)
    {
        long peak = 0;
        ((SortedStore)site.Store).BeforeGet = Sites.Of(site).Origin.Node == 1 ? null : () => peak = Math.Max(peak, site.ResidentBytes);
        write();
        ((SortedStore)site.Store).BeforeGet = null;
        Assert.IsLessThan(2 * Budget, Math.Max(peak, site.ResidentBytes), $"on node {Sites.Of(site).Origin.Node}");
    }
}
