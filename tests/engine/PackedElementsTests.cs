using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A packed block tells the same as a tree of the same elements, whatever came and went.</summary>
[TestClass]
public sealed class PackedElementsTests
{
    private const int Names = 24;

    private readonly ElementTree _packed = new();
    private readonly ElementTree _tree = new();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public void Packed_RandomChanges_TellsWhatATreeTells(int seed)
    {
        _tree.Unpack();
        var random = new Random(seed);
        for (int i = 0; i < 4_000; i++)
        {
            Change(random);
            Assert.IsTrue(_packed.IsPacked);
            Compare(_packed.First(), _tree.First(), static at => at.Next());
            Compare(_packed.SeekBefore([byte.MaxValue]), _tree.SeekBefore([byte.MaxValue]), static at => at.Previous());
            byte[] suffix = Suffix(random);
            AreSame(_packed.Find(suffix), _tree.Find(suffix));
            AreSame(_packed.Seek(suffix), _tree.Seek(suffix));
            AreSame(_packed.SeekBefore(suffix), _tree.SeekBefore(suffix));
            AreSame(_packed.SeekBefore(suffix, inclusive: true), _tree.SeekBefore(suffix, inclusive: true));
            AreSame(_packed.FirstOf(suffix[0]), _tree.FirstOf(suffix[0]));
            AreSame(_packed.LastOf(suffix[0]), _tree.LastOf(suffix[0]));
            int index = random.Next(-1, _tree.Count + 1);
            AreSame(_packed.Select(index), _tree.Select(index));
            Assert.AreEqual(_tree.Rank(suffix), _packed.Rank(suffix));
            Assert.AreEqual((_tree.Count, _tree.Weight), (_packed.Count, _packed.Weight));
        }
    }

    [TestMethod]
    public void Overwrite_ByAnotherOriginThanThatOfTheBlock_KeepsItsDot()
    {
        var first = new RecordState { Payload = [], Stamp = new Stamp(1), Origin = new Origin(1, 2) };
        RecordState head = first with { Origin = new Origin(3, 4) };
        byte[] block = new byte[64];
        int place = PackedElements.Put(block, PackedElements.First, "b"u8, first, default);
        PackedElements.Put(block, place, "a"u8, head with { Payload = [1, 2, 3], Length = 3 }, default);

        // The stamp takes up what the payload leaves, so the origin between them moves.
        foreach (byte[] payload in new byte[][] { [4], [5, 6], [], [7, 8, 9] })
        {
            head.Stamp = new Stamp(head.Stamp.Value + 1);
            Assert.IsTrue(PackedElements.TryOverwrite(block, place, head, payload));
            RecordState read = PackedElements.StateAt(block, place);
            Assert.AreEqual(head.Dot, read.Dot);
            CollectionAssert.AreEqual(payload, read.Visible.ToArray());
        }
    }

    [TestMethod]
    public void TakeDirty_OfPacked_GivesEachChangeOnce()
    {
        _packed.Add([1, 1], Value(new Dot(new Stamp(7), new Origin(1)), []), ElementMarks.Dirty);
        _packed.Add([1, 2], Value(new Dot(new Stamp(7), new Origin(1)), []), ElementMarks.Stored);
        _packed.Add([1, 3], Value(new Dot(new Stamp(7), new Origin(1)), []), ElementMarks.Dirty);
        CollectionAssert.AreEqual(new byte[] { 1, 3 }, _packed.TakeDirty().Select(static at => at.Suffix[1]).ToArray());
        Assert.IsFalse(_packed.TakeDirty().Any());
        _packed.Find([1, 2]).MarkDirty();
        Assert.AreEqual(ElementMarks.Stored, _packed.TakeDirty().Single().Marks);
    }

