using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class HotReadTests
{
    [TestMethod]
    public async Task ResidentKey_WhileADiskReadOfItsShardIsBlocked_IsServed()
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1), store, new StringsModule());
        runner.Run("SET cold 1");
        await runner.Keyspace.ReloadAsync();
        runner.Run("SET hot 2");
        var reading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var released = new TaskCompletionSource();
        store.BeforeGet = () =>
        {
            reading.TrySetResult();
            released.Task.Wait();
        };

        Task<string> cold = Task.Run(() => runner.Connect().Start("GET cold"));
        try
        {
            await reading.Task.WaitAsync(Eventually.Patience);
            Assert.AreEqual(Resp.Bulk("2"), await Task.Run(() => runner.Run("GET hot")).WaitAsync(Eventually.Patience));
            Assert.IsFalse(cold.IsCompleted);
        }
        finally
        {
            released.SetResult();
        }

        Assert.AreEqual(Resp.Bulk("1"), await cold);
    }
}
