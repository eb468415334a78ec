using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Scripting;

/// <summary>Scripts that do not end by themselves.</summary>
[TestClass]
public sealed class BusyTests
{
    private const string Busy =
        "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n";
    private const string Pong = "+PONG\r\n";

    private static readonly (string, string) Threshold = ("MAREKVS_BUSY_REPLY_THRESHOLD", "100");

    [TestMethod]
    public async Task EndlessScript_AfterItsTime_OthersAreTold()
    {
        await using TestNode node = await ScriptNode.StartAsync(Threshold);
        using RedisConnection script = node.Connect();
        using RedisConnection waiter = node.Connect();
        using RedisConnection other = node.Connect();
        script.Send("EVAL \"redis.call('set', KEYS[1], 'new') while true do end\" 1 k");

        // Until the script has its key for good, a read comes before it. The first that has to wait is told.
        string told = "";
        await Eventually.HoldsAsync("a read meets the script", () => (told = waiter.Run("GET k")) != "$-1\r\n");
        Assert.AreEqual(Busy, told);
        Assert.AreEqual(Busy, other.Run("GET k"));

        Assert.AreEqual("+OK\r\n", other.Run("SCRIPT KILL"));
        Assert.StartsWith("-ERR Script killed by user with SCRIPT KILL... script: ", script.ReadReply());
        await Eventually.HoldsAsync("the node answers again", () => other.Run("PING") == Pong);
        Assert.AreEqual("$-1\r\n", other.Run("GET k"));
        Assert.AreEqual(Pong, script.Run("PING"));
        Assert.StartsWith("-NOTBUSY ", other.Run("SCRIPT KILL"));
    }

    [TestMethod]
    public async Task EndlessScript_ThatCatchesEverything_IsEndedAllTheSame()
    {
        await using TestNode node = await ScriptNode.StartAsync(Threshold);
        using RedisConnection script = node.Connect();
        using RedisConnection other = node.Connect();
        script.Send("EVAL \"while true do pcall(function() while true do redis.call('get', 'k') end end) end\" 0");
        await IsBusy(other);
        Assert.AreEqual("+OK\r\n", other.Run("SCRIPT KILL"));
        Assert.Contains("killed by user", script.ReadReply());
    }

    [TestMethod]
    public async Task EndlessFunction_IsKilledAsFunction()
    {
        await using TestNode node = await ScriptNode.StartAsync(Threshold);
        using RedisConnection script = node.Connect();
        using RedisConnection other = node.Connect();
        other.Run("FUNCTION LOAD \"#!lua name=l\\nredis.register_function('f', function() while true do end end)\"");
        script.Send("FCALL f 0 x");
        await IsBusy(other);
        Assert.StartsWith("-BUSY ", other.Run("SCRIPT KILL"));
        Assert.Contains("$5\r\nFCALL\r\n$1\r\nf\r\n$1\r\n0\r\n$1\r\nx\r\n", other.Run("FUNCTION STATS"));
        Assert.AreEqual("+OK\r\n", other.Run("FUNCTION KILL"));
        Assert.Contains("killed by user", script.ReadReply());
    }

    [TestMethod]
    public async Task EndlessScript_NodeStops_EndsWithIt()
    {
        await using TestNode node = await ScriptNode.StartAsync(Threshold);
        using RedisConnection script = node.Connect();
        using RedisConnection other = node.Connect();
        script.Send("EVAL 'while true do end' 0");
        await IsBusy(other);
        await node.StopAsync();
    }

    [TestMethod]
    public async Task Script_HoldsTooMuch_EndsInAnError()
    {
        await using TestNode node = await ScriptNode.StartAsync();
        using RedisConnection client = node.Connect();
        Assert.Contains(
            "not enough memory",
            client.Run("EVAL \"local t = {} while true do t[#t + 1] = string.rep('x', 1000000) .. #t end\" 0"));
        Assert.AreEqual(":1\r\n", client.Run("EVAL 'return 1' 0"));
    }

    private static Task IsBusy(RedisConnection client) => Eventually.HoldsAsync(
        "others are told that a script runs", () => client.Run("PING").StartsWith("-BUSY ", StringComparison.Ordinal));
}
