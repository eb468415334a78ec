using Marekvs.Abstractions.Crdt;
using static Marekvs.Abstractions.Tests.Crdt.ReachableStates;

namespace Marekvs.Abstractions.Tests.Crdt;

/// <summary>Patches of one value by several replicas, which arrive in any order, also before the value.</summary>
[TestClass]
public sealed class PatchLawTests
{
    private const string OneDot = "0101" + "01000100" + "0500000000000000";
    private const string FirstBlock = "00000000" + "0900000000000000" + "01000200";

    private static readonly Dot Written = new(new Stamp(5), new Origin(1, 1));

    [TestMethod]
    public void Join_StatesAndDeltas_IsCommutativeAssociativeIdempotent()
    {
        var random = new Random(1);
        for (int history = 0; history < 100; history++)
        {
            Cell[] cells = Reach(random);
            for (int i = 0; i < 30; i++)
            {
                Cell[] three = random.GetItems(cells, 3);
                (Cell a, Cell b, Cell c) = (three[0], three[1], three[2]);
                Assert.AreEqual(Show(Join(a, b)), Show(Join(b, a)), "commutative");
                Assert.AreEqual(Show(Join(Join(a, b), c)), Show(Join(a, Join(b, c))), "associative");
                Assert.AreEqual(Show(a), Show(Join(a, a)), "idempotent");
                Assert.AreEqual(Show(a), Show(CellCodec.Read(Encode(a))), "reads back");
            }
        }
    }

    [TestMethod]
    public void Apply_InPlace_IsTheJoinAndCanBeTakenBack()
    {
        var random = new Random(2);
        Cell cell = CellDelta.Put(null, Written, new byte[300]);
        cell.Join(Draw(random, cell));
        var before = new Stack<(string Shown, PatchedValue.Undo Undo)>();
        for (int i = 0; i < 200; i++)
        {
            Cell delta = Draw(random, cell);
            string joined = Show(Join(cell, delta));
            before.Push((Show(cell), cell.Dots[0].Patched!.Apply(delta.Dots[0].Patch!)));
            Assert.AreEqual(joined, Show(cell));
        }

        foreach ((string shown, PatchedValue.Undo undo) in before)
        {
            undo.Restore();
            Assert.AreEqual(shown, Show(cell));
        }
    }

    [TestMethod]
    public void Join_ManyPatchesThatWait_CopiesEachAFewTimes()
    {
        const int Patches = 5_000;
        CellDot value = CellDelta.Put(null, Written, new byte[1]).Dots[0];
        var waiting = new Cell();
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < Patches; i++)
        {
            waiting.Join(DeltaOf(Patch.Of(value, 128 * i, [1], write: null)));
        }

        Assert.IsLessThan(10_000L * Patches, GC.GetAllocatedBytesForCurrentThread() - before);
        Assert.IsFalse(waiting.IsVisible);
        waiting.AddDot(value);
        Assert.AreEqual(Patches, waiting.Dots[0].Payload.Span.Count((byte)1));
    }

    [TestMethod]
    public void Records_WithPatches_HaveTheseBytes()
    {
        Cell cell = CellDelta.Put(null, Written, "ab"u8.ToArray());
        Cell delta = DeltaOf(Patch.Of(cell.Dots[0], 3, "c"u8, new Dot(new Stamp(9), new Origin(2, 1))));
        Assert.IsTrue(CellCodec.IsPatch(Encode(delta)));
        Assert.AreEqual(
            OneDot + "87" + "04000000" + "01" + FirstBlock + "61620063".PadRight(256, '0'), Convert.ToHexString(Encode(delta)));
        Assert.AreEqual(
            OneDot + "81" + "0461620063" + "01" + FirstBlock + " 76010001000500000000000000" + "04000000" +
            "79FD5A413D1F04B3",
            Show(Join(cell, delta)));
    }

    [TestMethod]
    [DataRow("80", 0, DisplayName = "a patched removal")]
    [DataRow("87" + "01000020" + "00", 0, DisplayName = "longer than any value")]
    [DataRow("87" + "00000000" + "01" + FirstBlock, 128, DisplayName = "a block behind the end")]
    [DataRow("87" + "01000000" + "01" + FirstBlock + "0101", 126, DisplayName = "a byte behind the end")]
    [DataRow("87" + "01000000" + "01" + FirstBlock, 127, DisplayName = "cut short")]
    [DataRow("81" + "0161" + "01", 16, DisplayName = "no revision")]
    [DataRow("81" + "0161" + "02" + FirstBlock + FirstBlock, 0, DisplayName = "a block twice")]
    public void Read_Malformed_IsRefused(string rest, int zeros) => Assert.ThrowsExactly<RecordFormatException>(
        () => CellCodec.Read([.. Convert.FromHexString(OneDot + rest), .. new byte[zeros]]));

    private static Cell[] Reach(Random random)
    {
        Cell value = CellDelta.Put(null, Written, random.GetItems<byte>([0, 1, 6], 300));
        List<Cell> cells = [value, CellDelta.Remove(value, default)];
        for (int i = 0; i < 8; i++)
        {
            Cell seen = cells[random.Next(cells.Count)];
            Cell delta = Draw(random, seen.IsVisible ? seen : value);
            cells.AddRange(delta, Join(seen, delta));
        }

        return [.. cells];
    }

    private static Cell Draw(Random random, Cell seen)
    {
        Dot? write = random.Next(2) == 0 ? null : new Dot(new Stamp(6), new Origin((ushort)random.Next(1, 4), 1));
        byte[] bytes = random.GetItems<byte>([7, 15, 39], random.Next(4) * random.Next(60));
        return DeltaOf(Patch.Of(seen.Dots[0], random.Next(seen.Dots[0].Payload.Length + 200), bytes, write));
    }

    private static Cell DeltaOf(Patch patch)
    {
        var writer = new RecordWriter(256);
        CellCodec.WritePatch(writer, Written, patch);
        return CellCodec.Read(writer.Written);
    }

    private static string Show(Cell cell)
    {
        var digested = new RecordWriter();
        cell.WriteDigestInput(digested);
        return $"{Convert.ToHexString(Encode(cell))} {Convert.ToHexString(digested.Written)}";
    }
}
