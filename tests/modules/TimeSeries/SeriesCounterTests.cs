using Marekvs.Testing;

namespace Marekvs.Modules.Tests.TimeSeries;

/// <summary>The records that a cluster keeps of increments give one writer exactly the samples of a standalone
/// node.</summary>
[TestClass]
public sealed class SeriesCounterTests
{
    [TestMethod]
    [DataRow(1, 0, 4096)]
    [DataRow(2, 40, 0)]
    public async Task IncrementsAmongOtherWrites_EqualThoseOfAStandaloneNode(int seed, int retention, int resident)
    {
        var random = new Random(seed);
        await using var alone = new SeriesNode();
        await using var member = new SeriesNode(
            new RunnerSettings(ResidentElementsMax: resident) { RangeTombstoneElements = 8, RunsInline = true });
        member.Runner.Cluster.IsAlone = false;
        run($"TS.CREATE k RETENTION {retention}");
        for (int step = 0; step < 1000; step++)
        {
            int time = (step / 3) + random.Next(3);
            string amount = $"{random.Next(-20, 99)}.{random.Next(10)}";
            string policy = random.GetItems(["LAST", "SUM", "MAX", "FIRST"], 1)[0];
            run(random.Next(40) switch
            {
                0 when retention == 0 => $"TS.DEL k {Math.Max(0, time - random.Next(9))} {time + random.Next(3)}",
                < 5 => $"TS.ADD k {Math.Max(0, time - random.Next(4))} {amount} ON_DUPLICATE {policy}",
                _ => $"TS.INCRBY k {amount} TIMESTAMP {time}",
            });
            if (random.Next(20) == 0)
            {
                member.Given("TS.SEAL k");
            }

            // The node leaves its cluster, and joins one again.
            member.Runner.Cluster.IsAlone = step % 400 is > 300 and < 310;
            run("TS.REVRANGE k - + COUNT 12");
        }

        run("TS.RANGE k - +");
        Assert.AreNotEqual("0", member.Info("k", "chunkCount"));

        void run(string line) => member.Expect(alone.Ask(line), line);
    }
}
