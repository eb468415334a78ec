using Marekvs.Hnsw;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.VectorSets;

[TestClass]
public sealed class HnswGraphTests
{
    private const int Dimensions = 20;

    [TestMethod]
    [DataRow(VectorType.Float32)]
    [DataRow(VectorType.Float64)]
    [DataRow(VectorType.Float16)]
    [DataRow(VectorType.BFloat16)]
    [DataRow(VectorType.Int8)]
    [DataRow(VectorType.UInt8)]
    public void Distance_OfWholeNumbers_MatchesTheDefinition(VectorType type)
    {
        var random = new Random(1);
        double[] next() => [.. Enumerable.Range(0, 37).Select(_ => (double)random.Next(256) - (type == VectorType.UInt8 ? 0 : 128))];
        (double[] a, double[] b) = (next(), next());
        double distance(VectorMetric metric)
        {
            var space = new VectorSpace(type, a.Length, metric);
            Assert.IsTrue(space.IsValid(space.Encode(a)));
            Assert.IsFalse(space.IsValid(space.Encode(a).AsSpan(1)));
            return space.Distance(space.Encode(a), space.Encode(b));
        }

        double dot = a.Zip(b, (x, y) => x * y).Sum();
        Assert.AreEqual(1 - dot, distance(VectorMetric.InnerProduct));
        Assert.AreEqual(a.Zip(b, (x, y) => (x - y) * (x - y)).Sum(), distance(VectorMetric.L2));
        Assert.AreEqual(1 - (dot / Math.Sqrt(a.Sum(x => x * x) * b.Sum(x => x * x))), distance(VectorMetric.Cosine), 1e-12);
    }

    [TestMethod]
    public void Distance_OfExtremeVectors_IsFinite()
    {
        var space = new VectorSpace(VectorType.Float32, 2, VectorMetric.Cosine);
        Assert.AreEqual(0, space.Distance(space.Encode([3e38, 3e38]), space.Encode([1e-30, 1e-30])), 1e-6);
        Assert.AreEqual(1, space.Distance(space.Encode([0, 0]), space.Encode([1, 2])));
        Assert.IsFalse(space.IsValid(space.Encode([1e39, 0])));
        Assert.IsFalse(space.IsValid(space.Encode([0, double.NaN])));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(VectorType.Float32, VectorMetric.L2)]
    [DataRow(VectorType.Float32, VectorMetric.InnerProduct)]
    [DataRow(VectorType.ScaledInt8, VectorMetric.Cosine)]
    public void Search_BeforeAndAfterHalfWasReplaced_HasHighRecall(VectorType type, VectorMetric metric)
    {
        var graph = new Fixture(new VectorSpace(type, Dimensions, metric), m: 12, budget: long.MaxValue);
        graph.Add(1200);
        Assert.IsGreaterThan(0.95, graph.Recall(ef: 60, filter: null));
        graph.Remove(600);
        Assert.IsGreaterThan(0.95, graph.Recall(ef: 60, filter: null));
        graph.Add(600);
        Assert.IsGreaterThan(0.95, graph.Recall(ef: 60, filter: null));
        Assert.IsGreaterThan(0.95, graph.Recall(ef: 10, filter: id => id % 50 == 0));
    }

    [TestMethod]
    public void Search_WithFewLinksAndManyDuplicates_ReachesEveryNode()
    {
        var graph = new Fixture(new VectorSpace(VectorType.Binary, 3, VectorMetric.Cosine), m: 2, budget: long.MaxValue);
        for (int round = 0; round < 10; round++)
        {
            graph.Add(100);
            graph.Remove(70);
            CollectionAssert.AreEquivalent(graph.Vectors.Keys.ToArray(), graph.Search(graph.NextVector(), 1000, 1, null).Select(found => found.Id).ToArray());
        }

        graph.Remove(300);
        Assert.IsEmpty(graph.Rows);
        Assert.IsEmpty(graph.Search(graph.NextVector(), 10, 10, null));
        Assert.AreEqual(0, graph.Reserved);
    }

