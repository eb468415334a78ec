using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>The removal of an expired field is not journaled. A replay, or a replica that still has the field, must get the same
/// result from the writes that follow.</summary>
[TestClass]
public sealed class ReapedFieldTests
{
    [TestMethod]
    [DataRow("HSET h f new", "HGET h f", "$3\r\nnew\r\n")]
    [DataRow("HSET h f new", "HTTL h FIELDS 1 f", "*1\r\n:-1\r\n")]
    [DataRow("HINCRBY h n 1", "HGET h n", "$1\r\n1\r\n")]
    [DataRow("HSET h n 5", "HGET h n", "$1\r\n5\r\n")]
    [DataRow("DEL h", "EXISTS h", ":0\r\n")]
    [DataRow("RENAME other h", "HGETALL h", "*2\r\n$1\r\na\r\n$1\r\nb\r\n")]
    public Task Write_AfterSomeFieldsWereReaped_DoesNotRestoreThem(string write, string read, string expected) =>
        AssertAfterReapingAsync(expiring: "2 f n", write, read, expected);

    [TestMethod]
    [DataRow("HSET h new v", "TTL h", ":-1\r\n")]
    [DataRow("RPUSH h v", "LRANGE h 0 -1", "*1\r\n$1\r\nv\r\n")]
    public Task Write_AfterAllFieldsWereReaped_CreatesANewKey(string write, string read, string expected) =>
        AssertAfterReapingAsync(expiring: "3 f n last", write, read, expected);

    [TestMethod]
    public Task Write_WhileTheLastFieldOutlivesTheOthers_KeepsItAndTheKeysTtl() =>
        AssertAfterReapingAsync(expiring: "2 f n", "HSET h new v", "TTL h", ":999\r\n");

    private static async Task AssertAfterReapingAsync(string expiring, string write, string read, string expected)
    {
        foreach (RunnerSettings settings in (RunnerSettings[])[new(), RunnerSettings.RowForEach])
        {
            await using var sites = new Sites(2, settings);
            (KeyspaceRunner writer, KeyspaceRunner replica) = (sites.A, sites.B);
            writer.Cluster.StableThrough = static (_, now) => now;
            string[] setup =
            [
                "HSET other a b", "HSET h f old last v", "HINCRBY h n 10", "HEXPIRE h 500 FIELDS 1 last", $"HPEXPIRE h 100 FIELDS {expiring}",
                "EXPIRE h 1000",
            ];
            Array.ForEach(setup, line => writer.Run(line));
            Sites.Pull(replica, writer);
            foreach (KeyspaceRunner site in sites.All)
            {
                await site.Keyspace.ReloadAsync();
                site.Advance(900);
            }

            await writer.Keyspace.TickAsync();
            writer.Run(write);
            Assert.AreEqual(expected, writer.Run(read));

            Sites.Pull(replica, writer);
            await writer.CrashAsync();

            Assert.AreEqual(expected, writer.Run(read), $"replay, {settings.ResidentElementsMax} resident");
            Assert.AreEqual(expected, replica.Run(read), $"replica, {settings.ResidentElementsMax} resident");
        }
    }
}
