using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Modules.Budgets.Records;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Budgets;

[TestClass]
public sealed class BudgetCommandTests : IAsyncDisposable
{
    private readonly StandaloneBudgets _budgets = new();

    private KeyspaceRunner Runner => _budgets.Runner;

    [TestInitialize]
    public void Create() => Expect("+OK", "BG.CREATE k 100 TTL 1000 MAXAMOUNT 100");

    public ValueTask DisposeAsync() => _budgets.DisposeAsync();

    [TestMethod]
    public void Reserve_RepliesWithTokenAmountAndDeadline_UpToTheCapacity()
    {
        string reply = Runner.Run("BG.RESERVE k 60");
        Assert.AreEqual(Resp.Array(Resp.Bulk(TokenIn(reply)), Resp.Integer(60), Resp.Integer(Runner.Now + 1000)), reply);
        Expect("-BUDGETEXHAUSTED 40 available\r\n", "BG.RESERVE k 41");
        Assert.EndsWith(Resp.Integer(Runner.Now + 5), Runner.Run3("bg.reserve k 40 ttl 5"));
        Expect(":107", "BG.TOPUP k 7");
        ExpectInfo(reserved: 100, spent: 0, available: 7);
        Assert.StartsWith("%9\r\n$8\r\ncapacity\r\n:107\r\n", Runner.Run3("BG.INFO k"));
        CollectionAssert.AreEqual(new[] { "d bg.create k", "d bg.reserve k", "d bg.reserve k", "d bg.topup k" }, Runner.TakeEvents().ToArray());
    }

    [TestMethod]
    public void Tokens_AreDrawnCommittedAndReleased_Once()
    {
        (string whole, string part, string released) = (Reserve("k 10"), Reserve("k 20"), Reserve("k 30"));
        Expect(":0", $"BG.COMMIT k {whole}");
        Expect(":15", $"BG.DRAW k {part} 5");
        Expect("-BUDGETEXHAUSTED the token has 15 left", $"BG.DRAW k {part} 16");
        Expect("-ERR the spent amount must be from 5 to 20", $"BG.COMMIT k {part} 4");
        Expect("-ERR the spent amount must be from 5 to 20", $"BG.COMMIT k {part} 21");
        ExpectInfo(reserved: 45, spent: 15, available: 40);
        Expect(":12", $"BG.COMMIT k {part} 8");
        Expect(":29", $"BG.DRAW k {released} 1");
        Expect(":29", $"BG.RELEASE k {released}");
        Expect("-TOKENUSED", $"BG.COMMIT k {whole}");
        Expect("-TOKENUSED", $"BG.DRAW k {released} 1");
        Expect("-TOKENUSED", $"BG.RELEASE k {part}");
        ExpectInfo(reserved: 0, spent: 19, available: 81);
    }

    [TestMethod]
    public async Task ExpiredToken_ReturnsWhatWasNotDrawn_AndStaysExpiredWhenTheClockGoesBack()
    {
        string token = Reserve("k 100");
        Expect(":90", $"BG.DRAW k {token} 10");
        Runner.Time.Jump(TimeSpan.FromSeconds(1));
        ExpectInfo(reserved: 0, spent: 10, available: 90);
        Reserve("k 90");
        Runner.Time.Jump(TimeSpan.FromSeconds(-1));
        await _budgets.RestartAsync();
        Expect("-TOKENEXPIRED", $"BG.COMMIT k {token}");
        Expect("-BUDGETEXHAUSTED", "BG.RESERVE k 1");
    }

    [TestMethod]
    public void RequestId_RepeatsItsReply_UntilTheDeadline()
    {
        string reply = Runner.Run("BG.RESERVE k 10 REQID r");
        Expect(reply, "BG.RESERVE k 10 REQID r");
        Expect("-ERR the REQID was used with another amount", "BG.RESERVE k 11 REQID r");
        Expect(":0", $"BG.COMMIT k {TokenIn(reply)}");
        Expect(reply, "BG.RESERVE k 10 REQID r");
        Reserve("k 1 REQID r2");
        ExpectInfo(reserved: 1, spent: 10, available: 89);
        Runner.Advance(1000);
        Reserve("k 11 REQID r");
    }

