using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Commands that run others within their own call.</summary>
[TestClass]
public sealed class NestedCommandTests
{
    private readonly StepsModule _steps = new();

    private KeyspaceRunner Open(int shards = 4) => new(
        new RunnerSettings(shards), new SortedStore(), new StringsModule(), new ListsModule(), new KeysModule(),
        new FlushModule(), _steps);

    [TestMethod]
    public async Task Steps_OnKeysNobodyNamed_RunOnceTheirShardsAreEntered()
    {
        await using KeyspaceRunner runner = Open();
        Assert.AreEqual(
            "*4\r\n:1\r\n:1\r\n:1\r\n:2\r\n", runner.Run("STEPS INCR a | INCR b | INCR c | INCR a"));
        Assert.IsGreaterThan(1, _steps.Runs, "the keys lie in several shards");
        Assert.AreEqual("$1\r\n2\r\n", runner.Run("GET a"));
        await runner.CrashAsync();
        Assert.AreEqual("$1\r\n2\r\n", runner.Run("GET a"));
        Assert.AreEqual("$1\r\n1\r\n", runner.Run("GET c"));
    }

    [TestMethod]
    public async Task Steps_OnDataOnDisk_HaveNoSecondEffect()
    {
        await using KeyspaceRunner runner = Open();
        runner.Run("SET a 5");
        runner.Run("RPUSH l x y");
        await runner.Keyspace.ReloadAsync();
        Assert.AreEqual("*3\r\n:6\r\n$1\r\nx\r\n:7\r\n", runner.Run("STEPS INCR a | LPOP l | INCR a"));
        Assert.AreEqual(":1\r\n", runner.Run("LLEN l"));
    }

    [TestMethod]
    public async Task Step_ThatFails_TakesBackItsOwnAlone()
    {
        await using KeyspaceRunner runner = Open();
        string reply = runner.Run("STEPS SET a 1 | LPUSH a x | SET b 2");
        Assert.StartsWith("*3\r\n+OK\r\n-WRONGTYPE", reply);
        Assert.EndsWith("+OK\r\n", reply);
        Assert.AreEqual("$1\r\n2\r\n", runner.Run("GET b"));
    }

    [TestMethod]
    public async Task Error_OfWhoRanThem_LeavesWhatTheyWrote()
    {
        await using KeyspaceRunner runner = Open();
        Assert.AreEqual("-ERR as asked\r\n", runner.Run("STEPS SET a 1 | SET b 2 | FAIL"));
        Assert.AreEqual("$1\r\n2\r\n", runner.Run("GET b"));
        await runner.CrashAsync();
        Assert.AreEqual("$1\r\n1\r\n", runner.Run("GET a"));
    }

