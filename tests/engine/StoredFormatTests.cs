using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The bytes a checkpoint leaves in the store are frozen: a change here is a new format version.</summary>
[TestClass]
public sealed class StoredFormatTests
{
    // The clock stands at 1735689600000 ms = 0x01941F297C00, and "k" is in partition 0x0773.
    private const string Dot = "0000007C291F9401" + "01000100";
    private const string Deadline = "E87F291F94010000";
    private const string HashOfK = "3B9AD451B526F703";

    [TestMethod]
    public void CheckpointState_HasTheseBytes()
    {
        var state = new CheckpointState(
            new Guid("00112233-4455-6677-8899-aabbccddeeff"), new Origin(1, 3), 0x1122334455667788, IsClean: true, [0xAB]);
        var writer = new RecordWriter();
        state.Write(writer);
        Assert.AreEqual(
            "0E000000" + "33221100554477668899AABBCCDDEEFF" + "03000100" + "8877665544332211" + "01" + "AB",
            Convert.ToHexString(writer.Written));
        CheckpointState read = CheckpointState.Read(writer.Written);
        Assert.AreEqual(state.Identity, read.Identity);
        Assert.AreEqual(state.HashSeed, read.HashSeed);
        Assert.IsTrue(read.IsClean);
        CollectionAssert.AreEqual(new byte[] { 0xAB }, read.Replication);
    }

    [TestMethod]
    public void CheckpointState_AnotherVersionOrCutShort_Stops()
    {
        Assert.ThrowsExactly<JournalException>(() => CheckpointState.Read([1, 0, 0, 0]));
        Assert.ThrowsExactly<JournalException>(() => CheckpointState.Read([15, .. new byte[40]]));
        Assert.ThrowsExactly<JournalException>(() => CheckpointState.Read([4, 0, 0, 0, 9]));
    }

    [TestMethod]
    public void ReplicationState_HasTheseBytes()
    {
        var applied = new AppliedTable();
        applied.RaiseStream(new Origin(1, 2), new Stamp(0x0A));
        applied.OpenGap(new Origin(2, 1), new Stamp(0x0B));
        applied.RaiseStream(new Origin(2, 1), new Stamp(0x0C));
        var ahead = new VersionVector();
        ahead.Raise(new Origin(3, 1), new Stamp(0x0D));
        applied.RaisePartition(7, ahead);
        applied.Mention(8, new Dot(new Stamp(0x0E), new Origin(1, 2)));
        var clears = new PendingClears();
        clears.Add(new PendingClear(9, [.. "k"u8], new ClearVector(ahead), new Stamp(0x0F)));
        var flushed = new ClearVector(new VersionVector());
        flushed.Put(13, ahead);
        flushed.Put(15, ahead);
        clears.Add(new PendingClear(ushort.MaxValue, [], flushed, new Stamp(0x0F)));
        var cursors = new StreamCursors();
        cursors.Set(2, new JournalCursor(new Guid("00112233-4455-6677-8899-aabbccddeeff"), 1, 0x80));
        var starts = new IncarnationStarts();
        starts.Add(2, 0x90);
        applied.Detach(11, new Dot(new Stamp(0x11), new Origin(9, 1)));
        var held = new HeldPartitions();
        held.Set(PartitionSet.All.Members, isHeld: false);
        held.AddDropped(12, new Stamp(0x12));
        byte[] bytes = new ReplicationState(applied, clears, cursors, starts, held)
            .Write(new Dot(new Stamp(0x10), new Origin(9, 1)));
        Assert.AreEqual(
            "0200" + "02000100" + "0A00000000000000" + "01000900" + "1000000000000000" +
            "0100" + "01000200" + "0B00000000000000" + "0C00000000000000" +
            "0100" + "0700" + "0100" + "01000300" + "0D00000000000000" +
            "0100" + "0800" + "0100" + "02000100" + "0E00000000000000" +
            "0100" + "0B00" + "0200" + "02000100" + "0A00000000000000" + "01000900" + "1100000000000000" +
            "02000000" + "0900" + "01" + "6B" + "0F00000000000000" + "0100" + "01000300" + "0D00000000000000" + "0000" +
            "FFFF" + "00" + "0F00000000000000" + "0000" +
            "0100" + "0100" + "01000300" + "0D00000000000000" + "0200" + "0D00" + "0F00" +
            "0100" + "0200" + "33221100554477668899AABBCCDDEEFF" + "0100" + "8000000000000000" +
            "0100" + "0200" + "9000000000000000" +
            "00" + "0100" + "0C00" + "1200000000000000",
            Convert.ToHexString(bytes));
        ReplicationState read = ReplicationState.Read(bytes);
        Assert.AreEqual(Convert.ToHexString(bytes), Convert.ToHexString(read.Write(default)));
    }

    [TestMethod]
    public async Task Rows_OfAString_HaveTheseBytes() => Assert.AreEqual(
        $"""
        10 0000 {HashOfK} 6B = 13 01 {Deadline} 04 {Dot} {Deadline} 76
        13 0000 0773 = slice
        14 000001941F297FE8 0773 6B =
        16 6F = 0000000000000000
        """.Replace(" ", "", StringComparison.Ordinal),
        await RowsAsync(new RunnerSettings(), "SET k v PX 1000"));

