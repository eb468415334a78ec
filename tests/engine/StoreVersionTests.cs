using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class StoreVersionTests
{
    /// <summary>Otherwise the previous version would open the directory, and replay a journal that this one has written.</summary>
    [TestMethod]
    [DataRow(6)]
    [DataRow(13)]
    public async Task Store_OfFormat3_AfterACrash_GetsTheCurrentVersionWhenItOpens(int version)
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(), store, new StringsModule());
        runner.Run("SET stored 1");
        await runner.Keyspace.CheckpointAsync();
        var batch = new WriteBatch();
        batch.Put(StorageKeys.State, [(byte)version, .. store.Get(StorageKeys.State)![1..]]);
        store.Commit(batch);
        runner.Run("SET journaled 2");

        await runner.CrashAsync();

        Assert.AreEqual(14, runner.Store.Get(StorageKeys.State)![0]);
        Assert.AreEqual(Resp.Bulks("1", "2"), runner.Run("MGET stored journaled"));
    }
}
