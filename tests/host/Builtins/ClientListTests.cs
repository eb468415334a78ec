using Marekvs.Testing;

namespace Marekvs.Host.Tests.Builtins;

[TestClass]
public sealed class ClientListTests
{
    private const string Fields =
        "id addr laddr fd name age idle flags db sub psub ssub multi watch qbuf qbuf-free argv-mem multi-mem rbs rbp obl "
        + "oll omem tot-mem events cmd user redir resp lib-name lib-ver tot-net-in tot-net-out tot-cmds read-events "
        + "avg-pipeline-len-sum avg-pipeline-len-cnt omem-shared omem-unshared";

    [TestMethod]
    public async Task Info_Fields_AreThoseOfRedisInItsOrder()
    {
        await using NodeRunner node = new();
        string answer = await node.ConverseAsync("client setinfo lib-name redis-x\r\nclient setname me\r\nclient info\r\n");
        string line = answer.Split("\r\n")[3];
        Assert.EndsWith("\n", line);
        string[] pairs = line.TrimEnd('\n').Split(' ');
        Assert.AreEqual(Fields, string.Join(' ', pairs.Select(pair => pair[..pair.IndexOf('=', StringComparison.Ordinal)])));
        foreach (string pair in new[]
            { "id=1", "addr=127.0.0.1:40000", "laddr=127.0.0.1:6379", "name=me", "cmd=client|info", "lib-name=redis-x" })
        {
            CollectionAssert.Contains(pairs, pair);
        }
    }

    [TestMethod]
    public async Task List_SomeClients_ShowsWhatTheyDo()
    {
        await using NodeRunner node = new();
        MemoryConnection idle = node.Connect();
        MemoryConnection blocked = node.Connect();
        MemoryConnection monitor = node.Connect();
        await blocked.SendAsync("PROBE.WAIT k 0\r\n");
        await monitor.AskAsync("monitor", "+OK\r\n");
        node.Time.Advance(TimeSpan.FromSeconds(5));
        string[] lines = (await node.ConverseAsync("client no-evict on\r\nclient no-touch on\r\nclient list\r\n"))
            .Split('\n').Where(line => line.StartsWith("id=", StringComparison.Ordinal)).ToArray();
        Assert.HasCount(4, lines);
        StringAssert.Contains(lines[0], " age=5 idle=5 flags=N ");
        StringAssert.Contains(lines[0], " cmd=NULL ");
        StringAssert.Contains(lines[1], " flags=b ");
        StringAssert.Contains(lines[1], " cmd=probe.wait ");
        StringAssert.Contains(lines[2], " flags=O ");
        StringAssert.Contains(lines[3], " age=0 idle=0 flags=eT ");
        Assert.IsFalse(idle.IsAborted);
    }

    [TestMethod]
    public async Task List_Filters_Choose()
    {
        await using NodeRunner node = new();
        node.Connect();
        node.Connect();
        string answer = await node.ConverseAsync("client list id 2 9 1\r\n");
        StringAssert.Matches(answer, new("^\\$\\d+\r\nid=2 [^\n]*\nid=1 [^\n]*\n\r\n$"));
        StringAssert.Matches(
            await node.ConverseAsync("client list type normal\r\n"),
            new("^\\$\\d+\r\nid=1 [^\n]*\nid=2 [^\n]*\nid=4 [^\n]*\n\r\n$"));
    }