    [TestMethod]
    public void Packed_TooLargeOrTooRich_BecomesATreeWithEverythingInIt()
    {
        var dot = new Dot(new Stamp(ulong.MaxValue), new Origin(uint.MaxValue));
        for (byte i = 0; i < 200; i++)
        {
            _packed.Add([1, i], Value(dot, new byte[2 * i]), ElementMarks.Stored);
        }

        Assert.IsFalse(_packed.IsPacked);
        Assert.AreEqual((200, 200), (_packed.Count, _packed.Weight));
        Assert.AreEqual(198, _packed.Find([1, 99]).State.Length);
        Assert.AreEqual(ElementMarks.Stored, _packed.Find([1, 0]).Marks);

        RecordState mortal = Value(dot, [5]);
        mortal.Deadline = 1;
        foreach (RecordState rich in (RecordState[])[mortal, new RecordState { Cell = new Cell() }, default])
        {
            var tree = new ElementTree();
            tree.Add([1, 1], Value(dot, [7]), ElementMarks.Used);
            tree.Replace(tree.Find([1, 1]), [1, 1], rich, ElementMarks.Dirty);
            Assert.IsFalse(tree.IsPacked);
            Assert.AreEqual(rich.IsVisible ? 1 : 0, tree.Weight);
            Assert.AreEqual(1, tree.TakeDirty().Count());
        }
    }

    [TestMethod]
    public void Pack_OfASimpleTreeThatFillsHalfABlock_IsWithoutLoss()
    {
        var random = new Random(5);
        for (int i = 0; i < 200; i++)
        {
            Change(random);
        }

        _packed.Unpack();
        Assert.IsTrue(_packed.TryPack());
        Assert.IsTrue(_packed.IsPacked);
        _tree.Unpack();
        Compare(_packed.First(), _tree.First(), static at => at.Next());
        Assert.AreEqual((_tree.Count, _tree.Weight), (_packed.Count, _packed.Weight));
    }

    [TestMethod]
    public void Pack_OfWhatIsLargeOrRich_LeavesItATree()
    {
        var dot = new Dot(new Stamp(9), new Origin(1));
        var large = new ElementTree();
        large.Unpack();
        large.Add([1, 1], Value(dot, new byte[PackedElements.ElementBytesMax]), ElementMarks.None);
        Assert.IsFalse(large.TryPack());
        Assert.IsFalse(large.IsPacked);

        var rich = new ElementTree();
        rich.Add([1, 1], Value(dot, [7]), ElementMarks.None);
        rich.Add([1, 2], new RecordState { Cell = new Cell() }, ElementMarks.None);
        Assert.IsFalse(rich.TryPack());
        Assert.IsFalse(rich.IsPacked);
        Assert.AreEqual((2, 1), (rich.Count, rich.Weight));
        rich.Remove(rich.Find([1, 2]));
        Assert.IsTrue(rich.TryPack());
        Assert.IsTrue(rich.IsPacked);
    }

    [TestMethod]
    public void Packed_OfOneCall_TakesFewBytesAnElement()
    {
        var dot = new Dot(new Stamp(1UL << 62), new Origin(1));
        int before = (int)_packed.Bytes;
        for (byte i = 0; i < 5; i++)
        {
            _packed.Add([1, i], Value(dot, [i]), ElementMarks.Dirty);
        }

        Assert.AreEqual(5 * (2 + 1 + 4), _packed.Bytes - before, "suffix, payload, two lengths, marks and a distance");
    }

    [TestMethod]
    public void TryOverwrite_RecordsOfAllLengths_WritesWhatFitsAndNothingElse()
    {
        var random = new Random(3);
        int overwritten = 0;
        for (int i = 0; i < 4_000; i++)
        {
            byte[] suffix = [1, (byte)random.Next(6)];
            ulong later = (ulong)random.NextInt64(1L << random.Next(1, 40));
            var dot = new Dot(new Stamp((1UL << 62) + later), new Origin(1));
            RecordState state = random.Next(3) == 0
                ? RecordState.Counter(dot, new Stamp(1UL << 62), random.Next(1 << random.Next(20)))
                : Value(dot, new byte[random.Next(1, 4)]);
            ElementTree.Position at = _packed.Find(suffix);
            if (!at.IsValid)
            {
                _packed.Add(suffix, state, ElementMarks.None);
                _tree.Add(suffix, state, ElementMarks.None);
                continue;
            }

            RecordState head = state;
            (head.Payload, head.Length) = state.IsCounter ? (null, state.Length) : (Array.Empty<byte>(), 0);
            if (at.TryOverwrite(head, state.Visible))
            {
                overwritten++;
                _tree.Replace(
                    _tree.Find(suffix), suffix, state, ElementMarks.Dirty | ElementMarks.Written | ElementMarks.Used);
            }

            _tree.Unpack();
            Compare(_packed.First(), _tree.First(), static at => at.Next());
        }

        Assert.IsGreaterThan(400, overwritten);
        Assert.IsLessThan(3_900, overwritten);
    }

