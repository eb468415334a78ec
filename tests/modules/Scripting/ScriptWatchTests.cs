using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Modules.Scripting;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Modules.Tests.Scripting;

[TestClass]
public sealed class ScriptWatchTests
{
    [TestMethod]
    public async Task EndlessScript_YetToBeginAgainOnAnotherThread_IsNotBusy()
    {
        var time = new FakeTimeProvider();
        var nested = new NestedCommandRunner();
        bool wasBusy = false;
        var status = new ScriptStatus { BusyMilliseconds = 10, RefusalChanged = () => wasBusy = true };
        await using var runner = new KeyspaceRunner(nested, new ScriptingModule(
            nested, status, new MemorySharedMaps(), new NoPeers(), time, NullLogger<ScriptingModule>.Instance));
        KeyspaceConnection client = runner.Connect();
        string[] endless = ["EVAL", "while true do end", "0"];

        // Like a thread of the sockets, this is none of the pool.
        Task<ExecuteOutcome> run = Task.Factory.StartNew(
            () => runner.Keyspace.Execute(
                runner.Modules.Find(endless)!, CommandLine.ToArgs(CommandLine.ToBytes(endless)), client,
                new RespWriter(), client.Ticket),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await Eventually.HoldsAsync("the script leaves its thread", () =>
        {
            time.Advance(TimeSpan.FromMilliseconds(5));
            return run.IsCompleted;
        });

        Assert.AreEqual(ExecuteOutcome.Parked, await run);
        Assert.IsFalse(wasBusy);
    }

    [TestMethod]
    public async Task Script_ThatEndsWhileItIsFoundBusy_LeavesNobodyRefused()
    {
        var time = new InterruptedTime();
        var nested = new NestedCommandRunner();
        var status = new ScriptStatus { BusyMilliseconds = 20 };
        using var meeting = new Barrier(2);
        void meet() => Assert.IsTrue(meeting.SignalAndWait(Eventually.Patience));
        var steps = new StepsModule { OnPause = (Action)meet + meet };
        await using var runner = new KeyspaceRunner(nested, steps, new ScriptingModule(
            nested, status, new MemorySharedMaps(), new NoPeers(), time, NullLogger<ScriptingModule>.Instance));
        Task<string> script = Task.Run(() => runner.Run("EVAL \"return redis.call('STEPS', 'PAUSE')[1]\" 0"));
        meet();
        time.Advance(TimeSpan.FromMilliseconds(10));

        time.BeforeNextReading = () =>
        {
            meet();
            Assert.IsTrue(script.Wait(Eventually.Patience));
        };
        time.Advance(TimeSpan.FromMilliseconds(10));

        Assert.AreEqual(Resp.Ok, await script);
        Assert.IsTrue(status.Refusal.IsEmpty);
    }

    private sealed class InterruptedTime : FakeTimeProvider
    {
        public Action? BeforeNextReading { get; set; }

        public override long GetTimestamp()
        {
            (Action? interruption, BeforeNextReading) = (BeforeNextReading, null);
            interruption?.Invoke();
            return base.GetTimestamp();
        }
    }
}
