using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Sets;

/// <summary>Several walks over one collection that is larger than memory, of which one brings a part of it in.</summary>
[TestClass]
public sealed class RepeatedOperandTests
{
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("SUNIONSTORE result")]
    [DataRow("SINTERSTORE result")]
    [DataRow("ZUNIONSTORE result 3")]
    [DataRow("ZINTERSTORE result 3")]
    public async Task Store_OfOneSetSeveralTimes_HasEachMemberOnce(string command)
    {
        await using KeyspaceRunner runner = ModuleSet.Open(RunnerSettings.RowForEach);
        int[] sizes = [.. Enumerable.Range(1, 60).Select(i => 17 * i)];
        Array.ForEach(sizes, size => Add(runner, size, "stored", size));
        await runner.ReopenAsync();

        foreach (int size in sizes)
        {
            // These are in memory, all over the set.
            Add(runner, size, "added", 100);

            Assert.AreEqual(Resp.Integer(size + 100), runner.Run($"{command} {size} {size} {size}"));
        }
    }

    private static void Add(KeyspaceRunner runner, int set, string prefix, int count) =>
        runner.Connection.RunArguments(["SADD", $"{set}", .. Enumerable.Range(0, count).Select(i => $"{prefix}:{i}")]);
}
