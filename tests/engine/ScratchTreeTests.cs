
namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class ScratchTreeTests
{
    /// <summary>The cache holds a few nodes, so most come from the file. A prefix makes keys longer than a node.</summary>
    [TestMethod]
    [DataRow(1, 0, 8000)]
    [DataRow(2, 3000, 400)]
    public void RandomPuts_MatchASortedDictionary(int seed, int prefix, int puts)
    {
        var random = new Random(seed);
        var tree = new ScratchTree(new ScratchNodes(32 * 1024, static () => new MemoryStream()), static value => value.Length);
        SortedDictionary<string, string> model = new(StringComparer.Ordinal);
        byte[] draw() => [.. new byte[prefix], .. random.GetItems<byte>([0, 1, 7, 255], random.Next(8))];
        for (int i = 0; i < puts; i++)
        {
            (byte[] key, byte[] value, byte[] from) = (draw(), random.GetItems<byte>([1, 2], random.Next(i % 100 == 0 ? 5000 : 60)), draw());
            tree.Put(key, value);
            model[Convert.ToHexString(key)] = Convert.ToHexString(value);

            string start = Convert.ToHexString(from);
            Assert.AreEqual(model.GetValueOrDefault(start), tree.Find(from) is { } found ? Convert.ToHexString(found.Span) : null);
            if (i % (puts / 40) == 0)
            {
                CollectionAssert.AreEqual(model.Keys.Where(one => string.CompareOrdinal(one, start) >= 0).ToArray(), KeysOf(tree.Walk(from, reverse: false)));
                CollectionAssert.AreEqual(model.Keys.Where(one => string.CompareOrdinal(one, start) <= 0).Reverse().ToArray(), KeysOf(tree.Walk(from, reverse: true)));
                KeyValuePair<string, string>[] before = [.. model.Where(one => string.CompareOrdinal(one.Key, start) < 0)];
                long weight = before.Sum(static one => one.Value.Length / 2), sum = 0;
                Assert.AreEqual(weight, tree.WeightBefore(from));
                Assert.AreEqual(
                    model.TakeWhile(one => (sum += one.Value.Length / 2) - (one.Value.Length / 2) <= weight).Last().Key,
                    Convert.ToHexString(tree.FindLast((_, weightBefore) => weightBefore <= weight)!.Value.Key.Span));
            }
        }
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Walk_WhileLeavesAheadOfItSplit_MissesNoKey(bool reverse)
    {
        var tree = new ScratchTree(new ScratchNodes(1 << 20, static () => new MemoryStream()));
        for (int i = 0; i < 256; i++)
        {
            tree.Put([(byte)i], new byte[100]);
        }

        int visited = 0;
        foreach (ScratchTree.Entry entry in tree.Walk(reverse ? [255] : [], reverse))
        {
            tree.Put([(byte)(entry.Key.Span[0] + (reverse ? -30 : 30))], new byte[1500]);
            visited++;
        }

        Assert.AreEqual(256, visited);
    }

    private static string[] KeysOf(IEnumerable<ScratchTree.Entry> walk) => [.. walk.Select(static entry => Convert.ToHexString(entry.Key.Span))];
}
