using System.Diagnostics;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd;

/// <summary>The peak RSS of a real process stays within its budget. <c>./dev.sh bench budget</c> runs the same data at 10 GB.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[OSCondition(OperatingSystems.Linux)]
public sealed class MemoryLimitTests
{
    private const int Megabyte = 1024 * 1024;

    [TestMethod]
    [DataRow("MAREKVS_MEMORY_LIMIT", 256, 256)]
    [DataRow("MAREKVS_MEMORY_MAX", 40, 240)]
    public async Task MoreDataThanMemory_IsServedWithinTheBudget(string variable, int megabytes, int peakMax)
    {
        using var directory = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(With(directory, variable, megabytes));
        using RespClient client = node.Connect();
        var data = new MixedData(client);
        int units = TestSize.Of(300, whenLong: 2000);
        for (int unit = 0; unit < units; unit++)
        {
            data.Write(unit);
            if (unit % 10 == 0)
            {
                data.Verify(unit / 2);
            }
        }

        using var process = Process.GetProcessById(node.ProcessId);
        Assert.IsLessThan(peakMax, process.PeakWorkingSet64 / Megabyte);

        // Only a limit refuses a value that does not fit.
        bool hasLimit = ServerFigures.InfoNumber(client, "memory_limit") > 0;
        Assert.AreEqual(megabytes == peakMax, hasLimit);
        Assert.IsFalse(client.Call("SETRANGE", "huge", $"{120 * Megabyte}", "x").IsError);
        Assert.AreEqual(1, client.Call("COPY", "huge", "copy").Integer);

        // A script is one journal entry.
        RespReply reply = client.Call("EVAL", "return redis.call('COPY', KEYS[1], KEYS[2])", "2", "huge", "second copy");
        Assert.AreEqual(hasLimit, reply.IsError, reply.ToString());
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    public async Task TinyElementsAndLargeValues_FromManyClients_AreWrittenWithinTheLimit()
    {
        using var directory = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(With(directory, "MAREKVS_MEMORY_LIMIT", 256));
        Task write(int clients, int commands, Func<string, string[]> command) => Task.WhenAll(Enumerable.Range(0, clients).Select(id => Task.Factory.StartNew(
            () =>
            {
                using RespClient client = node.Connect();
                for (int i = 0; i < commands; i++)
                {
                    RespReply reply = client.Call(command($"{id}:{i}"));
                    Assert.IsFalse(reply.IsError, reply.ToString());
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        string[] push = ["RPUSH", "list", .. Enumerable.Repeat("1", 500)];
        string value = new('v', 1_000_000);
        await write(clients: 10, commands: TestSize.Of(400, whenLong: 2000), _ => push);
        await write(clients: 60, commands: 3, key => ["SET", key, value]);

        using var process = Process.GetProcessById(node.ProcessId);
        Assert.IsLessThan(256, process.PeakWorkingSet64 / Megabyte);
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    public async Task LargeValue_WhenMemoryIsFullOfKeys_IsAccepted()
    {
        const int Batches = 1000;
        const int BatchKeys = 500;
        using var directory = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(With(directory, "MAREKVS_MEMORY_LIMIT", 256));
        using RespClient client = node.Connect();
        (string small, string large) = (new('s', 100), new('l', 14 * Megabyte));
        for (int batch = 0; batch < Batches; batch++)
        {
            Assert.IsFalse(client.Call(["MSET", .. Enumerable.Range(0, BatchKeys).SelectMany(i => new[] { $"{batch}:{i}", small })]).IsError);
        }

        client.Call("SAVE");

        // On busy cores, the first try can stop waiting before the keys are unloaded.
        await Eventually.HoldsAsync("the value is accepted", () => !client.Call("SET", "large", large).IsError);
        Assert.AreEqual(large.Length, client.Call("STRLEN", "large").Integer);
        Assert.AreEqual((Batches * BatchKeys) + 1, client.Call("DBSIZE").Integer);
        using var process = Process.GetProcessById(node.ProcessId);
        Assert.IsLessThan(256, process.PeakWorkingSet64 / Megabyte);
    }

    [TestMethod]
    public async Task TooSmallALimit_IsAConfigurationError()
    {
        using var directory = new TemporaryDirectory();
        NodeExit exit = await NodeProcess.RunToExitAsync(With(directory, "MAREKVS_MEMORY_LIMIT", 64));
        Assert.AreEqual(2, exit.ExitCode);
        Assert.Contains("memory.limit is 64mb, but a node needs at least 192mb", exit.Output);
    }

    private static NodeSettings With(TemporaryDirectory directory, string variable, int megabytes) => new()
    {
        DataDirectory = directory.Path,
        Environment = new Dictionary<string, string> { [variable] = $"{megabytes}mb" },
    };
}