    [TestMethod]
    [DataRow("NAME worker", "1")]
    [DataRow("NOT-NAME worker SKIPME yes", "2")]
    [DataRow("LIB-NAME lib LIB-VER 2", "1")]
    [DataRow("NOT-LIB-VER 2", "2 3")]
    [DataRow("ID 3 2 1 NOT-ID 2 9 DB 0", "3")]
    [DataRow("DB 4", "1")]
    [DataRow("FLAGS Te", "1")]
    [DataRow("NOT-FLAGS Te", "2 3")]
    [DataRow("CAPA r", "2")]
    [DataRow("IDLE 5", "1")]
    [DataRow("MAXAGE 5 IP 127.0.0.1 USER default NOT-TYPE pubsub", "1 2")]
    [DataRow("NOT-IP 127.0.0.1", "")]
    [DataRow("ID 1 x", "-ERR Invalid client ID")]
    [DataRow("NOT-IDLE 5", "-ERR syntax error")]
    [DataRow("IDLE 0", "-ERR idle should be greater than 0")]
    [DataRow("NOT-DB 16", "-ERR NOT-DB number should be between 0 and 15")]
    [DataRow("FLAGS Nq", "-ERR Unknown flags found in the provided filter: Nq")]
    [DataRow("NOT-CAPA x", "-ERR Unknown capa found in the NOT-CAPA filter: x")]
    public async Task List_FiltersOfValkey_AreAllToBeMet(string filters, string expected)
    {
        await using NodeRunner node = new();
        MemoryConnection first = node.Connect();
        MemoryConnection second = node.Connect();
        foreach (string words in new[]
            { "SETNAME worker", "SETINFO LIB-NAME lib", "SETINFO LIB-VER 2", "NO-EVICT on", "NO-TOUCH on" })
        {
            await first.AskAsync($"CLIENT {words}", "+OK\r\n");
        }

        await first.AskAsync("SELECT 4", "+OK\r\n");
        node.Time.Advance(TimeSpan.FromSeconds(5));
        await second.AskAsync("CLIENT CAPA unknown redirect", "+OK\r\n");
        await second.AskAsync("CLIENT NO-EVICT on", "+OK\r\n");

        string answer = await node.ConverseAsync($"CLIENT LIST {filters}\r\n");

        IEnumerable<char> ids = answer.Split("\nid=").Skip(1).Select(line => line[0]);
        Assert.AreEqual(expected, answer.StartsWith('-') ? answer.TrimEnd() : string.Join(' ', ids));
    }

    [TestMethod]
    public async Task List_Traffic_IsThatOfTheConnection()
    {
        await using NodeRunner node = new();
        MemoryConnection client = node.Connect();
        await client.AskAsync("PING", "+PONG\r\n");
        await client.AskAsync("PING", "+PONG\r\n");
        Assert.Contains(
            " tot-net-in=28 tot-net-out=14 tot-cmds=2 read-events=2 avg-pipeline-len-sum=2 avg-pipeline-len-cnt=2 ",
            await node.ConverseAsync("CLIENT LIST ID 1\r\n"));
        Assert.AreEqual(":1\r\n", await node.ConverseAsync("CLIENT KILL ID 7 1 1 3\r\n"));
    }

    [TestMethod]
    public async Task List_Resp3_IsVerbatimText()
    {
        await using NodeRunner node = new();
        string answer = await node.ConverseAsync("hello 3\r\nclient info\r\n");
        StringAssert.Matches(answer, new("=\\d+\r\ntxt:id=1 .* resp=3 lib-name= lib-ver= .*\n\r\n$"));
    }

    [TestMethod]
    public async Task Kill_Filters_CloseOnlyWhoTheyMatch()
    {
        await using NodeRunner node = new();
        MemoryConnection old = node.Connect();
        node.Time.Advance(TimeSpan.FromSeconds(100));
        MemoryConnection young = node.Connect();
        MemoryConnection admin = node.Connect();
        Assert.AreEqual(":0\r\n", await admin.AskAsync("client kill addr 9.9.9.9:1 maxage 50", ":0\r\n"));
        Assert.AreEqual(":1\r\n", await admin.AskAsync("client kill maxage 50 user default type normal", ":1\r\n"));
        Assert.AreEqual("", await old.ReceiveToEndAsync());
        Assert.IsTrue(old.IsAborted);
        Assert.AreEqual("+PONG\r\n", await young.AskAsync("ping", "+PONG\r\n"));
        Assert.AreEqual(":1\r\n", await admin.AskAsync("client kill laddr 127.0.0.1:6379", ":1\r\n"));
        await node.EndOf(young);
        Assert.AreEqual("+PONG\r\n", await admin.AskAsync("ping", "+PONG\r\n"));
    }
}
