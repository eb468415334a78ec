using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;
using static Marekvs.Abstractions.Tests.Crdt.ReachableStates;

namespace Marekvs.Abstractions.Tests.Crdt;

[TestClass]
public sealed class UpdateLawTests
{
    private static readonly int Samples = TestSize.Of(5_000, whenLong: 20_000);

    [TestMethod]
    public void Join_StatesWithUpdates_IsCommutativeAssociativeIdempotent() => Histories.SampleSeeded(
        steps =>
        {
            Cell[] cells = Run(steps, static (current, dot, step) => Write(current, dot, step, mayRemove: true));
            (Cell a, Cell b, Cell c) = (cells[0], cells[1], cells[2]);
            CollectionAssert.AreEqual(Encode(Join(a, b)), Encode(Join(b, a)), "commutative");
            CollectionAssert.AreEqual(Encode(Join(Join(a, b), c)), Encode(Join(a, Join(b, c))), "associative");
            CollectionAssert.AreEqual(Encode(a), Encode(Join(a, a)), "idempotent");
            CollectionAssert.AreEqual(Encode(a), Encode(CellCodec.Read(Encode(a))), "decodes");
        },
        count: Samples);

    [TestMethod]
    public void Updates_WithoutARemoval_NeverRemoveTheValue() => Histories.SampleSeeded(
        steps =>
        {
            Cell[] cells = Run(steps, static (current, dot, step) => Write(current, dot, step, mayRemove: false));
            Assert.AreEqual(steps.Length > 0, Join(Join(cells[0], cells[1]), cells[2]).IsVisible);
        },
        count: Samples);

    private static Cell Write(Cell current, Dot dot, HistoryStep step, bool mayRemove)
    {
        if (step.Kind == 0 && mayRemove)
        {
            return CellDelta.Remove(current, dot);
        }

        if (step.Kind == 1)
        {
            return CellDelta.Increment(current, dot, new CounterSum((Int128)step.Number));
        }

        Cell delta = CellDelta.Put(current, dot, new[] { (byte)step.Number });
        if (step.Kind > 3)
        {
            CellRoots.MakeUpdate(delta, current);
        }

        return delta;
    }
}
