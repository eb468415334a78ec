using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Tests.Sharing;

[TestClass]
public sealed class SharedMapTests
{
    [TestMethod]
    public async Task Change_IsOnEveryConnectedNode_WhenItIsDone()
    {
        using var nodes = new SharingNodes();
        SharedMap[] maps = [nodes.Start(1), nodes.Start(2), nodes.Start(3)];
        var told = new List<string>();
        maps[2].OnChange(() => told.Add(maps[2].Show()));

        await maps[0].SetAsync("a", "1");
        await maps[1].SetAsync("b", "2");
        Assert.AreEqual("a=1 b=2", maps[0].Show());
        await maps[2].SetAsync("a", "3");
        await maps[0].SetAsync("b", null);
        Array.ForEach(maps, map => Assert.AreEqual("a=3", map.Show()));
        Assert.AreSequenceEqual(new[] { "a=1", "a=1 b=2", "a=3" }, told, "nobody is told of its own change");
    }

    [TestMethod]
    public async Task Replace_RemovesWhatIsNotInIt_Everywhere()
    {
        using var nodes = new SharingNodes();
        SharedMap[] maps = [nodes.Start(1), nodes.Start(2)];
        await maps[0].SetAsync("a", "1");
        await maps[0].SetAsync("b", "2");
        await maps[1].Replace(
            new Dictionary<byte[], byte[]> { ["b"u8.ToArray()] = "2"u8.ToArray(), ["c"u8.ToArray()] = [] });
        Array.ForEach(maps, map => Assert.AreEqual("b=2 c=", map.Show()));
    }

    [TestMethod]
    public async Task Start_BringsBackWhatWasThere_AndLearnsWhatHappenedMeanwhile()
    {
        using var nodes = new SharingNodes();
        SharedMap first = nodes.Start(1);
        SharedMap second = nodes.Start(2);
        await first.SetAsync("a", "1");
        await first.SetAsync("b", "1");
        nodes.Away.Add(2);
        await first.SetAsync("a", null);
        await second.SetAsync("c", "2");
        Assert.AreEqual("a=1 b=1 c=2", second.Show());

        second = nodes.Start(2);
        Assert.AreEqual("a=1 b=1 c=2", second.Show(), "from disk");
        nodes.Away.Clear();
        nodes.Notice();
        await Eventually.HoldsAsync(
            "both have the same", () => first.Show() == "b=1 c=2" && second.Show() == "b=1 c=2");
    }

    /// <summary>A node may lose its disk, and knows less than it has told of.</summary>
    [TestMethod]
    public async Task Start_WithoutFile_TakesWhatOthersHave()
    {
        using var nodes = new SharingNodes();
        SharedMap first = nodes.Start(1);
        await nodes.Start(2).SetAsync("a", "1");
        File.Delete(nodes.FileOf(2));
        SharedMap second = nodes.Start(2);
        await Eventually.HoldsAsync("both have the same", () => second.Show() == "a=1" && first.Show() == "a=1");
    }

    /// <summary>Whoever misses something need not wait until nodes have noticed each other.</summary>
    [TestMethod]
    public async Task Refresh_BringsWhatConnectedNodesHave()
    {
        using var nodes = new SharingNodes();
        nodes.Away.Add(2);
        SharedMap first = nodes.Start(1);
        SharedMap second = nodes.Start(2);
        await first.SetAsync("a", "1");
        nodes.Away.Clear();
        Assert.AreEqual("", second.Show());
        await second.Refresh();
        Assert.AreEqual("a=1", second.Show());
        Assert.IsTrue(second.Refresh().IsCompleted, "they are known to be alike");
    }

    [TestMethod]
    public async Task BusyNode_IsAskedAgain_UntilItAnswers()
    {
        using var nodes = new SharingNodes();
        nodes.Busy.Add(2);
        SharedMap first = nodes.Start(1);
        SharedMap second = nodes.Start(2);
        await first.SetAsync("a", "1");
        Assert.AreEqual("", second.Show());
        nodes.Notice();
        nodes.Busy.Clear();
        await Eventually.HoldsAsync("both have the same", () =>
        {
            nodes.Time.Advance(TimeSpan.FromSeconds(10));
            return second.Show() == "a=1";
        });
    }

    [TestMethod]
    public async Task LargeChange_ArrivesToo_AndTooLargeOnesAreRefused()
    {
        using var nodes = new SharingNodes();
        SharedMap first = nodes.Start(1);
        SharedMap second = nodes.Start(2);
        await first.SetAsync("a", new string('x', 5_000_000));
        Assert.HasCount(5_000_002, second.Show());
        Assert.ThrowsExactly<SharedMapException>(() => first.SetAsync("b", new string('x', Limits.SharedMapBytesMax)));
        Assert.HasCount(1, first.Entries);
        await first.SetAsync("a", null);
        Assert.IsEmpty(second.Entries);
    }

    [TestMethod]
    public async Task DamagedFile_StopsTheStart_AndIsNamed()
    {
        using var nodes = new SharingNodes();
        await nodes.Start(1).SetAsync("a", "1");
        byte[] content = File.ReadAllBytes(nodes.FileOf(1));
        content[^10] ^= 1;
        File.WriteAllBytes(nodes.FileOf(1), content);
        IOException e = Assert.ThrowsExactly<IOException>(() => nodes.Start(1));
        Assert.Contains(nodes.FileOf(1), e.Message);
    }

    [TestMethod]
    public void Change_ThatCannotBeWritten_ChangesNothing()
    {
        var maps = new SharedMaps(TimeProvider.System, NullLogger.Instance);
        using var directory = new TemporaryDirectory();
        ISharedMap map = maps.Open("documents");
        Assert.ThrowsExactly<SharedMapException>(() => map.SetAsync("a", "1"), "no directory yet");
        maps.Load(directory.Path, 1);
        Directory.CreateDirectory(directory.Combine("documents.new"));
        Assert.ThrowsExactly<SharedMapException>(() => map.SetAsync("a", "1"));
        Assert.IsEmpty(map.Entries);
        Assert.ThrowsExactly<ArgumentException>(() => maps.Open("../documents"));
    }
}
