using Marekvs.Cluster.Tests.Faults;
using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>A few rounds of the long run. It counts rounds, so a slow machine takes longer and leaves no fault out.
/// </summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class SoakTests
{
    [TestMethod]
    public async Task FiveNodes_KilledCutAndWiped_KeepAllPromises()
    {
        using NodeNetwork network = FaultRun.MakeNetwork(SoakRun.Nodes);
        string[] faults = TestSize.Of<string[]>(
            [SoakFaults.None, "split", "wipe"], whenLong: [SoakFaults.None, "kill", "split", "kill-two", "wipe"]);
        IReadOnlyList<string> violations = await SoakRun.RunAsync(network, SoakLayout.OneRegion, faults, new Random(1), Console.Out);
        Assert.IsEmpty(violations, HistoryCheck.Describe(violations));
    }
}
