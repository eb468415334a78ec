using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Tests.Crdt;

[TestClass]
public sealed class RecordReaderTests
{
    [TestMethod]
    [DataRow(0)]
    [DataRow(127)]
    [DataRow(128)]
    [DataRow(16_383)]
    [DataRow(16_384)]
    public void Length_IsReadWhenAsManyBytesFollow_AndRefusedWithOneFewer(int length)
    {
        var writer = new RecordWriter();
        writer.WriteLength(length);
        writer.WriteBytes(new byte[length]);
        var reader = new RecordReader(writer.Written);
        Assert.AreEqual((length, length), (reader.ReadLength(), reader.Remaining));
        Assert.ThrowsExactly<RecordFormatException>(() => new RecordReader(writer.Written[..^1]).ReadLength());
    }

    [TestMethod]
    public void Length_NotInItsShortestForm_IsRefused() =>
        Assert.ThrowsExactly<RecordFormatException>(() => new RecordReader([0x81, 0x00, 0x07]).ReadLength());
}
