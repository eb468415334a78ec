using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Strings that have page rows, but are short enough to be loaded with their key.</summary>
[TestClass]
public sealed class MediumValueTests
{
    private static readonly string Value = new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", 40_000);

    /// <summary>In the last column, <c>#</c> stands for the old value. It has three pages.</summary>
    [TestMethod]
    [DataRow("SET k new", 1, "new")]
    [DataRow("MSET k new", 1, "new")]
    [DataRow("SETEX k 100 new", 1, "new")]
    [DataRow("DEL k", 1, null)]
    [DataRow("EXISTS k", 1, "#")]
    [DataRow("STRLEN k", 1, "#")]
    [DataRow("EXPIRE k 100", 1, "#")]
    [DataRow("APPEND k new", 2, "#new")]
    [DataRow("GET k", 4, "#")]
    [DataRow("SET k new GET", 4, "new")]
    public async Task Command_OnAColdKey_ReadsOnlyThePagesThatItNeeds(string command, int lookups, string? after)
    {
        using var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(), store, new StringsModule(), new KeysModule());
        runner.Run($"SET k {Value}");
        await runner.Keyspace.ReloadAsync();
        (long before, long calls) = (store.Lookups, runner.Keyspace.Statistics.ColdCalls);

        Assert.DoesNotStartWith("-", runner.Run(command));

        Assert.AreEqual(lookups, store.Lookups - before);
        Assert.AreEqual(lookups == 2 ? 2 : 1, runner.Keyspace.Statistics.ColdCalls - calls);
        string expected = after is null ? Resp.Nil : Resp.Bulk(after.Replace("#", Value, StringComparison.Ordinal));
        Assert.AreEqual(expected, runner.Run("GET k"));
        await runner.Keyspace.ReloadAsync();
        Assert.AreEqual(expected, runner.Run("GET k"));
    }

    [TestMethod]
    public async Task Eviction_OfAColdKey_CountsItsValueWithoutReadingIt()
    {
        using var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(), store, new StringsModule(), new KeysModule());
        var options = new EvictionOptions { Policy = EvictionPolicy.Named("allkeys-lru"), BytesMax = 1 << 30 };
        runner.Keyspace.Eviction = options;
        runner.Run($"SET k {Value}");
        await Eventually.HoldsAsync("the census has ended", () => runner.Keyspace.Data.Ledger!.IsComplete);
        await runner.Keyspace.ReloadAsync();
        runner.Run("EXPIRE k 100");
        Assert.IsInRange(Value.Length, Value.Length + 100, runner.Keyspace.Statistics.DataBytes);
        await runner.Keyspace.ReloadAsync();
        long before = store.RowsRead;

        runner.Keyspace.Eviction = options with { BytesMax = 1 };

        await Eventually.HoldsAsync("the key is evicted", () => runner.Keyspace.Statistics.EvictedKeys == 1);
        Assert.AreEqual(1, store.RowsRead - before);
    }
}
