using Marekvs.Simulation.Tests.Reads;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Consumer group commands that run in slices, here because the group has a long name.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SlicedStreamTests
{
    private const int Entries = 100;

    private static readonly string Group = new('g', 2000);

    [TestMethod]
    [DataRow("XCLAIM s # new 0 % JUSTID", false)]
    [DataRow("XCLAIM s # new 0 % JUSTID", true)]
    [DataRow("XCLAIM s # new 0 % JUSTID FORCE", false)]
    [DataRow("XNACK s # FAIL IDS 100 %", false)]
    [DataRow("XNACK s # FAIL IDS 100 % FORCE", false)]
    [DataRow("XREADGROUP GROUP # c STREAMS s 0", false)]
    [DataRow("XREADGROUP GROUP # new CLAIM 0 STREAMS s >", false)]
    public void AcknowledgementOfAPeer_DuringTheCommand_IsNotUndone(string command, bool losesPower)
    {
        using ScenarioCluster cluster = WithStream();
        cluster.Run(cluster.B, $"XREADGROUP GROUP {Group} c STREAMS s >");
        cluster.Agree();
        string ids = string.Join(' ', Enumerable.Range(1, Entries));

        StartInSlices(cluster, command.Replace("#", Group, StringComparison.Ordinal).Replace("%", ids, StringComparison.Ordinal));
        cluster.Run(cluster.B, $"XACK s {Group} 1 {Entries}");
        if (losesPower)
        {
            cluster.A.Crash(losesTail: true);
            cluster.Start(cluster.A);
        }

        Finish(cluster);

        Assert.StartsWith($"{Entries - 2} 2-0 {Entries - 1}-0", ScenarioCluster.Answer(cluster.B, $"XPENDING s {Group}"));
        cluster.Check();
    }

    [TestMethod]
    public void EntryWithASmallId_ThatArrivesDuringARead_IsDeliveredByTheNext()
    {
        using ScenarioCluster cluster = WithStream(late: "XADD s 0-5 late v");

        StartInSlices(cluster, $"XREADGROUP GROUP {Group} c STREAMS s >");
        cluster.Meet();
        Finish(cluster);

        Assert.AreEqual("s 0-5 late v", ScenarioCluster.Answer(cluster.A, $"XREADGROUP GROUP {Group} c STREAMS s >"));
        Assert.StartsWith($"{Entries + 1} ", ScenarioCluster.Answer(cluster.A, $"XPENDING s {Group}"));
    }

    /// <param name="late">A write of a node that is cut off before the entries are added.</param>
    private static ScenarioCluster WithStream(string? late = null)
    {
        var cluster = new ScenarioCluster(default, options => options with { SegmentBytes = 1024 * 1024, TickMilliseconds = 50 });
        cluster.Run(cluster.A, $"XGROUP CREATE s {Group} 0 MKSTREAM");
        cluster.Agree();
        if (late is not null)
        {
            cluster.Cut(cluster.C);
            cluster.Run(cluster.C, late);
        }

        cluster.Run(cluster.A, [.. Enumerable.Range(1, Entries).Select(id => $"XADD s {id} f v")]);
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.B, "XLEN s") == $"{Entries}", "the entries arrive");
        cluster.A.Keyspace.MemoryMax = 2 * 1024 * 1024;
        return cluster;
    }

    private static void StartInSlices(ScenarioCluster cluster, string command)
    {
        SteppedClient client = new SteppedClient(cluster.A).Send(command);
        cluster.WaitUntil(
            () =>
            {
                client.Step();
                return client.Ticket.IsCommitted;
            },
            "the command commits");
    }

    private static void Finish(ScenarioCluster cluster)
    {
        cluster.WaitUntil(new SteppedClient(cluster.A).Send("EXISTS s").GoOn, "the command ends");
        cluster.Agree();
    }
}