    [TestMethod]
    public async Task TakeBackAll_LeavesNothing()
    {
        await using KeyspaceRunner runner = Open();
        runner.Run("SET a old");
        Assert.AreEqual("-ERR as asked\r\n", runner.Run("STEPS SET a 1 | FLUSHALL | SET b 2 | UNDO | FAIL"));
        Assert.AreEqual("$3\r\nold\r\n", runner.Run("GET a"));
        Assert.AreEqual("$-1\r\n", runner.Run("GET b"));
        Assert.AreEqual(":1\r\n", runner.Run("DBSIZE"));
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public async Task TakeBackAll_OfAFlushAndAWrite_LeavesWhatIsNotAwake(bool isOnDisk)
    {
        await using KeyspaceRunner runner = Open();
        runner.Run("SET a old");
        await (isOnDisk ? runner.Keyspace.ReloadAsync() : runner.Keyspace.CheckpointAsync());
        Assert.AreEqual("-ERR as asked\r\n", runner.Run("STEPS FLUSHALL | SET a 1 | UNDO | FAIL"));
        Assert.AreEqual("$3\r\nold\r\n", runner.Run("GET a"));
        Assert.AreEqual("+OK\r\n", runner.Run("SET a new"));
        await runner.ReopenAsync();
        Assert.AreEqual("$3\r\nnew\r\n", runner.Run("GET a"));
        Assert.AreEqual(":1\r\n", runner.Run("DBSIZE"));
    }

    /// <summary>What the store confirms is of the key that was flushed, and says nothing of the new one.</summary>
    [TestMethod]
    [DataRow("SET a new", "GET a")]
    [DataRow("RPUSH a new", "LINDEX a 0")]
    public async Task Key_WrittenAfterAFlush_WhileACheckpointCommitsTheOldOne_IsStoredWhole(string write, string read)
    {
        await using KeyspaceRunner runner = Open();
        var store = (SortedStore)runner.Store;
        runner.Run("SET a old");
        store.HoldsCommits = true;
        Task checkpoint = Task.Run(() => runner.Keyspace.CheckpointAsync());
        await Eventually.HoldsAsync("the checkpoint commits", () => store.IsHoldingCommit);
        runner.Run($"STEPS FLUSHALL | {write}");
        store.HoldsCommits = false;
        await checkpoint;

        await runner.ReopenAsync();
        Assert.AreEqual("*1\r\n$1\r\na\r\n", runner.Run("KEYS *"));
        Assert.AreEqual("$3\r\nnew\r\n", runner.Run(read));
        Assert.AreEqual(":1\r\n", runner.Run("DBSIZE"));
    }

    [TestMethod]
    public async Task Steps_InTransaction_AreTakenBackWithTheirCommand()
    {
        await using KeyspaceRunner runner = Open();
        string reply = runner.Connection.RunTransaction(
        [
            ["SET", "a", "1"],
            ["STEPS", "SET", "b", "2", "|", "UNDO", "|", "SET", "c", "3", "|", "FAIL"],
            ["STEPS", "GET", "a", "|", "GET", "b", "|", "GET", "c"],
        ]);
        Assert.AreEqual("*3\r\n+OK\r\n-ERR as asked\r\n*3\r\n$1\r\n1\r\n$-1\r\n$1\r\n3\r\n", reply);
    }

    [TestMethod]
    public async Task Step_ThatWouldWait_AnswersAsIfTimeWereUp()
    {
        await using KeyspaceRunner runner = Open();
        Assert.AreEqual("*1\r\n*-1\r\n", runner.Run("STEPS BLPOP nothing 0"));
    }

    /// <summary>Threads are few: who waits for a script must not keep one from whoever ends it.</summary>
    [TestMethod]
    public async Task LongSteps_KeepNoThreadWaiting()
    {
        await using KeyspaceRunner runner = Open(shards: 1);
        using var pause = new ManualResetEventSlim();
        using var began = new ManualResetEventSlim();
        _steps.OnPause = () =>
        {
            began.Set();
            pause.Wait();
        };
        Task<string> script = Task.Run(() => runner.Connect().Run("STEPS SET a 1 | PAUSE | SET a 2"));
        began.Wait();

        // It comes back at once, with the reply still to come.
        Task<string> read = runner.Connect().Start("GET a");
        Assert.IsFalse(read.IsCompleted);
        pause.Set();
        Assert.AreEqual("$1\r\n2\r\n", await read);
        Assert.AreEqual("*3\r\n+OK\r\n+OK\r\n+OK\r\n", await script);
    }

    [TestMethod]
    public async Task Steps_WithoutKeys_RunBesideEachOther()
    {
        await using KeyspaceRunner runner = Open(shards: 2);
        using var both = new Barrier(2);
        int met = 0;
        _steps.OnPause = () => Interlocked.Add(ref met, both.SignalAndWait(Eventually.Patience) ? 1 : 0);
        await Task.WhenAll(
            Task.Run(() => runner.Connect().Run("STEPS PAUSE")), Task.Run(() => runner.Connect().Run("STEPS PAUSE")));
        Assert.AreEqual(2, met);
    }

    [TestMethod]
    public async Task Command_ThatDoesNotSaySo_RunsNoOther()
    {
        await using KeyspaceRunner runner = Open();
        Assert.ThrowsExactly<InvariantException>(() => runner.Keyspace.Execute(
            new("QUIET", 1, CommandFlags.Write, KeySpec.All,
                (in CommandCall call) =>
                {
                    call.TryRun(call.Command, call.Args, call.Writer, out _);
                    return Reply.Ok;
                }),
            CommandLine.ToArgs(CommandLine.ToBytes(["QUIET", "k"])), runner.Connection, new(), runner.Connection.Ticket));
    }
}
