using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Hashes;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Which records carry an insertion timestamp.</summary>
[TestClass]
public sealed class InsertionOrderTests
{
    [TestMethod]
    public async Task Fields_WrittenToALargeHash_HaveNoTimestamp()
    {
        await using KeyspaceRunner runner = Open();
        string write = $"HSET h {string.Join(" v ", Enumerable.Range(0, 600))} v";
        runner.Run(write);
        Assert.AreEqual(512, await CountTimestampsAsync(runner));
        runner.Run(write);
        Assert.AreEqual(0, await CountTimestampsAsync(runner));
    }

    [TestMethod]
    [DataRow("08" + "0807060504030201" + "0D0C0B0A" + "03" + "76")]
    [DataRow("0101" + "0D0C0B0A" + "0807060504030201" + "42" + "03" + "0176")]
    public void Record_WithATimestamp_HasTheseBytes(string hex)
    {
        var state = RecordState.Read(Convert.FromHexString(hex));
        var written = new RecordWriter();
        state.Write(written);
        Assert.AreEqual(new Stamp(0x0102030405060706), state.Inserted);
        Assert.AreEqual(hex, Convert.ToHexString(written.Written));
    }

    private static KeyspaceRunner Open() => new(RunnerSettings.RowForEach, new SortedStore(), new HashesModule());

    private static async Task<int> CountTimestampsAsync(KeyspaceRunner runner)
    {
        await runner.Keyspace.CheckpointAsync();
        using var rows = runner.Store.Scan([StorageKeys.Elements], [StorageKeys.Elements + 1]);
        int count = 0;
        while (rows.MoveNext())
        {
            count += rows.Value[0] == 0 ? 0 : 1;
        }

        return count;
    }
}
