using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>One node made a string of a key and another a collection: the string is shown, and both are kept.</summary>
[TestClass]
public sealed class MaskedCollectionTests
{
    [TestMethod]
    [DataRow("SET k v", false)]
    [DataRow("SET k v", true)]
    [DataRow("INCREX k EX 100", true)]
    public async Task Delete_OfAKeyReadFromTheStore_TakesTheCollectionAlong(string write, bool restarts)
    {
        await using var sites = new Sites(2);
        sites.A.Run(write);
        sites.B.Run("BAG.PUT k old 1");
        sites.PullAll();
        await LeaveToTheStoreAsync(sites.A, restarts);

        sites.A.Run("DEL k");
        sites.PullAll();
        sites.AssertAll(":0\r\n", "EXISTS k");
        sites.A.Run("BAG.PUT k new 1");
        await LeaveToTheStoreAsync(sites.A, restarts);
        Assert.AreEqual(":1\r\n", sites.A.Run("BAG.COUNT k"));
    }

    private static async Task LeaveToTheStoreAsync(KeyspaceRunner site, bool restarts)
    {
        await site.Keyspace.CheckpointAsync();
        site.Keyspace.Data.Memory.DropClean();
        await (restarts ? site.ReopenAsync() : Task.CompletedTask);
    }
}
