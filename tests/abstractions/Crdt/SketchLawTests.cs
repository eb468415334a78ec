using System.Globalization;
using System.Text;
using CsCheck;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Sketches;
using Marekvs.Testing;
using static Marekvs.Abstractions.Tests.Crdt.ReachableStates;

namespace Marekvs.Abstractions.Tests.Crdt;

/// <summary>Sketches to which several replicas add, of which some see each other's additions before the sketch itself.
/// </summary>
[TestClass]
public sealed class SketchLawTests
{
    private static readonly int Samples = TestSize.Of(250, whenLong: 1_000);
    private const int HeaderBytes = 16;

    [TestMethod]
    public void Join_ReachableStates_IsCommutativeAssociativeIdempotent() => Histories.SampleSeeded(
        steps =>
        {
            Cell[] cells = Run(steps, Write);
            (Cell a, Cell b, Cell c) = (cells[0], cells[1], cells[2]);
            AssertSame(Join(a, b), Join(b, a), "commutative");
            AssertSame(Join(Join(a, b), c), Join(a, Join(b, c)), "associative");
            AssertSame(Join(a, a), a, "idempotent");
            AssertSame(Join(Join(a, b), a), Join(a, b), "absorbs what it has");
            AssertSame(CellCodec.Read(Encode(a)), a, "reads back");
        },
        count: Samples);

    [TestMethod]
    public void Join_AnyBytesUnderOneDot_IsCommutativeAssociativeIdempotent()
    {
        var random = new Random(1);
        Cell[] cells = [.. Enumerable.Range(0, 12).Select(i => Holding(Payload(random, i), i))];
        foreach (Cell a in cells)
        {
            AssertSame(a, Join(a, a), "idempotent");
            foreach (Cell b in cells)
            {
                AssertSame(Join(a, b), Join(b, a), "commutative");
                foreach (Cell c in cells)
                {
                    AssertSame(Join(Join(a, b), c), Join(a, Join(b, c)), "associative");
                }
            }
        }
    }

    [TestMethod]
    public void Put_OneElementMore_TellsOneRegister()
    {
        HyperLogLog sketch = Sketch(0, 5_000);
        Assert.IsTrue(sketch.IsDense);
        var origin = new Origin(1, 1);
        Cell cell = CellDelta.Put(null, new Dot(new Stamp(1), origin), sketch.Bytes.ToArray(), DotState.LiveUnion);
        Assert.IsTrue(sketch.Raise(77, 30));
        Cell delta = CellDelta.Put(cell, new Dot(new Stamp(2), origin), sketch.Bytes.ToArray(), DotState.LiveUnion);
        Assert.IsLessThan(50, Encode(delta).Length);
        cell.Join(delta);
        Assert.IsTrue(cell.TryGetVisible(out CellDot visible));
        Assert.AreEqual(Convert.ToHexString(sketch.Bytes), Convert.ToHexString(visible.Payload.Span));
    }

    /// <summary>Adds to what the replica sees, lays it out densely, or deletes it.</summary>
    private static Cell Write(Cell current, Dot dot, HistoryStep step)
    {
        if (step.Kind == 8)
        {
            return CellDelta.Remove(current, dot);
        }

        HyperLogLog sketch = current.TryGetVisible(out CellDot visible)
            ? HyperLogLog.Open(visible.Payload.Span)!
            : HyperLogLog.Create();
        if (step.Kind == 7 || step.Number == 9)
        {
            sketch.MakeDense();
        }

        // Few registers, so that replicas raise the same ones.
        sketch.Raise(step.Number + 9, (byte)(step.Kind + 1));
        sketch.MarkStale();
        return CellDelta.Put(current, dot, sketch.Bytes.ToArray(), DotState.LiveUnion);
    }

    private static Cell Holding(ReadOnlyMemory<byte> payload, int i)
    {
        var cell = new Cell();
        cell.AddDot(new CellDot(new Origin(1, 1), new Stamp(1), i % 2 == 0 ? DotState.LiveUnion : DotState.Added, payload));
        return cell;
    }

    private static ReadOnlyMemory<byte> Payload(Random random, int i)
    {
        HyperLogLog sketch = Sketch(random.Next(50), random.Next(50, 100));
        if (i % 3 == 0)
        {
            sketch.MakeDense();
        }

        byte[] bytes = sketch.Bytes.ToArray();
        bytes[random.Next(5, HeaderBytes)] = (byte)random.Next(256);
        return i % 4 == 3 ? bytes.AsMemory(0, random.Next(bytes.Length)) : bytes;
    }

    private static HyperLogLog Sketch(int from, int to)
    {
        HyperLogLog sketch = HyperLogLog.Create();
        for (int i = from; i < to; i++)
        {
            sketch.Add(Encoding.UTF8.GetBytes(i.ToString(CultureInfo.InvariantCulture)));
        }

        return sketch;
    }

    private static void AssertSame(Cell expected, Cell found, string law) =>
        Assert.AreEqual(Convert.ToHexString(Encode(expected)), Convert.ToHexString(Encode(found)), law);
}
