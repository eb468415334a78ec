using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class RestingKeysTests
{
    private const int Keys = 20_000;
    private const long Seed = 7;

    private readonly RestingKeys _keys = new(new KeyTypeCatalog(), Seed);

    [TestMethod]
    public void Find_AfterManySplitsAndRemovals_FindsWhatIsThere()
    {
        Fill(Keys);
        for (int i = 0; i < Keys; i += 3)
        {
            (ulong hash, byte[] name) = Name(i);
            KeyEntry taken = _keys.Take(hash, _keys.Find(hash, name));
            CollectionAssert.AreEqual(name, taken.Name);
            Assert.AreEqual($"value {i}", Encoding.ASCII.GetString(taken.Value.Visible));
        }

        while (_keys.TryShrink())
        {
        }

        Assert.AreEqual(Keys - ((Keys + 2) / 3), _keys.Count);
        for (int i = 0; i < Keys; i++)
        {
            (ulong hash, byte[] name) = Name(i);
            uint block = _keys.Find(hash, name);
            Assert.AreEqual(i % 3 == 0, block == 0);
            if (block != 0)
            {
                RestingForm.ReadValue(_keys.At(block), out ReadOnlySpan<byte> payload);
                Assert.AreEqual($"value {i}", Encoding.ASCII.GetString(payload));
            }
        }
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(100)]
    [DataRow(int.MaxValue)]
    public void Collect_InSteps_VisitsEveryKeyOnceInHashOrder(int atLeast)
    {
        Fill(Keys);
        var found = new HashSet<uint>();
        for (ulong? from = 0; from is { } begin;)
        {
            var step = new List<(ulong Hash, uint Block)>();
            from = _keys.Collect(begin, atLeast, step);
            Assert.IsTrue(step.TrueForAll(key => key.Hash >= begin && (from is null || key.Hash < from)));
            Assert.IsTrue(from is null || step.Count >= atLeast);
            Assert.IsTrue(step.TrueForAll(key => found.Add(key.Block)));
        }

        Assert.HasCount(Keys, found);
    }

    [TestMethod]
    public void NextUnderHand_TwoRounds_PassesWhatNobodyUsed()
    {
        Fill(Keys);
        var unused = new List<(ulong Hash, uint Block)>();
        int pages = _keys.Pages;
        for (int i = 0; i < pages; i++)
        {
            _keys.NextUnderHand(unused);
        }

        Assert.IsEmpty(unused, "all were new");
        (ulong hash, byte[] name) = Name(1);
        RestingForm.SetUsed(_keys.At(_keys.Find(hash, name)), isUsed: true);
        for (int i = 0; i < pages; i++)
        {
            _keys.NextUnderHand(unused);
        }

        Assert.HasCount(Keys - 1, unused.Distinct());
    }

    [TestMethod]
    public void Draw_ManyTimes_ChoosesEveryKeyAboutAsOften()
    {
        const int Few = 300;
        Fill(Few);
        var random = new Random(5);
        var counts = new Dictionary<uint, int>();
        int hits = 0;
        for (int i = 0; i < 1000 * Few; i++)
        {
            if (_keys.Draw(random) is not 0 and uint drawn)
            {
                counts[drawn] = counts.GetValueOrDefault(drawn) + 1;
                hits++;
            }
        }

        Assert.HasCount(Few, counts);
        double expected = (double)hits / Few;
        double statistic = counts.Values.Sum(count => (count - expected) * (count - expected) / expected);

        // Chi-square with 299 degrees of freedom: above 400 once in ten thousand.
        Assert.IsLessThan(400, statistic);
    }

    [TestMethod]
    public void Clear_ForgetsAll()
    {
        Fill(Keys);
        _keys.Clear();
        Assert.AreEqual(0, _keys.Count);
        Assert.AreEqual(0u, _keys.Find(Name(1).Hash, Name(1).Name));
        Fill(10);
        Assert.AreEqual(10, _keys.Count);
    }

    private static (ulong Hash, byte[] Name) Name(int number)
    {
        byte[] name = Encoding.ASCII.GetBytes($"k{number}");
        return (KeyHash.Of(KeyspaceData.PartitionOf(name), name, Seed), name);
    }

    private void Fill(int count)
    {
        for (int i = 0; i < count; i++)
        {
            (ulong hash, byte[] name) = Name(i);
            byte[] payload = Encoding.ASCII.GetBytes($"value {i}");
            var entry = new KeyEntry(name, hash, KeyHash.PartitionOf(hash))
            {
                IsUsed = true,
                Value = new RecordState
                {
                    Payload = payload,
                    Length = payload.Length,
                    Stamp = new Stamp(1 + (ulong)i),
                    Origin = new Origin(1),
                },
            };
            Assert.IsGreaterThan(0, _keys.TryAdd(entry, typeOrder: 0));
        }
    }
}
