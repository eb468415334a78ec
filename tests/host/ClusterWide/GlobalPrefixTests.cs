using System.Text;
using Marekvs.Cluster.Coordination;
using static Marekvs.Host.Tests.ClusterWide.SharingNode;

namespace Marekvs.Host.Tests.ClusterWide;

/// <summary>The syntax of <c>routing.global</c>, and its parameter.</summary>
[TestClass]
public sealed class GlobalPrefixTests
{
    [TestMethod]
    [DataRow("lock:a", true, null)]
    [DataRow("a@b=c d:1", true, null)]
    [DataRow("bull:{sms}:wait", true, "us")]
    [DataRow("bull:{mail}:wait", true, "eu-1")]
    [DataRow("Lock:a", false, null)]
    public void Key_HasTheHomeOfItsLongestPrefix(string key, bool isGlobal, string? home)
    {
        var prefixes = GlobalPrefixes.Parse("lock:, a@b=c d:, bull: home=us, bull:{mail}:  home=eu-1");
        Assert.AreEqual((isGlobal, home), (prefixes.Match(Encoding.UTF8.GetBytes(key), out string? found), found));
        Assert.AreEqual("lock:,a@b=c d:,bull: home=us,bull:{mail}: home=eu-1", prefixes.Text);
    }

    [TestMethod]
    [DataRow("lock:,home=eu")]
    [DataRow("lock: home=")]
    [DataRow("lock: home=eu us")]
    [DataRow("lock: home=eu,lock: home=us")]
    public void InvalidList_IsRefused(string text) => Assert.IsFalse(GlobalPrefixes.TryParse(text, out _));

    [TestMethod]
    public async Task Parameter_ChangesOnlyClusterWide_AndReturnsToTheSetting()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync(("MAREKVS_ROUTING_GLOBAL", "own: home=eu"));
        Assert.Contains("use CLUSTER CONFIG SET", one.Client.Run("CONFIG SET routing.global lock:"));
        Assert.Contains("home=REGION", one.Client.Run("CLUSTER CONFIG SET routing.global home=eu"));
        Assert.Contains("no node is in the region 'mars'", one.Client.Run("CLUSTER CONFIG SET routing.global \"lock: home=mars\""));

        one.Do("CLUSTER CONFIG SET routing.global \"lock:, id:\"");
        one.Merge(other);
        Assert.AreEqual("lock:,id:", other.Config("routing.global"));
        Assert.Contains("lock:,id:", other.Client.Run("CLUSTER CONFIG GET routing.global"));

        Assert.AreEqual(":1\r\n", one.Client.Run("CLUSTER CONFIG UNSET routing.global"));
        one.Merge(other);
        Assert.AreEqual(("", "own: home=eu"), (one.Config("routing.global"), other.Config("routing.global")));
    }

    [TestMethod]
    public async Task Parameter_WithoutCoordinators_IsRefused()
    {
        await using SharingNode node = await StartAsync(("MAREKVS_ROUTING_DESTRUCTIVE", "local"));
        Assert.Contains("needs coordinators", node.Client.Run("CLUSTER CONFIG SET routing.global lock:"));
    }
}
