using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Scripting;

/// <summary>What scripts do where Redis 7.0, beside which other tests run, does something else.</summary>
[TestClass]
public sealed class ScriptCallTests
{
    [TestMethod]
    public async Task BlockingCommands_TakeWhatIsThere_AndDoNotWait()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        string run(string command) => client.Run($"EVAL \"return redis.call(unpack(ARGV))\" 0 {command} 0");
        foreach (string command in new[] { "BLPOP a", "BRPOP a", "BRPOPLPUSH a b", "BLMOVE a b LEFT LEFT", "BZPOPMIN a" })
        {
            Assert.AreEqual(Replies.Nil, run(command), command);
        }

        client.Run("RPUSH a one");
        Assert.AreEqual(Replies.Bulks("a", "one"), run("BLPOP a"));
    }

    [TestMethod]
    public async Task Tracking_FollowsWhatIsRead_NotWhatIsNamed()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("HELLO 3");
        client.Run("CLIENT TRACKING on");

        client.Run("EVAL_RO \"return redis.call('GET', KEYS[1])\" 2 read named");

        Assert.AreEqual(1, node.Server.ReadField("tracking_total_keys"));
    }
}