    [TestMethod]
    public async Task Rows_OfALargeString_HaveTheseBytes() => Assert.AreEqual(
        $"""
        10 0000 {HashOfK} 6B = 9104 01 19 01000100 0000007C291F9401 0100000000007307 28230000 00 00 {Dot}
        13 0000 0773 = slice
        16 6F = 0100000000000000
        17 0000 {HashOfK} 0773000000000001 00000000 = A846 {new string('7', 2 * 9000)} 00
        """.Replace(" ", "", StringComparison.Ordinal),
        await RowsAsync(new RunnerSettings(), "SET k " + new string('w', 9000)));

    [TestMethod]
    public async Task Rows_OfAPatchedStringWithAGap_HaveTheseBytes() => Assert.AreEqual(
        $"""
        10 0000 {HashOfK} 6B = 9104 01 21 01000100 0000007C291F9401 0100000000007307 01000200 01 451E01C5FD66FC32 00 {Dot}
        13 0000 0773 = slice
        16 6F = 0100000000000000
        17 0000 {HashOfK} 0773000000000001 00000000 = 808001 {new string('0', 2 * 16384)} 00
        17 0000 {HashOfK} 0773000000000001 00000008 = 01 77 01 00000000 {Dot}
        """.Replace(" ", "", StringComparison.Ordinal),
        await RowsAsync(new RunnerSettings(), "SETRANGE k 131072 w"));

    [TestMethod]
    public async Task Rows_OfALargeCollection_HaveTheseBytes() => Assert.AreEqual(
        $"""
        10 0000 {HashOfK} 6B = 8101 C8 0100000000007307 16 A001 01 C801 724DEA7044EEF3CE 1E 0000007C291F9401
        11 0000 0773000000000001 C8 C24A77D5 6E616D65 = 00 {Dot} 76616C7565
        13 0000 0773 = slice
        16 6F = 0100000000000000
        """.Replace(" ", "", StringComparison.Ordinal),
        await RowsAsync(RunnerSettings.RowForEach, "BAG.PUT k name value"));

    [TestMethod]
    public async Task Rows_OfASmallCollection_HaveTheseBytes() => Assert.AreEqual(
        $"""
        10 0000 {HashOfK} 6B = 6B C8 {Deadline} 17 050001 01000100 0100007C291F9401 {Deadline} {Dot} C801C024 0001 0006 0004 6E616D65
        13 0000 0773 = slice
        14 000001941F297FE8 0773 6B =
        16 6F = 0000000000000000
        """.Replace(" ", "", StringComparison.Ordinal),
        await RowsAsync(new RunnerSettings(), "BAG.ADD k name 3", "PEXPIRE k 1000"));

    [TestMethod]
    [DataRow(0UL, "00")]
    [DataRow(7UL, "08" + "00" + "0700000000000000")]
    public void SliceRow_HasTheseBytes(ulong sequence, string flags)
    {
        var slice = new Slice { Keys = 2, KeysWithDeadline = 1, ChangedThrough = new Stamp(9), Sequence = sequence };
        slice.Digest.Toggle(keyHash: 0x105, contribution: 0xAB);
        var row = new RecordWriter();
        slice.Write(row);
        Assert.AreEqual(
            "0200000000000000" + "0100000000000000" + "0900000000000000" + flags + "05" + "AB00000000000000", Convert.ToHexString(row.Written));
    }

    /// <summary>Store versions up to 13 wrote the sum of bucket 0 behind the sequence, even if it was 0.</summary>
    [TestMethod]
    [DataRow("")]
    [DataRow("00" + "0000000000000000")]
    public void SliceRow_WhoseSequenceIsCleared_KeepsItsDigest(string firstBucket)
    {
        string counts = "0200000000000000" + "0100000000000000" + "0900000000000000";
        byte[] stored = Convert.FromHexString(counts + "08" + "00" + "0700000000000000" + firstBucket + "05" + "AB00000000000000");
        Assert.AreEqual(7UL, Slice.Read(stored).Sequence);

        Slice.ClearSequence(stored);

        var row = new RecordWriter();
        Slice.Read(stored).Write(row);
        Assert.AreEqual(counts + "00" + "05" + "AB00000000000000", Convert.ToHexString(row.Written));
    }

    [TestMethod]
    [DataRow("")]
    [DataRow("0101")]
    [DataRow("1101")]
    [DataRow("1301E87F")]
    [DataRow("810201FF")]
    [DataRow("9180010100")]
    public void HeadRow_ThatIsDamaged_IsRefused(string row) =>
        Assert.ThrowsExactly<RecordFormatException>(() => _ = HeadRow.Read(Convert.FromHexString(row)).IsEmpty);

    private static async Task<string> RowsAsync(RunnerSettings settings, params string[] commands)
    {
        await using var runner = new KeyspaceRunner(
            settings, new SortedStore(), new StringsModule(), new KeysModule(), new BagModule(order: ElementOrder.ByHash));
        Array.ForEach(commands, command => runner.Run(command));
        await runner.Keyspace.CheckpointAsync();
        List<string> rows = [];
        using IStoreScan scan = runner.Store.Scan([StorageKeys.MetaSpace + 1], []);
        while (scan.MoveNext())
        {
            rows.Add($"{Convert.ToHexString(scan.Key)}={(scan.Key[0] == StorageKeys.Slices ? "slice" : Convert.ToHexString(scan.Value))}");
        }

        return string.Join('\n', rows);
    }
}