    [TestMethod]
    public async Task Window_Refills_ButNotTwiceForOneWindow()
    {
        Expect("+OK", "BG.CREATE rate 10 MODE WINDOW 1000");
        string early = Reserve("rate 10");
        Expect("-BUDGETEXHAUSTED", "BG.RESERVE rate 1");
        Runner.Time.Jump(TimeSpan.FromSeconds(1));
        Reserve("rate 10");
        Expect(":10", $"BG.RELEASE rate {early}");
        Expect("-BUDGETEXHAUSTED", "BG.RESERVE rate 1");
        Runner.Time.Jump(TimeSpan.FromSeconds(-1));
        await _budgets.RestartAsync();
        Expect("-BUDGETEXHAUSTED", "BG.RESERVE rate 1");
        Runner.Time.Jump(TimeSpan.FromSeconds(1));
        Expect("-BUDGETEXHAUSTED", "BG.RESERVE rate 1");
        Runner.Advance(1000);
        Reserve("rate 10");
    }

    [TestMethod]
    [DataRow("-ERR the budget already exists", "BG.CREATE k 5")]
    [DataRow("-WRONGTYPE", "BG.CREATE text 5")]
    [DataRow("-WRONGTYPE", "BG.INFO text")]
    [DataRow("-WRONGTYPE", "GET k")]
    [DataRow("-NOBUDGET", "BG.RESERVE none 1")]
    [DataRow("-NOBUDGET", "BG.TOPUP none 1")]
    [DataRow("-NOBUDGET", "BG.RECLAIM none 1")]
    [DataRow("-NOBUDGET", "BG.INFO none")]
    [DataRow("-ERR the capacity must be", "BG.CREATE new -1")]
    [DataRow("-ERR the capacity must be", "BG.CREATE new 9007199254740992")]
    [DataRow("-ERR the window must be", "BG.CREATE new 5 MODE WINDOW 0")]
    [DataRow("-ERR syntax", "BG.CREATE new 5 MODE WINDOW")]
    [DataRow("-ERR syntax", "BG.CREATE new 5 REQID r")]
    [DataRow("-ERR syntax", "BG.RESERVE k 1 TTL")]
    [DataRow("-ERR syntax", "BG.RECLAIM k 1 NOW")]
    [DataRow("-ERR the amount must be", "BG.RESERVE k 0")]
    [DataRow("-ERR the TTL must be", "BG.RESERVE k 1 TTL 9223372036854775807")]
    [DataRow("-ERR the amount exceeds", "BG.RESERVE k 101")]
    [DataRow("-ERR invalid REQID", "BG.RESERVE k 1 REQID \"\"")]
    [DataRow("-ERR the capacity would exceed", "BG.TOPUP k 9007199254740892")]
    [DataRow("-ERR invalid token", "BG.COMMIT k nonsense!")]
    [DataRow("-ERR the node must be", "BG.RECLAIM k 65536")]
    [DataRow("-ERR the share of node 1 is not in doubt", "BG.RECLAIM k 1 FORCE 5")]
    public void BadInput_IsRefused_AndChangesNothing(string error, string line)
    {
        Runner.Run("SET text v");
        Expect(error, line);
        ExpectInfo(reserved: 0, spent: 0, available: 100);
        Expect(":2", "DBSIZE");
    }

    [TestMethod]
    public void Tokens_OfADeletedBudget_HaveExpired()
    {
        string token = Reserve("k 100");
        Runner.Run("FLUSHALL");
        Expect("-NOBUDGET", $"BG.RELEASE k {token}");
        Expect("+OK", "BG.CREATE k 5");
        Expect("-TOKENEXPIRED", $"BG.RELEASE k {token}");
        ExpectInfo(reserved: 0, spent: 0, available: 5);
    }

    [TestMethod]
    public void ScriptsAndTransactions_Work_AndWaitForTheSync()
    {
        Runner.Connection.Ticket.RequiresSync = false;
        Expect("-BUDGETEXHAUSTED", "EVAL \"redis.call('BG.RESERVE', 'k', 99) return redis.pcall('BG.RESERVE', 'k', 2)\" 1 k");
        Assert.IsTrue(Runner.Connection.Ticket.RequiresSync);
        Assert.Contains("-BUDGETEXHAUSTED", Runner.Connection.RunTransaction([["BG.RESERVE", "k", "1"], ["BG.RESERVE", "k", "1"]]));
        Expect("-BUDGETEXHAUSTED", "EVAL \"redis.call('BG.RESERVE', 'k', 1) return 1\" 1 k");

        // Its first run is rolled back when it opens a key of another shard.
        Runner.Run("BG.TOPUP k 10");
        Expect(":1", "EVAL \"redis.call('BG.RESERVE', 'k', 4) for i = 1, 20 do redis.call('GET', i) end return 1\" 1 k");
        ExpectInfo(reserved: 104, spent: 0, available: 6);
    }

