using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Abstractions.Tests.Rdb;

[TestClass]
public sealed class RdbModuleTests
{
    [TestMethod]
    public void Id_HasNameAndVersion()
    {
        var json = new RdbModuleType("ReJSON-RL", version: 3, newestVersion: 4);
        Assert.AreEqual(0x45E25238DF912C03UL, json.Id);
        Assert.AreEqual("ReJSON-RL", RdbModuleType.NameIn(json.Id));
        Assert.AreEqual((true, true, false, false), (json.Reads(json.Id - 3), json.Reads(json.Id + 1), json.Reads(json.Id + 2), json.Reads(json.Id + 1024)));
    }

    [TestMethod]
    [DataRow("short", 0)]
    [DataRow("nine char", 0)]
    [DataRow("ReJSON-RL", -1)]
    [DataRow("ReJSON-RL", 1024)]
    public void Type_ThatAnIdCannotHold_IsRefused(string name, int version) => Assert.Throws<ArgumentException>(() => new RdbModuleType(name, version));

    [TestMethod]
    public void Fields_HaveTheirTags_AndAreReadBack()
    {
        var catalog = new RdbModuleCatalog();
        var data = new AllFields();
        Assert.IsEmpty(catalog.Fill([], [data]));
        using var file = new MemoryStream();
        var writer = new RdbFileWriter(file, isForValkey: false);
        catalog.SaveAuxiliaryData(writer);
        writer.End();

        byte[] record = file.ToArray()["REDIS0010".Length..^9];
        Assert.AreEqual(
            "F7 8145E25238DF912C03 0201 0281FFFFFFFFFFFFFFFE 02412C 030000C03F 0400000000000004C0 05026869 00".Replace(" ", "", StringComparison.Ordinal),
            Convert.ToHexString(record));
        var reader = new RdbModuleReader(record.AsSpan(1));
        reader.ReadUInt64();
        data.Parse(ref reader)();
        Assert.AreEqual(1, reader.Remaining);
    }

    [TestMethod]
    public void Name_ClaimedTwice_IsReported() => Assert.AreEqual(
        "the RDB module type ReJSON-RL is claimed 2 times", new RdbModuleCatalog().Fill([], [new AllFields(), new AllFields()]).Single());

    private sealed class AllFields : IRdbAuxiliaryData
    {
        public RdbModuleType ModuleType { get; } = new("ReJSON-RL", version: 3);

        public bool HasData => true;

        public void Save(RdbModuleWriter writer)
        {
            writer.WriteInt64(-2);
            writer.WriteUInt64(300);
            writer.WriteSingle(1.5f);
            writer.WriteDouble(-2.5);
            writer.WriteString("hi"u8);
        }

        public Action Parse(ref RdbModuleReader reader)
        {
            (int, long, ulong, float, double, bool) read =
                (reader.Version, reader.ReadInt64(), reader.ReadUInt64(), reader.ReadSingle(), reader.ReadDouble(), reader.ReadString().SequenceEqual("hi"u8));
            return () => Assert.AreEqual((3, -2L, 300UL, 1.5f, -2.5, true), read);
        }
    }
}
