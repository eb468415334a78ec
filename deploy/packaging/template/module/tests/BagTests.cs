using StackExchange.Redis;

[assembly: Parallelize]

namespace Example.Module.Tests;

[TestClass]
public sealed class BagTests
{
    [TestMethod]
    public void Bag_Renamed_KeepsWhatWasPut()
    {
        using var node = new Node();
        using ConnectionMultiplexer client = node.Connect();
        IDatabase database = client.GetDatabase();

        database.Execute("BAG.PUT", "mine", "fruit", "apple");
        database.KeyRename("mine", "yours");

        Assert.AreEqual("apple", (string?)database.Execute("BAG.GET", "yours", "fruit"));
    }
}
