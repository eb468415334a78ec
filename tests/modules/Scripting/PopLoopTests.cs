using Marekvs.Testing;
using Microsoft.Extensions.Time.Testing;
using static Marekvs.Modules.Tests.LargeKeys;

namespace Marekvs.Modules.Tests.Scripting;

/// <summary>A script that removes elements from a collection on disk, one by one, does not pass the earlier ones again.</summary>
[TestClass]
public sealed class PopLoopTests
{
    private const int Count = 8000;
    private const int Pops = 6000;

    [TestMethod]
    [DataRow("RPUSH k #", "redis.call('LPOP', 'k')", Pops - 1)]
    [DataRow("RPUSH k #", "redis.call('RPOP', 'k')", Count - Pops)]
    [DataRow("ZADD k # #", "redis.call('ZPOPMAX', 'k')[1]", Count - Pops)]
    [DataRow("ZADD k # #", "redis.call('ZRANGEBYSCORE', 'k', 1000, '+inf', 'LIMIT', 0, 1)[1] redis.call('ZREM', 'k', last)", 999 + Pops)]
    public async Task Pops_LeaveARunThatLaterWalksSkip(string fill, string pop, int last)
    {
        var store = new SortedStore();
        await using var node = new KeyspaceRunner(new RunnerSettings(MemoryMax: 256 * 1024 * 1024, ResidentElementsMax: 16), store, [.. ModuleSet.Create(new FakeTimeProvider())]);
        Fill(node, fill, Count);
        await node.Keyspace.ReloadAsync();
        string[] script(int pops) => ["EVAL", $"local last for i = 1, {pops} do last = {pop} end return last", "0"];
        node.Connection.RunArguments(script(Pops - 1));
        long rows = store.RowsRead;

        Assert.AreEqual(Resp.Bulk($"{last}"), node.Connection.RunArguments(script(1)));

        Assert.IsLessThan(Pops / 4, store.RowsRead - rows);
    }
}
