using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Consecutive journal records of one key have its long name only once.</summary>
[TestClass]
public sealed class RepeatedKeyTests
{
    private const int Members = 100;
    private const string Named = "0201" + "036B6579" + "73" + "0165" + "00";
    private const string Repeated = "0241" + "73" + "0165" + "00";

    private static readonly string Key = new('k', 5000);
    private static readonly string[] AddAll = ["RPUSH", Key, .. Enumerable.Range(0, Members).Select(static member => $"m{member}")];

    [TestMethod]
    public void Records_HaveTheseBytes()
    {
        var body = new RecordWriter();
        JournalEntry.EndRecord(body, JournalEntry.BeginRecord(body, 0x0102, "key"u8, (byte)'s', "e"u8));
        JournalEntry.EndRecord(body, JournalEntry.BeginRecord(body, 0x0102, "key"u8, (byte)'s', "e"u8, repeatsKey: true));

        Assert.AreEqual(Named + Repeated, Convert.ToHexString(body.Written));
        Assert.AreEqual("258:6B6579", ReadSecondKey(Named + Repeated));
    }

    [TestMethod]
    [DataRow("0040730000" + Named)]
    [DataRow(Named + "0341730000")]
    [DataRow(Named + "0281730000")]
    [DataRow("FFFF00010000" + Repeated)]
    public void Record_WithoutAKeyToRepeat_IsRefused(string body) => Assert.ThrowsExactly<RecordFormatException>(() => ReadSecondKey(body));

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task WideWrite_SharesTheName_InBothJournals_AndSurvivesACrash(bool isRepaired)
    {
        await using var sites = new Sites(2);
        sites.A.Connection.RunTransaction([AddAll]);
        if (isRepaired)
        {
            (byte[] name, RecordWriter chunk, IPartitionStore source) = (Encoding.ASCII.GetBytes(Key), new(), Sites.Of(sites.A).Partitions);
            ushort partition = KeyspaceData.PartitionOf(name);
            source.ReadChunk(partition, name, [], 1 << 20, chunk);
            Sites.Of(sites.B).Partitions.Join(partition, chunk.Written, source.AppliedIn(partition));
        }
        else
        {
            sites.PullAll();
        }

        foreach (KeyspaceRunner site in sites.All)
        {
            Assert.IsLessThan(3 * Key.Length, Sites.Of(site).Copies.End);
            await site.CrashAsync();
        }

        sites.AssertAll($":{Members}\r\n", $"LLEN {Key}");
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Transaction_WithOtherRecordsInBetween_KeepsEachWithItsKey()
    {
        await using var sites = new Sites(2);
        string longest = new('k', Limits.RepeatedNameBytesMax + 1);
        sites.A.Connection.RunTransaction(
            [AddAll, ["FLUSHALL"], ["RPUSH", Key, "a", "b"], ["RPUSH", longest, "c", "d"], ["RPUSH", "short", "e"], ["INCR", Key], ["RPUSH", Key, "f"]]);
        sites.A.Run($"RPUSH {Key} g");
        sites.PullAll();
        await sites.A.CrashAsync();

        sites.AssertAll(":4\r\n", $"LLEN {Key}");
        sites.AssertAll(":2\r\n", $"LLEN {longest}");
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Entry_ThatAReplicaSplits_NamesTheKeyInEachPart()
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: 1 << 20) { HeapBytes = 4 << 20 });
        sites.A.Keyspace.Data.Room.Capacity = int.MaxValue;
        Sites.Of(sites.A).Journal.Retain(0);
        string[] values = [.. Enumerable.Repeat(new string('v', 10_000), 400)];
        sites.A.Connection.RunTransaction([["RPUSH", Key, .. values], ["RPUSH", Key + "2", .. values]]);

        for (int round = 0; round < 1000 && Sites.Pull(sites.B, sites.A) != ApplyOutcome.Applied; round++)
        {
            await sites.B.Keyspace.CheckpointAsync();
        }

        await sites.B.CrashAsync();
        Assert.IsGreaterThan((800 * 10_000) + (100 * Key.Length), Sites.Of(sites.B).Copies.End, "it was split");
        sites.AssertAll(":400\r\n", $"LLEN {Key}");
        sites.AssertAll(":400\r\n", $"LLEN {Key}2");
    }

    private static string ReadSecondKey(string body)
    {
        var records = new JournalEntry.RecordEnumerator(Convert.FromHexString(body), count: 2);
        Assert.IsTrue(records.MoveNext() && records.MoveNext());
        return $"{records.Partition}:{Convert.ToHexString(records.Name)}";
    }
}
