using System.Text;
using Marekvs.Abstractions.Rdb;
using Marekvs.Modules.Arrays;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArrayKeyTests : ArrayCommandTests
{
    [TestMethod]
    public void ArrayKey_AnyCommandOfKeys_TakesElementsAndCursor()
    {
        Given("ARINSERT a x y", "COPY a b", "RENAME b c");
        Expect(Resp.Simple("array"), "TYPE c");
        Expect(Resp.Bulk("sliced-array"), "OBJECT ENCODING c");
        Expect(Resp.Integer(2), "ARINSERT c z");
        Expect(Resp.Bulks("x", "y", "z"), "ARGETRANGE c 0 2");
        Expect(Resp.Integer(2), "ARNEXT a");
    }

    [TestMethod]
    public void Dump_Array_HasTheBytesOfRedis()
    {
        const string Dumped = "1C0301010001F9FFFFFFFFFFFFFF0103036162638000011170000861626364656667680E007788C41711765ECE";
        Given("ARINSERT a -7 abc", "ARSET a 70000 abcdefgh");
        Expect(Resp.Bulk(Encoding.Latin1.GetString(Convert.FromHexString(Dumped))), "DUMP a");
        Assert.AreEqual(Resp.Ok, Restore(Convert.FromHexString(Dumped)));
        Expect(Elements((0, "-7"), (1, "abc"), (70000, "abcdefgh")), "ARSCAN restored 0 99999");
        Expect(Resp.Integer(2), "ARNEXT restored");
    }

    [TestMethod]
    public void Restore_DoublesOfRedis_AreTheTextsThatWereWritten()
    {
        const string Dumped = "1C03000002000000000000F83F01020000000000000040020200000000000000800E00334ABB7AC1EA71E9";
        Assert.AreEqual(Resp.Ok, Restore(Convert.FromHexString(Dumped)));
        Expect(Resp.Bulks("1.5", "2.0", "-0.0"), "ARGETRANGE restored 0 2");
    }

    [TestMethod]
    [DataRow("0000", DisplayName = "nothing")]
    [DataRow("0200" + "00030178", DisplayName = "too few elements")]
    [DataRow("0102" + "00030178", DisplayName = "two cursors")]
    [DataRow("0100" + "00040178", DisplayName = "unknown form")]
    [DataRow("0100" + "81FFFFFFFFFFFFFFFF030178", DisplayName = "no index")]
    [DataRow("0100" + "0002000000000000F87F", DisplayName = "no number")]
    public void Restore_Malformed_IsRefused(string value)
    {
        var writer = new RdbWriter();
        writer.BeginValue(RdbValueType.Array);
        writer.WriteBytes(Convert.FromHexString(value));
        Assert.AreEqual(Resp.Error("ERR Bad data format"), Restore(RdbPayload.Seal(writer)));
        Expect(Resp.Integer(0), "EXISTS restored");
    }

    [TestMethod]
    public async Task Rows_OfAnArray_HaveTheseBytes()
    {
        await using var runner = new KeyspaceRunner(RunnerSettings.RowForEach, new SortedStore(), new ArraysModule());
        string row(string suffix) => Convert.ToHexString(runner.Store.Get(Convert.FromHexString("110000" + "0454000000000001" + suffix)) ?? []);
        runner.Run("ARSET bag 258 v");
        runner.Run("ARSEEK bag 772");
        await runner.Keyspace.CheckpointAsync();
        Assert.AreEqual("000000007C291F940101000100" + "76", row("61" + "0000000000000102"));
        Assert.AreEqual("000100007C291F940101000100" + "0000000000000304", row("41"));
    }

    private string Restore(byte[] payload) =>
        Keyspace.Connection.RunArguments("RESTORE", "restored", "0", Encoding.Latin1.GetString(payload));
}
