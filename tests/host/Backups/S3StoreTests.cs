using Marekvs.Modules.Backup.Stores;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Host.Tests.Backups;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class S3StoreTests
{
    [TestMethod]
    public async Task TryCreate_OfAnExistingFile_KeepsIt()
    {
        using S3Server server = await S3Server.StartAsync();
        using IObjectStore store = Locations.Open(server.Url, S3Settings.Of(S3Server.Credentials), retries: 8, TimeProvider.System);

        Assert.IsTrue(store.TryCreate("backups/name", [1]));
        Assert.IsFalse(store.TryCreate("backups/name", [2]));
        Assert.AreEqual(1, store.Get("backups/name").Single());
    }
}
