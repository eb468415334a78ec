using Marekvs.Modules.Lists;
using Marekvs.Modules.Streams;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class ElusiveElementTests
{
    [TestMethod]
    public async Task Xadd_ToAStreamOnDisk_EndsThoughEachRunNamesAnotherEntry()
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(ResidentElementsMax: 16), new SortedStore(), new StreamsModule());
        for (int i = 0; i < 50; i++)
        {
            runner.Run("XADD s * f v");
        }

        await runner.ReopenAsync();
        runner.Time.AutoAdvanceAmount = TimeSpan.FromMilliseconds(1);
        await Task.Run(() => runner.Run("XADD s * f v")).WaitAsync(Eventually.Patience);

        Assert.AreEqual(":51\r\n", runner.Run("XLEN s"));
    }

    [TestMethod]
    public async Task RankAfterAPush_InOneTransactionOnAListOnDisk_IsFound()
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(ResidentElementsMax: 16), new SortedStore(), new ListsModule());
        runner.Run($"RPUSH l {string.Join(' ', Enumerable.Range(0, 200))}");
        await runner.ReopenAsync();
        runner.Run("LINDEX l 0");

        string replies = await Task.Run(() => runner.Connection.RunTransaction([["LPUSH", "l", "a", "b"], ["LINDEX", "l", "100"]]))
            .WaitAsync(Eventually.Patience);

        Assert.AreEqual("*2\r\n:202\r\n$2\r\n98\r\n", replies);
    }
}
