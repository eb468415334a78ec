using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A lagging replica receives keys after their TTL has ended, and cannot know yet whether somebody has cancelled it.</summary>
[TestClass]
public sealed class LateKeyOverflowTests
{
    private const int Keys = 2000;

    private static readonly RunnerSettings SmallMemory = new(MemoryMax: 2 * 1024 * 1024);

    [TestMethod]
    [DataRow("SET k# v PX 1000")]
    [DataRow("BAG.PUT k# n v;PEXPIRE k# 1000")]
    public async Task ManyLateKeys_AreNotAllKeptInMemory(string commands)
    {
        await using var sites = new Sites(2, SmallMemory);
        sites.B.Advance(10_000);
        for (int round = 0; round < 2; round++)
        {
            SendKeys(sites, commands);
            Assert.IsLessThan(Keys / 2, sites.B.Keyspace.Data.Tombstones.Count);
            sites.A.Advance(2000);
        }

        Assert.AreEqual(":0\r\n", sites.B.Run($"EXISTS k0 k{Keys - 1}"));
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task LateKey_BehindManyOthers_SurvivesIfItsTtlWasCancelled(bool restarts)
    {
        await using var sites = new Sites(3, SmallMemory);
        sites.B.Advance(3000);
        SendKeys(sites, "SET k# v PX 1000");
        sites.A.Run("BAG.PUT bag old v");
        sites.A.Run("PEXPIRE bag 1000");
        Sites.Pull(sites.B, sites.A);
        if (restarts)
        {
            await sites.B.ReopenAsync();
            (sites.B.Cluster.IsAlone, sites.B.Cluster.StableThrough) = (false, static (_, _) => Stamp.Zero);
        }

        sites.C.Advance(2000);
        sites.C.Run("BAG.PUT bag new v");
        Sites.Pull(sites.B, sites.C);
        Assert.AreEqual(":1\r\n", sites.B.Run("BAG.COUNT bag"));

        Assert.AreEqual(":1\r\n", sites.A.Run("PERSIST bag"));
        Sites.Pull(sites.B, sites.A);
        Assert.AreEqual(":2\r\n", sites.B.Run("BAG.COUNT bag"));
    }

    private static void SendKeys(Sites sites, string commands)
    {
        for (int i = 0; i < Keys; i++)
        {
            Array.ForEach(commands.Replace("#", $"{i}", StringComparison.Ordinal).Split(';'), command => sites.A.Run(command));
        }

        Sites.Pull(sites.B, sites.A);
    }
}
