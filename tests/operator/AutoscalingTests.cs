using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
public sealed class AutoscalingTests : ModelTest
{
    private static readonly AutoscalingSpec Targets = new(6, MemoryPercent: 50, DiskPercent: 50, CommandsPerSecond: 1000, PeriodSeconds: 10);

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("memory")]
    [DataRow("disk")]
    [DataRow("rate")]
    public async Task Size_FollowsTheLoad_WithinItsBounds(string kind)
    {
        long commands = 0;
        World.Ask(spec => spec with { Autoscaling = Targets });

        Assert.AreEqual("start 5", await AfterLoadOfAsync(4.5));
        Assert.AreEqual("", await AfterLoadOfAsync(3.5), "four would bear it, but only just");
        Assert.AreEqual("start 6", await AfterLoadOfAsync(9));
        Assert.AreEqual("remove 6, remove 5", await AfterLoadOfAsync(0, rounds: 40));

        async Task<string> AfterLoadOfAsync(double nodes, int rounds = 18)
        {
            Nodes.History.Clear();
            for (int round = 0; round < rounds; round++)
            {
                double share = nodes / World.Store.All<V1Pod>().Length;
                commands += (long)(share * 3000);
                Nodes.Distort = report => kind switch
                {
                    "memory" => report with { Memory = new((long)(share * 50), 100) },
                    "disk" => report with { Store = new((long)(share * (5L << 30))) },
                    _ => report with { Clients = new(commands) },
                };
                await World.RunAsync();
            }

            return History;
        }
    }

    [TestMethod]
    public async Task Nodes_ThatJustStarted_AreNotTakenForIdle()
    {
        Nodes.Distort = report => report with { Node = report.Node with { UptimeSeconds = 1 } };
        World.Ask(spec => spec with { Size = 3, Autoscaling = Targets });
        await World.RunAsync(rounds: 15);
        Assert.AreEqual("", History);
    }
}
