using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Coordination;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>SWAPDB beside writes, flushes and other swaps. Swaps travel by themselves, before or behind the data.</summary>
[TestClass]
public sealed class SwapTests
{
    private const int Databases = 4;
    private const int Histories = 4;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Swaps_AllTakeEffectInOneOrder_AndWritesAndFlushesStayWithTheirContents(Delivery delivery)
    {
        for (int seed = 1; seed <= Histories; seed++)
        {
            using var cluster = new ScenarioCluster(delivery, seed: seed);
            var random = new Random(seed);
            Site[] sites = [.. cluster.Nodes.Select(node => new Site(node))];
            HashSet<string>[] contents = [.. Enumerable.Range(0, Databases).Select(_ => new HashSet<string>())];
            for (int step = 0; step < 150; step++)
            {
                if (step == 50)
                {
                    cluster.Cut(cluster.Nodes[random.Next(sites.Length)]);
                }

                Act(sites, contents, random, $"k{step}", cluster.Now);
                cluster.Wait(random.Next(10, 20));
            }

            cluster.Meet();
            cluster.Agree();
            foreach (Site site in sites)
            {
                Array.ForEach(sites, site.Hear);
                for (int database = 0; database < Databases; database++)
                {
                    CollectionAssert.AreEquivalent(contents[site.ContentsOf(database)].ToArray(), site.Keys(database), $"history {seed}");
                }
            }

            cluster.Check();
        }
    }

    [TestMethod]
    public void Log_BeginsWhereAnEarlierVersionEnded_AndStaysShort()
    {
        var random = new Random(1);
        int[] expected = [1, 0, 2, 3];
        var state = MapState.Of([new([.. "spaces"u8], [1, 0, 0, 0])], new Stamp(1), node: 1);
        for (uint i = 2; i < 3 * Limits.SwapsKept; i++)
        {
            (int first, int second) = (random.Next(Databases), random.Next(Databases));
            (expected[first], expected[second]) = (expected[second], expected[first]);

            // The clock goes anywhere.
            state = state.Join(MapState.Of(new SwapLog(state.Entries, Databases).Append(first, second, random.Next(), 1), new Stamp(i), 1));
        }

        CollectionAssert.AreEqual(expected, new SwapLog(state.Entries, Databases).Spaces);
        Assert.IsLessThanOrEqualTo((2 * Limits.SwapsKept) + 2, state.Entries.Count);
    }

    private static void Act(Site[] sites, HashSet<string>[] contents, Random random, string key, long now)
    {
        Site site = sites[random.Next(sites.Length)];
        int database = random.Next(Databases);
        switch (random.Next(15))
        {
            case 0:
                contents[site.ContentsOf(database)].ExceptWith(site.Keys(database));
                site.Node.RunIn(database, "FLUSHDB");
                break;
            case < 4:
                site.Swap(database, random.Next(Databases), now);
                break;
            case < 6:
                site.Hear(sites[random.Next(sites.Length)]);
                break;
            default:
                contents[site.ContentsOf(database)].Add(key);
                site.Node.RunIn(database, random.GetItems(["SET", "SADD", "INCRBY"], 1)[0], key, "1");
                break;
        }
    }

    /// <summary>A node with its shared map, and beside it the plain list of the swaps that it has heard of.</summary>
    private sealed class Site(SimulatedNode node)
    {
        private readonly SortedSet<(long Time, int First, int Second)> _heard = [];
        private MapState _map = MapState.Empty;

        public SimulatedNode Node => node;

        private SwapLog Log => new(_map.Entries, node.Keyspace.Databases);

        /// <summary>Follows a number back through the swaps.</summary>
        public int ContentsOf(int database) => _heard.Reverse().Aggregate(
            database, (at, swap) => at == swap.First ? swap.Second : at == swap.Second ? swap.First : at);

        public string[] Keys(int database) => [.. node.RunIn(database, "KEYS", "k*").Split("\r\n").Where(line => line.StartsWith('k'))];

        public void Swap(int first, int second, long now)
        {
            _heard.Add((now, first, second));
            Join(MapState.Of(Log.Append(first, second, now, node.Number), Stamp.FromUnixMilliseconds(now), node.Number));
        }

        public void Hear(Site other)
        {
            _heard.UnionWith(other._heard);
            Join(other._map);
        }

        private void Join(MapState state)
        {
            _map = _map.Join(state);
            node.Keyspace.MapDatabases(() => Log.Spaces);
        }
    }
}
