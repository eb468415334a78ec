using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Tests;

[TestClass]
public sealed class ExternalSortTests
{
    private const int ItemBytes = 1000;

    /// <summary>There are hundreds of runs, and a merge has room for the heads of only a few.</summary>
    [TestMethod]
    [DataRow(1, 3000)]
    [DataRow(8, 3000)]
    [DataRow(8, 40)]
    public void Complete_OfManyRuns_HoldsABoundedNumberOfItems(int itemsInMemory, int wanted)
    {
        int[] numbers = [.. Enumerable.Range(0, 3000)];
        new Random(1).Shuffle(numbers);
        using var sort = new ExternalSort<Item>(
            static (left, right) => left.Number.CompareTo(right.Number), wanted, itemsInMemory * ItemBytes, static () => new BufferedStream(new MemoryStream()));
        Array.ForEach(numbers, number => sort.Add(new Item(number)));

        using IEnumerator<Item> sorted = sort.Complete().GetEnumerator();
        for (int number = 0; number < wanted; number++)
        {
            Assert.IsTrue(sorted.MoveNext());
            Assert.AreEqual(number, sorted.Current.Number);
            if (number == 0)
            {
                GC.Collect();
                Assert.IsLessThanOrEqualTo((2 * itemsInMemory) + 6, Item.Loaded.Count(static item => item.IsAlive));
            }
        }

        Assert.IsFalse(sorted.MoveNext());
    }

    private sealed record Item(int Number) : ISortItem<Item>
    {
        [ThreadStatic]
        private static List<WeakReference>? _loaded;

        public static List<WeakReference> Loaded => _loaded ??= [];

        public long Bytes => ItemBytes;

        public static Item Read(ref RecordReader reader)
        {
            var item = new Item((int)reader.ReadUInt32());
            Loaded.Add(new WeakReference(item));
            return item;
        }

        public void Write(RecordWriter writer) => writer.WriteUInt32((uint)Number);
    }
}