    [TestMethod]
    public void RenameAndMove_KeepTheBudgetAndItsTokens()
    {
        string token = Reserve("k 60");
        Expect("+OK", "RENAME k other");
        Expect(":1", "MOVE other 1");
        Runner.Connection.Database = 1;
        Expect("+OK", "RENAME other k");
        Expect("+budget", "TYPE k");
        Expect(":60", $"BG.RELEASE k {token}");
        Reserve("k 100");
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public void Copy_IsInDoubt_AlsoUnderTheOriginalName_UntilForced(bool byDump)
    {
        string token = Reserve("k 30");
        Assert.DoesNotStartWith("-", byDump ? Runner.Connection.RunArguments("RESTORE", "copy", "0", RespReading.String(Runner.Run("DUMP k"))) : Runner.Run("COPY k copy"));
        Expect("-BUDGETEXHAUSTED the share of node 1 is in doubt", "BG.RESERVE copy 1");
        Reserve("k 50");
        Expect("+OK", "RENAME copy k");
        Expect("-BUDGETEXHAUSTED the share of node 1 is in doubt", "BG.RESERVE k 1");
        Expect("-ERR the share of node 1 is in doubt", "BG.RECLAIM k 1");
        Expect(":20", "BG.RECLAIM k 1 FORCE 50");
        Expect("-TOKEN", $"BG.RELEASE k {token}");
        ExpectInfo(reserved: 0, spent: 80, available: 20);
        Reserve("k 20");
    }

    [TestMethod]
    public async Task Restart_KeepsTheShareAndItsTokens()
    {
        string reply = Runner.Run("BG.RESERVE k 60 REQID r");
        await _budgets.RestartAsync();
        await _budgets.RestartAsync();
        Expect(reply, "BG.RESERVE k 60 REQID r");
        Expect("-BUDGETEXHAUSTED 40", "BG.RESERVE k 41");
        await _budgets.RestartAsync();
        Expect(":50", $"BG.COMMIT k {TokenIn(reply)} 10");
        Reserve("k 90");
    }

    [TestMethod]
    [DataRow("deleted")]
    [DataRow("damaged")]
    [DataRow("of another cluster")]
    public async Task Restart_WithoutAValidRunHistory_LeavesTheShareInDoubt(string history)
    {
        _budgets.ClusterId = "one";
        await _budgets.RestartAsync();
        Reserve("k 10");
        _budgets.RunFile = history == "deleted" ? null : history == "damaged" ? _budgets.RunFile![..^1] : _budgets.RunFile;
        _budgets.ClusterId = history == "of another cluster" ? "two" : "one";
        await _budgets.RestartAsync();
        Expect("-BUDGETEXHAUSTED the share of node 1 is in doubt", "BG.RESERVE k 1");
        ExpectInfo(reserved: 10, spent: 0, available: 0);
        Expect(":90", "BG.RECLAIM k 1 FORCE");
        Reserve("k 90");
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task OpenTokens_AreLimited_SurviveARestartOnDisk_AndLeaveNothingBehind()
    {
        Expect("+OK", "BG.CREATE many 1000000 TTL 60000");
        string first = Reserve("many 1");
        for (int i = 1; i < Limits.BudgetTokensMax; i++)
        {
            Reserve($"many 1 REQID {i}");
        }

        Expect("-ERR this node has 16384 open tokens", "BG.RESERVE many 1");
        Expect("-ERR arguments after the key", $"BG.RESERVE many 1 REQID {new string('x', 256)}");
        await Runner.Keyspace.CheckpointAsync();
        await _budgets.RestartAsync();
        Expect(":0", $"BG.COMMIT many {first}");
        Runner.Advance(60_000);
        Reserve("many 999999");
        for (int i = 0; i < 200; i++)
        {
            await Runner.Keyspace.TickAsync();
        }

        var count = new CommandSpec("COUNT", 2, CommandFlags.ReadOnly, KeySpec.One, static (in call) =>
            Reply.Integer(call.Open(call.Args[1]).CountOf(BudgetRecords.Reservations) + call.Open(call.Args[1]).CountOf(BudgetRecords.Receipts)));
        Runner.Modules.AddCommands(count);
        Expect(":1\r\n", "COUNT many");
    }

    private static string TokenIn(string reply) => reply.Split("\r\n")[2];

    private string Reserve(string arguments)
    {
        string reply = Runner.Run($"BG.RESERVE {arguments}");
        Assert.StartsWith("*3", reply, arguments);
        return TokenIn(reply);
    }

    private void Expect(string start, string line) => Assert.StartsWith(start, Runner.Run(line), line);

    private void ExpectInfo(long reserved, long spent, long available) => Assert.Contains(
        string.Create(CultureInfo.InvariantCulture, $"reserved\r\n:{reserved}\r\n$5\r\nspent\r\n:{spent}\r\n$9\r\navailable\r\n:{available}\r\n"), Runner.Run("BG.INFO k"));
}
