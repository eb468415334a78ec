using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Wire = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Messaging;

[TestClass]
public sealed class SubkeyChannelTests
{
    [TestMethod]
    public async Task Hset_WithEachLetter_IsToldOnItsChannel()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection writer = node.Connect();
        using RedisConnection listener = node.Connect();
        writer.Run("SELECT 3");
        listener.Run("PSUBSCRIBE *");

        Expect("STIV", "key");
        Expect("hI", "two\nlines");
        Expect("hS", "key", ("__subkeyspace@3__:key", "hset|1:a,2:bc"));
        Expect("hT", "key", ("__subkeyevent@3__:hset", "3:key|1:a,2:bc"));
        Expect("hI", "key", ("__subkeyspaceitem@3__:key\na", "hset"), ("__subkeyspaceitem@3__:key\nbc", "hset"));
        Expect("hV", "key", ("__subkeyspaceevent@3__:hset|key", "1:a,2:bc"));

        void Expect(string letters, string key, params (string Channel, string Message)[] told)
        {
            Assert.AreEqual(Wire.Ok, writer.Run($"CONFIG SET notify-keyspace-events {letters}"));
            writer.RunArguments("HSET", key, "a", "1", "bc", "2");
            writer.Run("PUBLISH end end");
            foreach ((string channel, string message) in told.Append(("end", "end")))
            {
                Assert.AreEqual(Wire.Bulks("pmessage", "*", channel, message), listener.ReadReply());
            }
        }
    }
}
