using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class LargeDumpTests
{
    /// <summary>The reply's buffer asks for room before it grows. Any other would grow until the heap runs out.</summary>
    [TestMethod]
    public async Task Dump_OfALargeCollection_AllocatesLittleBesideItsReply()
    {
        await using var runner = new KeyspaceRunner(new HashesModule(), new KeysModule());
        var random = new Random(1);
        for (int field = 0; field < 400; field++)
        {
            runner.Run($"HSET k {field} {random.GetHexString(2000)}");
        }

        string[] dump = ["DUMP", "k"];
        var reply = new RespWriter(capacity: 1 << 20);
        KeyspaceConnection client = runner.Connect();
        string expected = client.Run("DUMP k");
        long before = GC.GetAllocatedBytesForCurrentThread();

        runner.Keyspace.Execute(runner.Modules.Find(dump)!, CommandLine.ToArgs(CommandLine.ToBytes(dump)), client, reply, client.Ticket);

        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.AreEqual(expected.Length, reply.Length);
        Assert.IsLessThan(reply.Length + (reply.Length / 2), allocated);
    }
}
