using System.Text;
using Marekvs.Cluster.Coordination;

namespace Marekvs.Host.Tests.Sharing;

/// <summary>Changes of a large map are appended to its file.</summary>
[TestClass]
public sealed class LargeMapTests : IDisposable
{
    private const int Entries = 2000;

    private readonly SharingNodes _nodes = new();

    public void Dispose() => _nodes.Dispose();

    [TestMethod]
    public async Task Change_CostsByItsOwnSize_OnEveryNode()
    {
        SharedMap peer = _nodes.Start(2);
        SharedMap map = await StartLargeAsync();
        byte[] before = File.ReadAllBytes(_nodes.FileOf(2));

        long allocated = GC.GetAllocatedBytesForCurrentThread();
        Task change = map.SetAsync("a", "1");
        Assert.IsLessThan(50_000, GC.GetAllocatedBytesForCurrentThread() - allocated);
        await change;

        Assert.HasCount(Entries + 1, peer.Entries);
        Assert.IsTrue(File.ReadAllBytes(_nodes.FileOf(2)).AsSpan().StartsWith(before));
    }

    [TestMethod]
    public async Task ManyChanges_AreCompacted_AndSurviveARestart()
    {
        SharedMap map = await StartLargeAsync();
        long length = new FileInfo(_nodes.FileOf(1)).Length;
        for (int i = 0; i < 20; i++)
        {
            await map.SetAsync("a", new string((char)('a' + i), 30_000));
            await map.SetAsync($"{i}", null);
        }

        Assert.IsLessThan(3 * length, new FileInfo(_nodes.FileOf(1)).Length);
        SharedMap restarted = _nodes.Start(1);
        Assert.AreEqual((map.Show(), map.State.Hash, map.State.Bytes), (restarted.Show(), restarted.State.Hash, restarted.State.Bytes));
    }

    [TestMethod]
    public async Task TornAppend_LosesOnlyThatChange()
    {
        SharedMap map = await StartLargeAsync();
        await map.SetAsync("a", "1");
        ulong acknowledged = map.State.Hash;
        int end = (int)new FileInfo(_nodes.FileOf(1)).Length;
        await map.SetAsync("b", "2");
        byte[] whole = File.ReadAllBytes(_nodes.FileOf(1));
        for (int cut = end + 1; cut < whole.Length; cut += 5)
        {
            byte[][] leftovers = [whole[..cut], [.. whole[..end], .. new byte[cut - end], .. whole[cut..]]];
            foreach (byte[] torn in leftovers)
            {
                File.WriteAllBytes(_nodes.FileOf(1), torn);
                Assert.AreEqual(acknowledged, _nodes.Start(1).State.Hash);
            }
        }

        await _nodes.Start(1).SetAsync("c", "3");
        Assert.EndsWith("a=1 c=3", _nodes.Start(1).Show());
    }

    [TestMethod]
    [DataRow(-100)]
    [DataRow(0)]
    [DataRow(12)]
    public async Task Damage_BeforeTheLastChange_StopsTheStart(int offset)
    {
        SharedMap map = await StartLargeAsync();
        long end = new FileInfo(_nodes.FileOf(1)).Length;
        await map.SetAsync("a", "1");
        await map.SetAsync("b", "2");
        byte[] content = File.ReadAllBytes(_nodes.FileOf(1));
        content[end + offset] ^= 1;
        File.WriteAllBytes(_nodes.FileOf(1), content);

        Assert.Contains("is damaged", Assert.ThrowsExactly<IOException>(() => _nodes.Start(1)).Message);
    }

    private async Task<SharedMap> StartLargeAsync()
    {
        SharedMap map = _nodes.Start(1);
        await map.Replace(Enumerable.Range(0, Entries).ToDictionary(i => Encoding.ASCII.GetBytes($"{i}"), _ => new byte[50]));
        return map;
    }
}
