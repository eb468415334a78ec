using System.Text;
using System.Text.RegularExpressions;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Diagnostics;
using Marekvs.Modules.Tests;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Diagnostics;

[TestClass]
public sealed partial class HotKeysTests
{
    // PROBE.SIZE of a key of one letter, and its reply.
    private const int CallBytes = 32;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Session_AndItsMistakes_AreAnsweredAsByRedis()
    {
        using RedisServer redis = Redis8.Start();
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection ours = node.Connect();
        string[] wrong =
        [
            "", "1", "0", "3 CPU NET CPU", "1 DISK", "2 CPU cpu", "1 CPU COUNT", "1 CPU COUNT 65", "1 CPU DURATION 0",
            "1 CPU SAMPLE 0", "1 CPU SLOTS 1 1", "1 CPU NET 1",
        ];
        string[] commands =
        [
            .. wrong.Select(options => $"HOTKEYS START METRICS {options}"), "HOTKEYS GET", "HOTKEYS STOP",
            "HOTKEYS START METRICS 1 NET COUNT 2", "HOTKEYS START METRICS 1 NET", "HOTKEYS RESET", "SET a 1", "GET a",
            "MGET a b", "GET b", "GET c", "PING", "HOTKEYS STOP", "GET a", "HOTKEYS GET", "HOTKEYS RESET", "HOTKEYS GET",
            "HOTKEYS START METRICS 1 CPU", "SETRANGE a 100000 x", "HOTKEYS GET",
        ];
        foreach (string command in commands)
        {
            Assert.AreEqual(Times().Replace(redis.Run(command), ""), Times().Replace(ours.Run(command), ""), command);
        }
    }

    [TestMethod]
    public async Task Duration_EndsTheSearch_AndCallsCostNothingAgain()
    {
        await using NodeRunner node = new();
        await node.ConverseAsync("HOTKEYS START METRICS 1 NET DURATION 5\r\nMULTI\r\nPROBE.SIZE a\r\nEXEC\r\n");
        node.Time.Advance(TimeSpan.FromSeconds(5));
        node.Time.Advance(TimeSpan.FromSeconds(5));

        string report = await node.ConverseAsync("PROBE.SIZE b\r\nHOTKEYS GET\r\n");

        Assert.Contains("tracking-active\r\n:0\r\n", report);
        Assert.Contains("collection-duration-ms\r\n:5000\r\n", report);
        Assert.EndsWith(Replies.Array(Replies.Bulk("a"), Replies.Integer(CallBytes)), report);
        Assert.IsFalse(node.Clients.Accounts.IsNoticed(default, replyBytes: 100));
    }

    [TestMethod]
    public async Task SlotsAndSamples_LeaveOutTheRest()
    {
        await using NodeRunner node = new();
        await node.ConverseAsync("HOTKEYS START METRICS 1 NET SLOTS 3 15495 2 1 SAMPLE 4\r\n" +
            string.Concat(Enumerable.Repeat("PROBE.SIZE a\r\nPROBE.SIZE b\r\n", 1000)));

        HotKeyReport report = node.HotKeys.Search!.Report();

        Assert.AreEqual((2000L * CallBytes, 1000L * CallBytes), (report.All.Bytes, report.Selected.Bytes));
        Assert.IsInRange(125, 375, report.Sampled.Bytes / CallBytes);
        Assert.AreEqual(report.Sampled.Bytes, report.ByBytes.Single().Weight);
        Assert.Contains("*2\r\n*2\r\n:1\r\n:2\r\n*1\r\n:15495\r\n", await node.ConverseAsync("HOTKEYS GET\r\n"));
    }

    [TestMethod]
    public void HeavyHitters_AmongManyLightNames_AreFoundWithinTheBound()
    {
        const int Capacity = 128;
        var hitters = new HeavyHitters(Capacity);
        var random = new Random(1);
        Dictionary<string, long> exact = [];
        for (int i = 0; i < 50_000; i++)
        {
            // The heavy ones come late, and each of their calls is lighter than most others.
            bool isHeavy = i > 20_000 && random.Next(2) == 0;
            (string name, int weight) = isHeavy ? ($"heavy{random.Next(3)}", 20) : ($"light{i}", random.Next(100));
            hitters.Add(Encoding.ASCII.GetBytes(name), weight);
            exact[name] = exact.GetValueOrDefault(name) + weight;
        }

        Assert.IsInRange(3, Capacity, hitters.Top(int.MaxValue).Count);
        foreach ((byte[] bytes, long weight) in hitters.Top(3))
        {
            string name = Encoding.ASCII.GetString(bytes);
            Assert.StartsWith("heavy", name);
            Assert.IsInRange(0, 2 * exact.Values.Sum() / Capacity, exact[name] - weight);
        }
    }

    [GeneratedRegex(@"(?<=(-us|-ms|-us\r\n\*2\r\n\$1\r\na)\r\n:)\d+")]
    private static partial Regex Times();
}
