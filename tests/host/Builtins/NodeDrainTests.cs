using Marekvs.Host.State;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Tests.Builtins;

[TestClass]
public sealed class NodeDrainTests
{
    [TestMethod]
    public void Drain_WhoseTimeWasUp_IsNotConfirmedAndMayBeRepeated()
    {
        using var lifetime = new NodeLifetime();
        var drain = new NodeDrain(lifetime, NullLogger.Instance);

        drain.Begin(() => Task.FromResult(false), () => Task.CompletedTask);
        Assert.AreEqual(("done", false), (drain.Handover, drain.IsConfirmed));

        drain.Begin(() => Task.FromResult(true), () => Task.CompletedTask);
        Assert.IsTrue(drain.IsConfirmed);

        drain.Begin(() => Task.FromResult(false), () => Task.CompletedTask);
        Assert.IsTrue(drain.IsConfirmed);
    }
}
