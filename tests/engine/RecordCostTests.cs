using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The memory that is accounted for a record covers what it takes.</summary>
[TestClass]
public sealed class RecordCostTests
{
    [TestMethod]
    [DataRow(1, 0)]
    [DataRow(2, 0)]
    [DataRow(0, 2)]
    [DataRow(1, 1)]
    public void DecodedCell_AllocatesNoMoreThanItsCost(int dots, int slots)
    {
        var cell = new Cell();
        for (uint origin = 1; origin <= dots; origin++)
        {
            cell.AddDot(new CellDot(new Origin(origin), new Stamp(5), DotState.Final, default));
        }

        for (uint origin = 1; origin <= slots; origin++)
        {
            cell.AddSlot(default(CounterSlot) with { Origin = new Origin(origin) }, new Stamp(5));
        }

        var bytes = new RecordWriter();
        cell.Write(bytes);
        int cost = RecordState.Read(bytes.Written).Cost;

        long before = GC.GetAllocatedBytesForCurrentThread();
        CellCodec.Read(bytes.Written);
        Assert.IsLessThanOrEqualTo(cost, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
