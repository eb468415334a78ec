using System.Text;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Records as they are in memory, and as they are written down.</summary>
[TestClass]
public sealed class RecordStateTests
{
    /// <summary>Another node may hold the record as a cell, and compare digests with this one.</summary>
    [TestMethod]
    [DataRow(1u, 20ul, true)]
    [DataRow(1u, 10ul, true)]
    [DataRow(2u, 20ul, false)]
    public void Counter_WithADeadline_IsStoredAndSummedUpAsItsCell(uint givenBy, ulong givenAt, bool isInFields)
    {
        Cell cell = CellDelta.Increment(null, new Dot(new Stamp(10), new Origin(1)), new CounterSum((Int128)7));
        cell.Join(CellDelta.Expire(cell, new Dot(new Stamp(givenAt), new Origin(givenBy)), 5_000));
        var state = RecordState.From(cell.Clone());

        Assert.AreEqual((isInFields, 5_000), (state.Cell is null, state.Deadline));
        CollectionAssert.AreEqual(Written(cell.Write), Written(state.Write));
        CollectionAssert.AreEqual(Written(cell.WriteDigestInput), Written(state.WriteDigestInput));
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public void Amended_ReadAgain_SaysTheSame(int writers)
    {
        // What several wrote is merged. A record that says so in memory alone says less after a restart, and to peers.
        var cell = new Cell();
        for (int node = 1; node <= writers; node++)
        {
            cell.AddDot(new CellDot(new Origin((ushort)node, 1), new Stamp((ulong)(10 + node)), DotState.Live, new byte[] { (byte)node }));
        }

        RecordState amended = RecordState.From(cell).Amended(Encoding.ASCII.GetBytes("merged"));
        var written = new RecordWriter();
        amended.Write(written);
        RecordState read = RecordState.Read(written.Written);
        Assert.AreEqual("merged", Encoding.ASCII.GetString(amended.Visible));
        Assert.AreEqual("merged", Encoding.ASCII.GetString(read.Visible));
        Assert.AreEqual(amended.Dot, read.Dot);
        Assert.AreEqual(writers, read.ToCell().Dots.Count);
    }

    /// <summary>The time to live of a collection needs no object, and nobody can tell.</summary>
    [TestMethod]
    public void Deadline_WithoutValue_SaysWhatItsCellSays()
    {
        var cell = new Cell();
        cell.AddDeadline(new CellDeadline(new Origin(3, 1), new Stamp(77), 123_456));
        var state = RecordState.From(cell.Clone());
        Assert.IsNull(state.Cell);
        Assert.IsFalse(state.IsEmpty || state.IsVisible || state.IsPlain);
        Assert.AreEqual(123_456, state.Deadline);
        CollectionAssert.AreEqual(Written(cell.Write), Written(state.Write));
        CollectionAssert.AreEqual(Written(cell.WriteDigestInput), Written(state.WriteDigestInput));
        CollectionAssert.AreEqual(Written(cell.Write), Written(RecordState.Read(Written(cell.Write)).ToCell().Write));
    }

    private static byte[] Written(Action<RecordWriter> write)
    {
        var writer = new RecordWriter();
        write(writer);
        return writer.ToArray();
    }
}
