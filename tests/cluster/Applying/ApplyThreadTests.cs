using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Applying;

/// <summary>Two writers and one target, with real threads. Every test fails if a protocol thread has touched its store.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ApplyThreadTests : IAsyncDisposable
{
    private readonly ThreadedNode[] _nodes = [new(1), new(2), new(3)];

    private ThreadedNode First => _nodes[0];

    private ThreadedNode Second => _nodes[1];

    private ThreadedNode Target => _nodes[2];

    [TestInitialize]
    public async Task FormAsync()
    {
        First.Join(seed: null);
        await Eventually.HoldsAsync("the first node serves", () => First.Cluster.Refusal is null);
        Second.Join(First);
        Target.Join(First);
        await Eventually.HoldsAsync("all are in step", () => _nodes.All(
            node => node.Cluster.ReadFigures().Any(figure => figure is { Name: "members_in_step", Value: 3 })));
    }

    [TestCleanup]
    public void AssertStoreUntouched() => Assert.IsNull(_nodes.SelectMany(node => node.Violations).FirstOrDefault());

    public async ValueTask DisposeAsync()
    {
        foreach (ThreadedNode node in _nodes)
        {
            await node.DisposeAsync();
        }
    }

    [TestMethod]
    public async Task WhileOnePeersWriteWaitsForTheDisk_OtherStreamsAndForwardedCommandsGoOn()
    {
        // All keys share a lock shard.
        First.Run("SET {a}text old");
        First.Run("SADD {a}set 1 2 3 4 5 6 7 8 9");

        // A peer's delete always reads a paged collection that has counters.
        First.Run($"HSET {{a}}large {string.Join(' ', Enumerable.Range(0, 600))}");
        First.Run("HINCRBY {a}large counter 1");
        foreach ((string write, string hot) in new[] { ("SET {a}text new", "{a}x"), ("SREM {a}set 5", "{a}y"), ("DEL {a}large", "{a}z") })
        {
            await SettleAsync();
            await Target.Runner.Keyspace.ReloadAsync();
            Target.Run($"EXISTS {{a}}set {{a}}large {hot}");
            Target.BlockReads();
            First.Run(write);
            await Eventually.HoldsAsync($"{write} waits", () => Target.Blocked > 0);
            First.Run($"INCRBY {hot} 100");

            Second.Run($"INCR {hot}");
            await Eventually.HoldsAsync($"the other stream passes {write}", () => Target.Has(Second));
            Assert.AreEqual(":2\r\n", await Second.ForwardAsync(Target, $"INCR {hot}"), "the first peer's writes stay in order");
            Assert.IsFalse(Target.Has(First));

            Target.AllowReads();
            await SettleAsync();
            Assert.AreEqual("$3\r\n102\r\n", Target.Run($"GET {hot}"));
        }
    }

    [TestMethod]
    public async Task WritesOfTwoPeers_AreAppliedAtTheSameTime_AndACheckpointMeanwhileClaimsNeither()
    {
        First.Run("MSET {a}1 old {a}2 old");
        await SettleAsync();
        await Target.Runner.Keyspace.ReloadAsync();
        Target.BlockReads();
        First.Run("SET {a}1 new");
        Second.Run("SET {a}2 new");
        await Eventually.HoldsAsync("both wait for the store", () => Target.Blocked >= 2);

        await Target.Runner.Keyspace.CheckpointAsync().WaitAsync(Eventually.Patience);
        Assert.IsLessThan(First.Replica.Journal.OwnEnd, Target.Replica.Streams.KeptCursorOf(1).Position);
        Assert.IsLessThan(Second.Replica.Journal.OwnEnd, Target.Replica.Streams.KeptCursorOf(2).Position);

        Target.AllowReads();
        await SettleAsync();
        Assert.AreEqual("*2\r\n$3\r\nnew\r\n$3\r\nnew\r\n", Target.Run("MGET {a}1 {a}2"));
    }

    [TestMethod]
    public async Task ThreeWriters_WhileKeysLeaveMemory_ConvergeWithExactSums()
    {
        int rounds = TestSize.Of(1500, whenLong: 50_000);
        Task writers = Task.WhenAll(_nodes.Select(node => Task.Run(() => Write(node, rounds))));
        for (int i = 0; !writers.IsCompleted; i++)
        {
            await _nodes[i % 3].Runner.Keyspace.ReloadAsync();
            await _nodes[i % 3].Runner.Keyspace.TickAsync();
        }

        await writers;
        await SettleAsync();
        Assert.AreEqual($":{3 * rounds}\r\n", Target.Run("INCRBY total 0"));
        First.Run("FLUSHDB");
        await Eventually.HoldsAsync("all are empty", () => _nodes.All(static node => node.Run("DBSIZE") == ":0\r\n"));
        await SettleAsync();
    }

    private static void Write(ThreadedNode node, int rounds)
    {
        var random = new Random(node.Replica.Origin.Node);
        for (int i = 0; i < rounds; i++)
        {
            (int key, int element) = (random.Next(20), random.Next(50));
            node.Run("INCR total");
            node.Run(random.Next(40) switch
            {
                0 => $"DEL set{key} hash{key}",
                < 8 => $"SREM set{key} {element}",
                < 20 => $"SADD set{key} {element}",
                < 30 => $"HINCRBY hash{key} {element} 1",
                _ => $"MSET a{element} {i} b{key} {i}",
            });
        }
    }

    private Task SettleAsync() => Eventually.HoldsAsync("all have the same", () => _nodes.All(node => _nodes.All(node.Has)) &&
        PartitionSet.All.Members.All(p => _nodes.All(node => node.Replica.Partitions.RootOf(p) == First.Replica.Partitions.RootOf(p))));
}
