using Marekvs.Abstractions.Crdt;
using static Marekvs.Abstractions.Tests.Crdt.ReachableStates;

namespace Marekvs.Abstractions.Tests.Crdt;

/// <summary>Edits of one string by several replicas, against a model that applies them to an array.</summary>
[TestClass]
public sealed class EditLawTests
{
    private delegate byte[] Effect(byte[] text);

    [TestMethod]
    public void Edits_InAnyOrder_ReadAsInTimestampOrder_AndFoldingChangesNothing()
    {
        var random = new Random(1);
        for (int history = 0; history < 60; history++)
        {
            byte[] text = random.GetItems<byte>([0, 97, 255], random.Next(2) * random.Next(200));
            Cell cell = text.Length == 0 ? new Cell() : CellDelta.Put(null, DotOf(1, 1), text);
            (Cell Delta, Effect Apply)[] edits = [.. Enumerable.Range(2, 40).Select(stamp => Draw(random, stamp))];
            var arrived = new SortedSet<int>();
            foreach (int next in Enumerable.Range(0, edits.Length).OrderBy(i => i + random.Next(history)).ToArray())
            {
                Cell before = cell.Clone();
                byte[] replica = Read(before);
                cell.Join(edits[next].Delta);
                arrived.Add(next);
                byte[] expected = arrived.Aggregate(text, (state, i) => edits[i].Apply([.. state]));
                Assert.AreSequenceEqual(expected, Read(cell));
                foreach (Range range in cell.Edited!.Value.RangesChangedSince(before, out _)!)
                {
                    (int from, int to) = (range.Start.Value, Math.Min(expected.Length, range.End.Value));
                    replica = from < to ? Overwrite(replica, from, expected[from..to]) : replica;
                }

                Assert.AreSequenceEqual(expected, replica);
            }

            Cell folded = Fold(cell, random.Next(2, 50));
            (Cell late, Effect effect) = Draw(random, 45);
            Cell edited = folded.Edited is null ? cell : Join(folded, late);
            Assert.AreSequenceEqual(Read(edited), folded.Edited is null ? Read(cell) : effect([.. Read(cell)]));
            Cell further = Fold(folded, 50);
            foreach (Cell other in (Cell[])[folded, further, CellCodec.Read(Encode(folded)), Join(cell, folded)])
            {
                Assert.AreSequenceEqual(Read(cell), Read(other));
                Assert.AreSequenceEqual(Digest(cell), Digest(other));
            }

            Assert.AreEqual(0, further.PendingEdits);
            Assert.AreSequenceEqual(Encode(further), Encode(Join(Join(folded, further), cell)));
            Assert.AreSequenceEqual(Encode(folded), Encode(CausalJoin.Of(cell, folded, _ => true, _ => true, default)));
            Assert.IsFalse(Join(further, CellDelta.Remove(cell, DotOf(60, 1))).IsVisible);
            Assert.IsFalse(Join(cell, CellDelta.Remove(further, DotOf(60, 1))).IsVisible);
            Assert.IsFalse(CausalJoin.Of(folded, null, _ => true, _ => true, default).IsVisible);
        }
    }

    [TestMethod]
    public void Edits_ByTheThousand_AllocateLittleEach()
    {
        const int Count = 50_000;
        var cell = new Cell();
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 1; i <= Count; i++)
        {
            // Every other one is a little late.
            cell = cell.Clone();
            cell.Join(CellDelta.Edit(null, DotOf((2 * i) + (i % 2 * 9), 1), StringEdit.SetField(8L * i, 1, 1)));
            Assert.AreEqual(0x80, cell.Edited!.Value.Read(i, i + 1)[0]);
        }

        for (int stable = 100; stable < 2 * Count; stable += 100)
        {
            // Readers go on while a long log is folded in steps.
            cell = Fold(cell, stable);
            Assert.AreEqual(0x80, cell.Edited!.Value.Read(Count, Count + 1)[0]);
        }

        Assert.IsLessThan(10_000L * Count, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [TestMethod]
    public void Records_WithEdits_HaveTheseBytes()
    {
        Cell cell = CellDelta.Edit(null, DotOf(5, 1), StringEdit.Append("ab"u8));
        Assert.AreEqual("8100" + "00" + "01" + "01000100" + "05" + "07" + "0100000000" + "6162", Convert.ToHexString(Encode(cell)));
        Assert.MatchesRegex(
            "^8100" + "01" + "01000100" + "0500000000000000" + "0500000000000000" + "[0-9A-F]{16}" +
            "0100" + "01000100" + "0500000000000000" + "026162" + "00$",
            Convert.ToHexString(Encode(Fold(cell, 5))));
    }

    [TestMethod]
    [DataRow("81000000", DisplayName = "no edits")]
    [DataRow("8100000101000100" + "0505" + "0900000000", DisplayName = "an unknown kind")]
    [DataRow("8100000101000100" + "0505" + "0341000000", DisplayName = "a field of 65 bits")]
    [DataRow("8100000101000100" + "0509" + "020000FFFFFFFF0700", DisplayName = "beyond the longest string")]
    [DataRow("8100000101000100" + "0509" + "0500000000" + "00FFFF01", DisplayName = "an unknown register")]
    [DataRow("8100000201000100" + "0505" + "0100000000" + "01000100" + "0005" + "0100000000", DisplayName = "twice")]
    public void Read_MalformedEdits_Throws(string hex) =>
        Assert.ThrowsExactly<RecordFormatException>(() => CellCodec.Read(Convert.FromHexString(hex)));

    private static Dot DotOf(int stamp, int node) => new(new Stamp((ulong)stamp), new Origin((ushort)node, 1));

    private static Cell Fold(Cell cell, int stable) =>
        FoldStep.Plan(cell, new Stamp((ulong)stable), pagesMax: 8)?.Run(_ => throw new InvalidOperationException()) ?? cell;

    private static byte[] Read(Cell cell) =>
        cell.Edited?.ReadAll() ?? (cell.TryGetBase(out CellDot value) ? value.Payload.ToArray() : []);

    private static byte[] Digest(Cell cell)
    {
        var writer = new RecordWriter();
        cell.WriteDigestInput(writer);
        return writer.ToArray();
    }

    private static (Cell, Effect) Draw(Random random, int stamp)
    {
        (Dot dot, int at, byte number) = (DotOf(stamp, random.Next(1, 4)), random.Next(300), (byte)random.Next(256));
        byte[] bytes = random.GetItems<byte>([1, 2, 3], 1 + (random.Next(3) * random.Next(90)));
        byte old(byte[] text) => at < text.Length ? text[at] : (byte)0;
        (Cell, Effect) of(StringEdit edit, Effect apply) => (CellDelta.Edit(null, dot, edit), apply);
        return random.Next(4) switch
        {
            0 => of(StringEdit.Append(bytes), text => [.. text, .. bytes]),
            1 => of(StringEdit.Write(at, bytes), text => Overwrite(text, at, bytes)),
            2 => of(
                StringEdit.SetField((8 * at) + 2, 4, number),
                text => Overwrite(text, at, [(byte)((old(text) & 0xC3) | ((number & 15) << 2))])),
            _ => of(
                StringEdit.AddToField(8 * at, new BitFieldType(8, IsSigned: false), number, BitFieldOverflow.Saturate),
                text => Overwrite(text, at, [(byte)Math.Min(255, old(text) + number)])),
        };
    }

    private static byte[] Overwrite(byte[] text, int at, byte[] bytes)
    {
        byte[] result = [.. text, .. new byte[Math.Max(0, at + bytes.Length - text.Length)]];
        bytes.CopyTo(result, at);
        return result;
    }
}
