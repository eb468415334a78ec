using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Replicas fold the edits of a string at different times, and refuse more than they can hold.</summary>
[TestClass]
public sealed class EditFoldTests : IAsyncDisposable
{
    private readonly Sites _sites = new(3, new RunnerSettings(MemoryMax: 64 << 20));

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    /// <param name="offset">Decides whether the value is inline, paged, or also repaired in parts.</param>
    [TestMethod]
    [DataRow(10)]
    [DataRow(100_000)]
    [DataRow(5_000_000)]
    public async Task Repair_BetweenFoldedAndUnfoldedReplicas_AppliesEachEditOnce(int offset)
    {
        _sites.A.Run("SET k base");
        _sites.A.Run($"SETRANGE k {offset} a");
        _sites.A.Run("APPEND k b");
        Sites.Pull(_sites.B, _sites.A);
        await FoldAsync(_sites.A);
        Assert.AreEqual((0, 2), (PendingAt(_sites.A), PendingAt(_sites.B)));
        _sites.A.Advance(10);
        _sites.A.Run("APPEND k c");
        _sites.B.Advance(20);
        _sites.B.Run("APPEND k d");

        Sites.Exchange(_sites.C, _sites.A);
        _sites.ExchangeAll();
        foreach (KeyspaceRunner site in _sites.All)
        {
            await site.CrashAsync();
        }

        _sites.AssertSame();
        _sites.AssertAll(Resp.Bulk("base"), "GETRANGE k 0 3");
        _sites.AssertAll(Resp.Bulk("abcd"), $"GETRANGE k {offset} -1");
    }

    [TestMethod]
    public async Task Edits_BeyondTheLimit_AreRefusedUntilTheyAreStable()
    {
        string record = new('x', 1 << 20);
        for (int i = 0; i < 8; i++)
        {
            Assert.StartsWith(":", _sites.A.Run($"APPEND k {record}"));
        }

        _sites.A.Advance(11_000);
        Assert.StartsWith("-TRYAGAIN this string has too many changes", _sites.A.Run("APPEND k y"));
        Assert.AreEqual(Resp.Integer(8 << 20), _sites.A.Run("STRLEN k"));
        await FoldAsync(_sites.A);
        Assert.AreEqual(Resp.Integer((8 << 20) + 1), _sites.A.Run("APPEND k y"));
    }

    private static async Task FoldAsync(KeyspaceRunner site)
    {
        site.Cluster.StableThrough = static (_, now) => now;
        await site.Keyspace.TickAsync();
        site.Cluster.StableThrough = static (_, _) => Stamp.Zero;
    }

    private static int PendingAt(KeyspaceRunner site)
    {
        KeyspaceData data = site.Keyspace.Data;
        return data.ShardOf("k"u8.ToArray()).Find(data.HashOf("k"u8), "k"u8)!.Value.Cell!.PendingEdits;
    }
}
