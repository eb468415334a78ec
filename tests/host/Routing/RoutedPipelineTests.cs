using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Cluster.Coordination;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Routing;

/// <summary>A client's node, and a second one that stands for all owners. It has the elements a to d in the bags j, k and l.</summary>
[TestClass]
public sealed class RoutedPipelineTests : IAsyncDisposable
{
    private readonly FakeRouter _router = new();
    private readonly FakeRouter _viewOfOwner = new() { Owners = [1] };
    private readonly NodeRunner _owner;

    public RoutedPipelineTests() => _owner = new NodeRunner(_viewOfOwner);

    private static string InDoubt => Testing.Resp.Error(Encoding.ASCII.GetString(RoutingErrors.InDoubt));

    [TestInitialize]
    public async Task FillAsync() => await _owner.ConverseAsync(Filling("j") + Filling("k") + Filling("l"));

    public ValueTask DisposeAsync() => _owner.DisposeAsync();

    [TestMethod]
    public async Task Commands_ForOneOwner_TakeOneTrip_AndRunInTheirOrder()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.LAST k\r\n*2\r\n$8\r\nBAG.LAST\r\n$1\r\nj\r\nbag.last \"k\"\r\nECHO x\r\n");
        Assert.AreEqual("k j k", await ServeAsync(0));
        await ExpectAsync(client, Bulks("ddcx"));
        Assert.HasCount(1, _router.Calls);
    }

    [TestMethod]
    [DataRow("BAG.LAST l", DisplayName = "of another owner")]
    [DataRow("BAG.PUT k e v", DisplayName = "that is not routed")]
    [DataRow("BAG.TAKE k 0", DisplayName = "that may wait")]
    [DataRow("USE k k", DisplayName = "that runs others")]
    [DataRow("BAG.LAST", DisplayName = "with too few arguments")]
    [DataRow("SELECT 1", DisplayName = "that changes the connection")]
    [DataRow("NONSENSE k", DisplayName = "that is unknown")]
    [DataRow("*x", DisplayName = "that breaks the protocol")]
    public async Task Commands_DoNotOvertakeOne(string between)
    {
        _router.OwnerOf[PartitionOf("l")] = 3;
        await using NodeRunner node = new(_router);
        await node.Connect().SendAsync($"BAG.LAST k\r\nBAG.LAST j\r\n{between}\r\nBAG.LAST k\r\n");
        Assert.AreEqual("k j", KeysOf(_router.Calls.Single()));

        // The rest runs here, so that the connection can end.
        _router.Owners = [1];
        _router.OwnerOf.Clear();
        _router.Calls[0].Lose();
    }

    [TestMethod]
    public async Task Command_ThatHasNotComeWhole_StaysBehind()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST k\r\nBAG.LAST j");
        Assert.AreEqual("k k", await ServeAsync(0));
        await ExpectAsync(client, Bulks("dc"));
        await client.SendAsync("j\r\n");
        Assert.AreEqual("jj", await ServeAsync(1));
        await ExpectAsync(client, "$-1\r\n");
    }

    [TestMethod]
    public async Task Command_ThatTheUserMayNotRun_IsNotSent()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.AskAsync("ACL SETUSER default resetkeys ~k", "+OK\r\n");
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST k\r\nBAG.LAST j\r\n");
        Assert.AreEqual("k k", await ServeAsync(0));
        await ExpectAsync(client, Bulks("dc") + "-NOPERM");
    }

    [TestMethod]
    public async Task Commands_ThatHaveRun_AreAnswered_ThoughTheNodeWouldRefuseThemByNow()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST k\r\n");
        await node.ConverseAsync("CLIENT PAUSE 1000 WRITE\r\nACL SETUSER default resetkeys\r\n");
        await ServeAsync(0);
        await ExpectAsync(client, Bulks("dc"));
    }

    [TestMethod]
    public async Task Commands_ThatTheOwnerDoesNotRunTogether_GoOneByOne_ToThatOwner()
    {
        _router.Owners = [2, 3];
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST j\r\nBAG.LAST k\r\n");
        _router.Calls.Single().Refuse();
        Assert.AreEqual(("k", "j", "k"), (await ServeAsync(1), await ServeAsync(2), await ServeAsync(3)));
        await ExpectAsync(client, Bulks("ddc"));
        Assert.IsTrue(_router.Calls.All(call => call.Node == 2));
    }

    [TestMethod]
    public async Task Owner_RunsNothingBehindACommandThatIsNotItsOwn()
    {
        _viewOfOwner.OwnerOf[PartitionOf("j")] = 3;
        _viewOfOwner.Change(1);
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST j\r\nBAG.LAST k\r\n");
        await ServeAsync(0);
        await ExpectAsync(client, Bulks("d"));
        Assert.AreEqual(":4\r\n:3\r\n", await _owner.ConverseAsync("BAG.COUNT j\r\nBAG.COUNT k\r\n"));
        _viewOfOwner.OwnerOf.Clear();
        Assert.AreEqual(("j", "k"), (await ServeAsync(1), await ServeAsync(2)));
        await ExpectAsync(client, Bulks("dc"));
    }

    [TestMethod]
    public async Task Commands_WhoseOwnerIsLost_AreAllInDoubt_AndNoneIsSentAgain()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST j\r\nECHO x\r\n");
        _router.Calls.Single().Lose();
        await ExpectAsync(client, InDoubt + InDoubt + Bulks("x"));
        Assert.HasCount(1, _router.Calls);
    }

    [TestMethod]
    public async Task Replies_ThatDoNotDecode_LeaveTheirCommandsInDoubt()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST k\r\nBAG.LAST k\r\n");
        (string? replies, _) = await RunAsync(_router.Calls.Single().Command);
        _router.Calls[0].Answer(replies![..(replies!.Length / 2)]);
        await ExpectAsync(client, Bulks("d") + InDoubt + InDoubt);
    }

    [TestMethod]
    public async Task Commands_RunInTheClientsDatabase_BehindItsWrites_AndTellWhereTheyWrote()
    {
        await _owner.ConverseAsync("SELECT 1\r\nBAG.PUT k x v\r\n");
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("SELECT 1\r\nBAG.PUT l a v\r\nBAG.LAST j\r\nBAG.LAST k\r\nBAG.LAST j\r\n");
        Assert.IsGreaterThan(0L, _router.Calls.Single().Command.After);
        await ServeAsync(0);
        await ExpectAsync(client, "+OK\r\n:1\r\n$-1\r\n" + Bulks("x") + "$-1\r\n");
        Assert.AreEqual(
            new RemoteWrite(_owner.Keyspace.Statistics.JournalBytes, PartitionOf("k")), node.Clients.Sessions[0].Routing.Writes![2]);
    }

    [TestMethod]
    public async Task LongPipeline_GoesInParts()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync(string.Concat(Enumerable.Repeat("BAG.LAST m\r\n", Limits.RoutedPipelineCommandsMax + 2)));
        Assert.HasCount(Limits.RoutedPipelineCommandsMax, (await ServeAsync(0)).Split(' '));
        Assert.AreEqual("m m", await ServeAsync(1));
        await ExpectAsync(client, string.Concat(Enumerable.Repeat("$-1\r\n", Limits.RoutedPipelineCommandsMax + 2)));
    }

    [TestMethod]
    public async Task Command_WithATooLongKeyName_IsNotForwardedWithOthers()
    {
        string name = "{k}" + new string('n', Limits.KeyNameBytesMax);
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync($"BAG.LAST k\r\n*2\r\n$8\r\nBAG.LAST\r\n${name.Length}\r\n{name}\r\n");
        Assert.AreEqual("k", await ServeAsync(0));
        await ExpectAsync(client, Bulks("d") + Testing.Resp.Error("ERR a key name may have at most 65536 bytes"));
    }

    [TestMethod]
    public async Task Owner_StopsAtLongReplies()
    {
        string name = new('n', Limits.RoutedPipelineBytesMax);
        await _owner.ConverseAsync($"*4\r\n$7\r\nBAG.PUT\r\n$1\r\nk\r\n${name.Length}\r\n{name}\r\n$1\r\nv\r\n");
        await RunAsync(PipelineFormat.Join([Last("j"), Last("k"), Last("j")]));
        Assert.AreEqual(":3\r\n:4\r\n", await _owner.ConverseAsync("BAG.COUNT j\r\nBAG.COUNT k\r\n"));
    }

    [TestMethod]
    public async Task Owner_ThatIsSlow_AnswersWhatItHasRun_BeforeTheSenderLosesPatience()
    {
        _owner.ScriptLike.Meanwhile = () => _owner.Time.Advance(TimeSpan.FromSeconds(Limits.RoutedPipelineSecondsMax));
        (string? replies, _) = await RunAsync(PipelineFormat.Join([Command("j", "USE", "j", "j"), Last("k")]));
        Assert.EndsWith("+OK\r\n", replies);
        Assert.AreEqual(":4\r\n", await _owner.ConverseAsync("BAG.COUNT k\r\n"));
    }

    [TestMethod]
    public async Task Owner_ThatSyncsEveryWrite_SyncsOnceBehindAll()
    {
        long unsynced = 0;
        _owner.Keyspace.Sync = SyncMode.Always;
        _owner.ScriptLike.Meanwhile = () => unsynced = _owner.Keyspace.Statistics.UnsyncedBytes;
        (_, long written) = await RunAsync(PipelineFormat.Join([Last("k"), Command("j", "USE", "j", "j"), Last("k")]));
        Assert.IsGreaterThan(0L, unsynced);
        Assert.AreEqual((_owner.Keyspace.Statistics.JournalBytes, true), (written, _owner.Keyspace.IsSynced(written)));
    }

    [TestMethod]
    public async Task Owner_WhoseDiskRefusesTheSync_SaysSoForEachCommand()
    {
        var end = new ExecutionEnd();
        IThreadPoolWorkItem pipeline = new PipelineExecution(
            [Last("j"), Last("k")], _owner.Executor.Start, static _ => throw new IOException(), end, _owner.Time);
        pipeline.Execute();
        RoutedReply[] replies = PipelineFormat.ReadReplies(await end.WhenEnded.WaitAsync(Eventually.Patience), count: 2);
        string refusal = Testing.Resp.Error(Encoding.ASCII.GetString(RespErrors.SyncFailed));
        Assert.AreEqual(refusal + refusal, string.Concat(replies.Select(reply => Encoding.ASCII.GetString(reply.Bytes))));
    }

    [TestMethod]
    public async Task Owner_BeginsNoMoreCommands_WhenTheSenderHasGivenUp()
    {
        var first = new TaskCompletionSource();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        (_owner.ScriptLike.Awaited, _owner.ScriptLike.Meanwhile) = (first.Task, () => begun.TrySetResult());
        var listener = new ExecutionListener();
        IExecution execution = _owner.Executor.Start(PipelineFormat.Join([Command("j", "USE", "j", "j"), Last("k")]), listener);
        await begun.Task.WaitAsync(Eventually.Patience);
        execution.Stop(CallStop.Abandon);
        first.SetResult();
        await listener.WhenEnded;
        Assert.AreEqual(":4\r\n", await _owner.ConverseAsync("BAG.COUNT k\r\n"));
    }

    [TestMethod]
    public async Task Owner_RefusesWhatNoNodeSends()
    {
        RoutedCommand[] odd =
        [
            PeerQuestion.Of("@pipeline"),
            PeerQuestion.Of("@pipeline", PeerQuestion.ToBytes(PartitionOf("k"))),
            PeerQuestion.Of("@pipeline", PeerQuestion.ToBytes(Limits.Partitions), Last("k").Arguments),
            PeerQuestion.Of("@pipeline", PeerQuestion.ToBytes(PartitionOf("k")), [1, 2, 3]),
            PipelineFormat.Join([Last("k") with { Partition = PartitionOf("j") }]),
            PipelineFormat.Join([Command("k", "BAG.REMOVE", "k", "a")]),
            PipelineFormat.Join([PipelineFormat.Join([Last("k")]) with { Partition = PartitionOf("k") }]),
        ];
        foreach (RoutedCommand command in odd)
        {
            Assert.IsNull((await RunAsync(command)).Reply);
        }

        Assert.AreEqual(":4\r\n", await _owner.ConverseAsync("BAG.COUNT k\r\n"));
    }

    [TestMethod]
    public async Task InParallel_EachOwnerGetsItsShare_AndRepliesKeepTheirOrder()
    {
        (_router.OwnerOf[PartitionOf("j")], _router.OwnerOf[PartitionOf("l")]) = (3, 1);
        await using NodeRunner node = new(_router, isParallel: true);
        MemoryConnection client = node.Connect();
        await node.ConverseAsync("BAG.PUT l x v\r\n");
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST j\r\nBAG.LAST l\r\nBAG.LAST k\r\nBAG.LAST k\r\nBAG.LAST j\r\n");
        Assert.AreEqual(("j j", "k k k"), (await ServeAsync(1), await ServeAsync(0)));
        await ExpectAsync(client, Bulks("ddxcbc"));
        Assert.AreEqual("2 3", string.Join(' ', _router.Calls.Select(call => call.Node)));
    }

    [TestMethod]
    public async Task InParallel_ACommandOfThisNode_ThatAPauseHolds_KeepsItsPlace()
    {
        _router.OwnerOf[PartitionOf("l")] = 1;
        await using NodeRunner node = new(_router, isParallel: true);
        MemoryConnection client = node.Connect();
        await node.ConverseAsync("BAG.PUT l x v\r\n");
        await client.SendAsync("BAG.LAST k\r\nBAG.LAST l\r\nBAG.LAST k\r\n");
        await node.ConverseAsync("CLIENT PAUSE 1000 WRITE\r\n");
        await ServeAsync(0);
        await ExpectAsync(client, Bulks("d"));
        Assert.AreEqual(":1\r\n", await node.ConverseAsync("BAG.COUNT l\r\n"));
        await node.ConverseAsync("CLIENT UNPAUSE\r\n");
        await ExpectAsync(client, Bulks("xc"));
    }

    private static string Filling(string key) => string.Concat("abcd".Select(name => $"BAG.PUT {key} {name} v\r\n"));

    private static string Bulks(string letters) => string.Concat(letters.Select(letter => $"$1\r\n{letter}\r\n"));

    private static ushort PartitionOf(string key) => KeyAddress.PartitionOf(Encoding.ASCII.GetBytes(key));

    private static RoutedCommand Last(string key) => Command(key, "BAG.LAST", key);

    private static RoutedCommand Command(string key, params string[] words) =>
        new(RoutedArguments.Write(CommandLine.ToBytes(words))) { Partition = PartitionOf(key) };

    private static string KeysOf(FakeCall call) => string.Join(
        ' ', (PeerQuestion.TryRead(call.Command) is { } words ? PipelineFormat.TrySplit(call.Command, words)! : [call.Command]).Select(KeyOf));

    private static string KeyOf(RoutedCommand command) =>
        Encoding.ASCII.GetString(new CommandArgs(command.Arguments, RoutedArguments.Read(command.Arguments)[^1])[1]);

    private static async Task ExpectAsync(MemoryConnection client, string expected) =>
        Assert.AreEqual(expected, await client.ReceiveAsync(expected.Length));

    private Task<(string? Reply, long Position)> RunAsync(RoutedCommand command)
    {
        var listener = new ExecutionListener();
        _owner.Executor.Start(command, listener);
        return listener.WhenEnded;
    }

    /// <summary>Lets the owner answer a call, once it is sent.</summary>
    /// <returns>The keys of its commands.</returns>
    private async Task<string> ServeAsync(int number)
    {
        await Eventually.HoldsAsync($"call {number} is sent", () => _router.Calls.Count > number);
        FakeCall call = _router.Calls[number];
        (string? reply, long position) = await RunAsync(call.Command);
        call.Answer(reply!, position);
        return KeysOf(call);
    }
}