    [TestMethod]
    public void Value_ThatWasRead_OutlastsChanges()
    {
        var dot = new Dot(new Stamp(9), new Origin(1));
        ElementTree.Position old = _packed.Add([1, 1], Value(dot, [7]), ElementMarks.None);
        ReadOnlySpan<byte> value = old.ToValue().Payload;
        for (int i = 0; i < 100; i++)
        {
            _packed.Replace(old, [1, 1], Value(dot, [8]), ElementMarks.None);
        }

        _packed.Remove(_packed.Find([1, 1]));
        Assert.AreEqual(7, value[0]);
        Assert.AreEqual(0, _packed.Count);
        Assert.IsFalse(_packed.First().IsValid);
    }

    private static byte[] Suffix(Random random) =>
        [(byte)random.Next(1, 4), .. new byte[random.Next(3)], (byte)random.Next(Names / 4)];

    private static RecordState Value(Dot dot, byte[] payload) =>
        new() { Payload = payload, Length = payload.Length, Stamp = dot.Stamp, Origin = dot.Origin };

    private static RecordState Record(Random random)
    {
        var dot = new Dot(new Stamp((ulong)random.NextInt64(1, long.MaxValue)), new Origin((uint)random.Next(3)));
        long total = random.Next(3) switch { 0 => long.MinValue, 1 => long.MaxValue, _ => random.Next(-100, 100) };
        return random.Next(4) switch
        {
            0 => RecordState.Derived,
            1 => RecordState.Counter(dot, new Stamp((ulong)random.NextInt64()), total),
            _ => Value(dot, new byte[random.Next(10)]),
        };
    }

    private static void Compare(
        ElementTree.Position packed, ElementTree.Position tree, Func<ElementTree.Position, ElementTree.Position> step)
    {
        for (; tree.IsValid; packed = step(packed), tree = step(tree))
        {
            AreSame(packed, tree);
        }

        Assert.IsFalse(packed.IsValid);
    }

    private static void AreSame(ElementTree.Position packed, ElementTree.Position tree)
    {
        Assert.AreEqual(tree.IsValid, packed.IsValid);
        if (!tree.IsValid)
        {
            return;
        }

        CollectionAssert.AreEqual(tree.Suffix, packed.Suffix);
        Assert.AreEqual(tree.Tag, packed.Tag);
        Assert.AreEqual(tree.Marks, packed.Marks);
        Assert.IsTrue(packed.IsVisible);
        Assert.AreEqual(Written(tree), Written(packed));
        Assert.AreEqual(tree.State.Cost, packed.State.Cost);
        Assert.AreEqual(tree.ToValue().CounterWorth, packed.ToValue().CounterWorth);
        Assert.AreEqual(tree.ToValue().Dot, packed.ToValue().Dot);
        Assert.IsTrue(tree.ToValue().Payload.SequenceEqual(packed.ToValue().Payload));
    }

    private static string Written(ElementTree.Position at)
    {
        var whole = new RecordWriter();
        PackedElements.WriteRecord(at.Block, at.Place, whole);
        var state = new RecordWriter();
        at.State.Write(state);
        Assert.AreEqual(Convert.ToHexString(state.Written), Convert.ToHexString(whole.Written));
        return Convert.ToHexString(whole.Written);
    }

    private void Change(Random random)
    {
        byte[] suffix = Suffix(random);
        RecordState state = Record(random);
        var marks = (ElementMarks)random.Next(16);
        bool removes = _tree.Count > Names / 2;
        foreach (ElementTree tree in (ElementTree[])[_packed, _tree])
        {
            ElementTree.Position at = tree.Find(suffix);
            if (!at.IsValid)
            {
                tree.Add(suffix, state, marks);
            }
            else if (removes)
            {
                tree.Remove(at);
            }
            else
            {
                tree.Replace(at, suffix, state, marks);
            }
        }
    }
}
