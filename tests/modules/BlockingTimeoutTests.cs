using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Modules.Tests;

[TestClass]
public sealed class BlockingTimeoutTests
{
    [TestMethod]
    [DataRow("BLPOP k 1", 1000L)]
    [DataRow("BLMOVE k d LEFT LEFT 1", 1000L)]
    [DataRow("BZPOPMIN k 1", 1000L)]
    [DataRow("XREAD BLOCK 1000 STREAMS k $", 1000L)]
    [DataRow("BLPOP k 8640000", 8_640_000_000L)]
    public async Task Timeout_IsNeverEarly(string command, long milliseconds)
    {
        using var directory = new TemporaryDirectory();
        var time = new EarlyTimers();
        var modules = new ModuleTable(ModuleSet.Create());
        var options = new KeyspaceOptions { JournalDirectory = directory.Path, SegmentBytes = 1024 * 1024, BackgroundWork = false };
        await using Keyspace keyspace = Keyspace.Open(options, new SortedStore(), modules.Types, time, new Random(1), NullLogger.Instance);
        var client = new SteppedClient(new KeyspaceConnection(1, keyspace, modules), keyspace, modules, command);

        time.Lag = TimeSpan.FromMilliseconds(2);
        time.Advance(TimeSpan.FromMilliseconds(milliseconds));
        Assert.IsFalse(client.TryStep());

        time.Advance(time.Lag);
        Assert.IsTrue(client.TryStep());
        Assert.AreEqual(Resp.NilArray, client.Reply);
    }

    /// <summary>System timers follow a coarse clock that can be ahead of the precise one.</summary>
    private sealed class EarlyTimers : FakeTimeProvider
    {
        public TimeSpan Lag { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() - Lag.Ticks;
    }
}