    [TestMethod]
    public void Rows_WithAnyCacheSize_AreTheSame()
    {
        Fixture[] graphs = [.. new[] { 0, 20_000, long.MaxValue }.Select(budget => new Fixture(new VectorSpace(VectorType.Float16, Dimensions, VectorMetric.L2), 4, budget))];
        foreach (Fixture graph in graphs)
        {
            graph.Add(300);
            graph.Remove(100);
            graph.Graph.Add(graph, graph.Vectors.Keys.First(), graph.NextVector());
            CollectionAssert.AreEqual(graphs[0].Rows.Keys, graph.Rows.Keys);
            CollectionAssert.AreEqual(graphs[0].Rows.Values.SelectMany(row => row).ToArray(), graph.Rows.Values.SelectMany(row => row).ToArray());
        }

        byte[] query = graphs[0].NextVector();
        Parallel.For(0, 100, _ => CollectionAssert.AreEqual(graphs[0].Search(query, 10, 40, null), graphs[1].Search(query, 10, 40, null)));
        Assert.IsGreaterThan(10_000, graphs[1].Reserved);
        graphs[1].Cache.Shrink(20_000);
        graphs[2].Graph.ForgetCached();
        Assert.AreEqual(0, graphs.Sum(graph => graph.Reserved));
    }

    [TestMethod]
    public void SearchRange_FindsTheNodesWithinTheRadius_AndStopsAtTheDeadline()
    {
        var graph = new Fixture(new VectorSpace(VectorType.Float32, Dimensions, VectorMetric.L2), m: 16, budget: long.MaxValue);
        graph.Add(500);
        byte[] query = graph.NextVector();
        Neighbor[] exact = [.. graph.Exact(query).Take(100)];
        CollectionAssert.AreEqual(exact, graph.Graph.SearchRange(graph, query, exact[^1].Distance, 0.1, null, () => { }));
        Assert.ThrowsExactly<TimeoutException>(() => graph.Graph.SearchRange(graph, query, 1, 0, null, () => throw new TimeoutException()));
    }

    private sealed class Fixture : IGraphRows
    {
        private readonly Random _random = new(7);
        private readonly VectorSpace _space;
        private long _reserved;

        public Fixture(VectorSpace space, int m, long budget)
        {
            _space = space;
            Cache = new NodeCache(bytes => Reserved + bytes <= budget && Interlocked.Add(ref _reserved, bytes) > 0, bytes => Interlocked.Add(ref _reserved, -bytes));
            Graph = new HnswGraph(space, m, efConstruction: 60, Cache);
        }

        public NodeCache Cache { get; }

        public HnswGraph Graph { get; }

        public long Reserved => Interlocked.Read(ref _reserved);

        public Dictionary<string, byte[]> Rows { get; } = [];

        public Dictionary<ulong, byte[]> Vectors { get; } = [];

        public byte[]? Find(ReadOnlySpan<byte> key) => Rows.GetValueOrDefault(Convert.ToHexString(key));

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Rows[Convert.ToHexString(key)] = value.ToArray();

        public void Delete(ReadOnlySpan<byte> key) => Rows.Remove(Convert.ToHexString(key));

        public byte[] NextVector() => _space.Encode([.. Enumerable.Range(0, _space.Dimensions).Select(_ => _random.NextDouble() - 0.5)]);

        public void Add(int count)
        {
            for (int i = 0; i < count; i++)
            {
                ulong id = (ulong)_random.NextInt64(1, long.MaxValue);
                Graph.Add(this, id, Vectors[id] = NextVector());
            }
        }

        public void Remove(int count)
        {
            foreach (ulong id in Vectors.Keys.Order().Take(count).ToArray())
            {
                Graph.Remove(this, id);
                Vectors.Remove(id);
            }
        }

        public List<Neighbor> Search(byte[] query, int count, int ef, Func<ulong, bool>? filter) => Graph.Search(this, query, count, ef, filter, () => { });

        public IEnumerable<Neighbor> Exact(byte[] query) =>
            Vectors.Select(node => new Neighbor(node.Key, _space.Distance(query, node.Value))).OrderBy(node => node.Distance);

        public double Recall(int ef, Func<ulong, bool>? filter) => Enumerable.Range(0, 40).Select(_ => NextVector())
            .Average(query => Exact(query).Where(node => filter?.Invoke(node.Id) != false).Take(10).Intersect(Search(query, 10, ef, filter)).Count() / 10.0);
    }
}
