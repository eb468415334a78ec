using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;

namespace Marekvs.Operator.Tests;

/// <summary>Begins with a cluster of four model nodes that is ready, or with one that is yet to be restored.</summary>
public abstract class ModelTest
{
    internal ModelKubelet Nodes { get; } = new();

    internal World World { get; private set; } = null!;

    internal string History => string.Join(", ", Nodes.History);

    private protected virtual ClusterSpec Spec => World.Usual with { Size = 4, Partial = true };

    [TestInitialize]
    public async Task StartAsync()
    {
        World = await World.CreateAsync(Nodes, Spec);
        if (Spec.Restore is null)
        {
            await World.SettleAsync();
            Nodes.History.Clear();
        }
    }

    [TestCleanup]
    public async Task StopAsync() => await World.DisposeAsync();

    /// <summary>The operator comes to say this, keeps to it, and touches no node meanwhile.</summary>
    internal async Task AssertStaysAsync(string said)
    {
        await World.RunUntilAsync(said);
        string before = History;
        await World.RunAsync(rounds: 5);
        Assert.Contains(said, World.Message);
        Assert.AreEqual(before, History);
    }
}
