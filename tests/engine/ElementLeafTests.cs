using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Records of all forms in the leaves of a tree: packed, encoded, aside and folded.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ElementLeafTests
{
    private const int Long = 10_000;

    private readonly ElementTree _tree = new();
    private readonly SortedDictionary<int, RecordState> _model = [];
    private ulong _stamp = 1UL << 60;

    [TestMethod]
    [DataRow(1, 100)]
    [DataRow(2, 6_000)]
    public void Records_OfAllFormsThatComeAndGo_AreReadAsWritten(int seed, int names)
    {
        var random = new Random(seed);
        foreach (int removals in (int[])[1, 5, 9, 9, 2])
        {
            Change(random, 0, names, 2 * names, removals);
            Check();
        }
    }

    [TestMethod]
    public void Queue_GrownAtBothEndsAndChangedAnywhere_IsReadAsWritten()
    {
        var random = new Random(3);
        for (int i = 0; i < Long; i++)
        {
            Put(Long + i, Value($"{new string('a', random.Next(300, 304))} job {random.Next()}"));
            Put(Long - 1 - i, i % 500 == 0 ? AnyRecord(random) : Value($"job {i}"));
        }

        Check();
        Change(random, 0, 2 * Long, times: 200, removals: 5);
        Check();
        foreach (int name in _model.Keys.Where(name => name != Long).ToArray())
        {
            Remove(name);
        }

        Check();
        Assert.IsInRange(1, 2_000, _tree.Bytes);
    }

    [TestMethod]
    public void Queue_OfElementsThatAreAlike_TakesLessThanTheirBytes()
    {
        for (int i = 0; i < 10 * Long; i++)
        {
            Put(i, Value($"an element of number {i}"));
        }

        Check();
        Assert.IsLessThan(22 * _tree.Count, _tree.Bytes);
    }

    [TestMethod]
    public void Elements_AddedAtRandom_TakeLittleMoreThanTheirBytes()
    {
        var random = new Random(4);
        while (_tree.Count < Long)
        {
            Put(random.Next(), Value("twenty bytes of data"));
        }

        Assert.IsLessThan(55 * _tree.Count, _tree.Bytes);
    }

    [TestMethod]
    public void Value_ThatWasRead_OutlastsChangesOfItsLeaf()
    {
        var random = new Random(5);
        Change(random, 0, 200, times: 400, removals: 0);
        Put(7, Value("as it was"));
        ReadOnlySpan<byte> read = _tree.Find(Suffix(7)).ToValue().Payload;
        Change(random, 0, 20, times: 400, removals: 5);
        Assert.AreEqual("as it was", Encoding.ASCII.GetString(read));
    }

    [TestMethod]
    [DataRow(10)]
    [DataRow(400)]
    public void EmptyRecords_TakeLittleMoreThanTheirSuffixes(int formerBytes)
    {
        foreach (RecordState state in new[] { Value(new string('v', formerBytes)), default })
        {
            for (int i = 0; i < 2000; i++)
            {
                Put(i, state);
            }
        }

        Check();
        Assert.IsLessThan(45 * _tree.Count, _tree.Bytes);
    }

    [TestMethod]
    public void IncrementedValues_TakeLittleMoreThanTheirRows()
    {
        for (int i = 0; i < Long; i++)
        {
            Put(i, Incremented(Value("8 bytes."), origins: 1));
        }

        Check();
        Assert.IsLessThan(110 * _tree.Count, _tree.Bytes);
    }

    private static byte[] Suffix(int name)
    {
        byte[] suffix = [(byte)'q', 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(suffix.AsSpan(1), name);
        return suffix;
    }

    private static (string, Dot, long, CounterSum, Stamp, bool, bool) Facts(in RecordState state) =>
        (Convert.ToHexString(state.Visible), state.Dot, state.Deadline, state.CounterWorth, state.Generation, state.IsVisible, state.IsTombstone);

    /// <summary>Adds an increment of each of some origins to a record.</summary>
    private RecordState Incremented(in RecordState state, int origins, bool isReset = false)
    {
        Cell cell = state.ToCell();
        for (uint origin = 1; origin <= origins; origin++)
        {
            var slot = CounterSlot.Add(current: null, new Dot(new Stamp(++_stamp), new Origin(origin)), new CounterSum((Int128)_stamp));
            cell.AddSlot(isReset ? slot.Reset() : slot, slot.Updated);
        }

        return RecordState.From(cell);
    }

    private RecordState Value(string text, uint origin = 1) => new()
    {
        Payload = Encoding.ASCII.GetBytes(text),
        Length = text.Length,
        Stamp = new Stamp(++_stamp),
        Origin = new Origin(origin),
    };

    private RecordState AnyRecord(Random random)
    {
        _stamp += (ulong)random.NextInt64(1L << random.Next(40));
        RecordState value = Value(new string((char)random.Next('a', 'z'), random.Next(1 << random.Next(11))), (uint)random.Next(1, 3));
        return random.Next(11) switch
        {
            0 => RecordState.Counter(value.Dot, new Stamp(1UL << 60), random.NextInt64()),
            1 => RecordState.Derived,
            2 => value with { Deadline = 5 },
            3 => default,
            4 or 5 => Incremented(value, random.Next(1, 6), isReset: random.Next(4) == 0),
            6 => Incremented(default, random.Next(1, 6), isReset: random.Next(2) == 0),
            _ => value,
        };
    }

    private void Change(Random random, int from, int to, int times, int removals)
    {
        for (int i = 0; i < times; i++)
        {
            if (random.Next(10) < removals)
            {
                Remove(random.Next(from, to));
            }
            else
            {
                Put(random.Next(from, to), AnyRecord(random));
            }
        }
    }

    private void Put(int name, RecordState state)
    {
        ElementTree.Position at = _tree.Find(Suffix(name));
        Assert.AreEqual(_model.ContainsKey(name), at.IsValid);
        if (at.IsValid)
        {
            _tree.Replace(at, Suffix(name), state, (ElementMarks)(name % 16));
        }
        else
        {
            _tree.Add(at, Suffix(name), state, (ElementMarks)(name % 16), isQueued: true);
        }

        _model[name] = state;
    }

    private void Remove(int name)
    {
        if (_model.Remove(name))
        {
            _tree.Remove(_tree.Find(Suffix(name)));
        }
    }

    private void Check()
    {
        ElementTree.Position at = _tree.First();
        int rank = 0;
        foreach ((int name, RecordState state) in _model)
        {
            Assert.IsTrue(at.SuffixBytes.SequenceEqual(Suffix(name)));
            Assert.AreEqual(Facts(state), Facts(at.State));
            Assert.AreEqual(((ElementMarks)(name % 16), rank), (at.Marks, _tree.Rank(Suffix(name))));
            rank += state.IsVisible ? 1 : 0;
            at = at.Next();
        }

        Assert.IsFalse(at.IsValid);
        Assert.AreEqual((_model.Count, rank), (_tree.Count, _tree.Weight));
    }
}
