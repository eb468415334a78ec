using Marekvs.Abstractions;
using Marekvs.Modules.Keys;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Scans of more keys than one batch holds.</summary>
[TestClass]
public sealed class LargeKeyScanTests
{
    private const int Keys = 3 * Limits.ScanBatchKeys;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(0)]
    [DataRow(1)]
    public async Task KeysInMemoryAndOnDisk_AreEachListedOnce(int database)
    {
        await using var runner = new KeyspaceRunner(new BagModule(), new KeysModule());
        runner.Connection.Database = 1 - database;
        runner.Run("BAG.PUT k-elsewhere a b");
        runner.Connection.Database = database;
        HashSet<string> expected = [.. Enumerable.Range(0, Keys).Select(static i => $"k{i}")];
        foreach (string key in expected)
        {
            runner.Run($"BAG.PUT {key} a b");
        }

        AssertListed(runner, expected);
        await runner.ReopenAsync();
        runner.Connection.Database = database;
        for (int i = 0; i < 100; i++)
        {
            runner.Run($"RENAME k{i} k-new{i}");
            expected.SymmetricExceptWith([$"k{i}", $"k-new{i}"]);
        }

        AssertListed(runner, expected);
    }

    private static void AssertListed(KeyspaceRunner runner, HashSet<string> expected)
    {
        CollectionAssert.AreEquivalent(expected.ToArray(), NamesIn(runner.Run("KEYS *")));
        string first = runner.Run($"SCAN 0 COUNT {Keys / 2}");
        string cursor = first.Split("\r\n")[2];
        string rest = cursor == "0" ? "" : runner.Run($"SCAN {cursor} COUNT {Keys}");
        Assert.HasCount(Math.Min(expected.Count, Keys / 2), NamesIn(first));
        CollectionAssert.AreEquivalent(expected.ToArray(), NamesIn(first + rest));
    }

    private static string[] NamesIn(string reply) => [.. reply.Split("\r\n").Where(static line => line.StartsWith('k'))];
}
