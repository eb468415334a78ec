using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Diagnostics;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Diagnostics;

/// <summary>COMMANDLOG, and what entries of all logs show.</summary>
[TestClass]
public sealed class CommandLogTests
{
    [TestMethod]
    [DataRow("", "")]
    [DataRow("MULTI\r\n", "EXEC\r\n")]
    public async Task LargeCalls_FromTheBoundOn_AreLoggedWithTheirSize(string before, string after)
    {
        await using NodeRunner node = new();
        string text = new('x', 100);
        int requestBytes = Replies.Bulks("ECHO", text).Length;
        node.Clients.Accounts.LargeRequestBytes = requestBytes;
        node.Clients.Accounts.LargeReplyBytes = 2009;

        await node.ConverseAsync(
            $"{before}ECHO {text[1..]}\r\nECHO {text}\r\nPROBE.FILL 1999\r\nPROBE.FILL 2000\r\n{after}");

        Assert.AreEqual(
            OnlyEntry(requestBytes, "ECHO", text) + OnlyEntry(2009, "PROBE.FILL", "2000"),
            await node.ConverseAsync("COMMANDLOG GET -1 large-request\r\nCOMMANDLOG GET 5 LARGE-REPLY\r\n"));
        Assert.AreEqual("+OK\r\n:0\r\n:1\r\n", await node.ConverseAsync(
            "COMMANDLOG RESET large-reply\r\nCOMMANDLOG LEN large-reply\r\nCOMMANDLOG LEN large-request\r\n"));
    }

    [TestMethod]
    public async Task Types_SlowIsTheSlowLog_AndOthersAreRefused()
    {
        await using NodeRunner node = new();
        Assert.AreEqual(
            "+OK\r\n" + OnlyEntry(20000, "PROBE.TAKE", "20000") +
            "-ERR type should be one of the following: slow, large-request, large-reply\r\n",
            await node.ConverseAsync("PROBE.TAKE 20000\r\nCOMMANDLOG GET 1 slow\r\nCOMMANDLOG LEN fast\r\n"));
    }

    [TestMethod]
    public async Task ReplyInParts_IsLoggedOnceWithTheSizeOfAll()
    {
        await using TestNode node = await AclNode.StartAsync(
            ("MAREKVS_RESIDENT_ELEMENTS", "16"), ("MAREKVS_LARGE_REPLY_BYTES", "1000"));
        using RedisConnection client = node.Connect();
        client.RunArguments(["SADD", "s", .. Enumerable.Range(0, 20_000).Select(i => $"member:{i}")]);
        await node.Server.Keyspace.ReloadAsync();

        int bytes = client.Run("SMEMBERS s").Length;
        client.Run("PING");

        Assert.AreEqual(bytes, node.Get<CommandLogModule>().LargeReplies.Newest(5).Single().Amount);
    }

    [TestMethod]
    public async Task Secret_FarBehindInACommand_IsNotShown()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("CONFIG SET slowlog-entry-max-argc 200 commandlog-request-larger-than 400");
        static string many(string words) => string.Join(' ', Enumerable.Repeat(words, 40));

        client.Run($"ACL SETUSER u {many("on off")} >secret");
        client.Run($"HELLO 2 {many("SETNAME n")} AUTH u secret");
        client.Run($"CONFIG SET {many("hz 10")} primaryauth secret");

        string log = client.Run("COMMANDLOG GET -1 large-request");
        Assert.StartsWith("*3\r\n", log);
        Assert.DoesNotContain("secret", log);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task AppendedElements_ComeOnlyWhereTheSettingAsks(bool isLong)
    {
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_LONG_REPLIES", $"{isLong}"));
        using RespClient client = RespClient.Connect(node.Server.RespEndPoint!);
        client.Call("CONFIG", "SET", "slowlog-entry-max-argc", "2", "slowlog-entry-max-string-len", "3");
        client.Call("CONFIG", "SET", "commandlog-execution-slower-than", "0");
        client.Call("CONFIG", "RESETSTAT");
        client.Call("MGET", "a", "b");
        node.Get<LatencyModule>().Events.Add("event", at: 1, milliseconds: 30);
        node.Get<LatencyModule>().Events.Add("event", at: 1, milliseconds: 12);

        IReadOnlyList<RespReply> entry = client.Call("SLOWLOG", "GET", "1").Items[0].Items;

        Assert.AreEqual("MGE... (1 more bytes) ... (2 more arguments)", Texts(entry[3].Items));
        Assert.AreEqual(isLong ? "3" : "", Texts(entry.Skip(6)));
        Assert.AreEqual(isLong ? "42 2" : "", Texts(client.Call("LATENCY", "LATEST").Items[0].Items.Skip(4)));
        Assert.Contains("slowlog_commands_count:4\r\n", client.Call("INFO", "stats").Text);
        Assert.AreEqual(
            isLong, client.Call("INFO", "commandstats").Text.Contains(",slowlog_count=1,", StringComparison.Ordinal));
    }

    private static string Texts(IEnumerable<RespReply> replies) => string.Join(' ', replies.Select(reply => reply.Text));

    private static string OnlyEntry(long amount, params ReadOnlySpan<string?> args) => Replies.Array(Replies.Array(
        ":0\r\n", ":1735689600\r\n", Replies.Integer(amount), Replies.Bulks(args), Replies.Bulk("127.0.0.1:40000"),
        Replies.Bulk("")));
}
