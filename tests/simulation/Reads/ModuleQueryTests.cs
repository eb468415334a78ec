using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;
using Tags;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>The example index of the manual, and scatter-gather, on a sharded cluster.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ModuleQueryTests : IDisposable, IQueryHandler
{
    private readonly MovingCluster _cluster;
    private readonly string[] _keys;
    private Func<PartitionQuery, CancellationToken, Task<byte[]>> _answer = static (_, _) => Task.FromResult<byte[]>([]);

    public ModuleQueryTests()
    {
        _cluster = new MovingCluster(MovingOptions.AllPartitions with { Extensions = node => [new TagIndexer(), new TagSearch(node.Modules, node.Modules), this] }, replicas: 2);
        _cluster.Form(3);
        _cluster.Settle();
        _keys = [.. _cluster.Keys("k").Take(60)];
        Array.ForEach(_keys, key => _cluster.Run(First, "HSET", key, "tag", "red"));
    }

    string IQueryHandler.Name => "probe";

    private SimulatedNode First => _cluster.Nodes[0];

    public void Dispose() => _cluster.Dispose();

    Task<byte[]> IQueryHandler.AnswerAsync(PartitionQuery query, CancellationToken cancellation) => _answer(query, cancellation);

    [TestMethod]
    public void Query_FindsTheNodesOwnWrites_AndEachKeyOnce_AlthoughOthersAreCached()
    {
        CollectionAssert.AreEquivalent(_keys, Find(First, "red"));
        Array.ForEach(_keys, key => _cluster.Run(_cluster.Nodes[1], "HSET", key, "tag", "blue"));
        CollectionAssert.AreEquivalent(_keys, Find(_cluster.Nodes[1], "blue"));

        _cluster.Run(500);
        Assert.IsTrue(_cluster.Nodes.TrueForAll(node => Find(node, "red").Length == 0));
        _cluster.Run(First, "FLUSHALL");
        Assert.IsEmpty(Find(First, "blue"));
    }

    [TestMethod]
    public void Query_WhileNodesJoinLeaveAndCrash_IsComplete_AndLostPartitionsLeaveNoRows()
    {
        _cluster.Run(500);
        Action[] changes = [() => _cluster.Add(), () => _cluster.Kill(_cluster.Nodes[2], backAfter: 500), () => _cluster.Leave(_cluster.Nodes[1])];
        foreach (Action change in changes)
        {
            change();
            do
            {
                CollectionAssert.AreEquivalent(_keys, Find(First, "red"));
                _cluster.Run(200);
            }
            while (_cluster.IsOnTheMove);
        }

        _cluster.Settle(withCopies: true);
        foreach (SimulatedNode node in _cluster.Active)
        {
            CollectionAssert.AreEquivalent(_keys, Find(node, "red"));
            _cluster.Run(200);
            node.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
            Assert.AreEqual(2 * _keys.Count(key => MovingCluster.Holds(node, key)), CountRows(node));
        }
    }

    [TestMethod]
    public void Query_InANetworkPartition_IsCompleteOrAnError()
    {
        _cluster.Run(500);
        _cluster.CutOff(First);
        Assert.StartsWith("CLUSTERDOWN", Assert.ThrowsExactly<QueryException>(() => Find(First, "red")).Message);
        _cluster.Run(_cluster.Nodes[1], "DEL", _keys[0]);
        CollectionAssert.AreEquivalent(_keys[1..], Find(_cluster.Nodes[1], "red"));

        _cluster.Heal();
        _cluster.Settle(withCopies: true);
        CollectionAssert.AreEquivalent(_keys[1..], Find(First, "red"));
    }

    [TestMethod]
    public void FailureOnOneNode_FailsTheQuery()
    {
        Assert.AreEqual("ERR node 1 has no module that answers 'none' queries", ErrorOf("none"));
        FailElsewhere(() => throw new QueryException("OOM planted"));
        Assert.AreEqual("OOM planted", ErrorOf("probe"));
        FailElsewhere(() => throw new InvalidOperationException("planted"));
        Assert.StartsWith("ERR the 'probe' query failed on node ", ErrorOf("probe"));
        FailElsewhere(() => new byte[Limits.QueryAnswerBytesMax + 1]);
        Assert.StartsWith("ERR a node's answer may have at most", ErrorOf("probe"));
        Assert.StartsWith("ERR a query may have at most", ErrorOf("probe", Limits.QueryRequestBytesMax + 1));

        void FailElsewhere(Func<byte[]> answer) => _answer = (query, _) => Task.FromResult(First.Replica.Holdings.IsHeld(query.Partitions[0]) ? [] : answer());

        string ErrorOf(string handler, int bytes = 0) =>
            Assert.ThrowsExactly<QueryException>(() => Await(First.Modules.QueryAsync(handler, database: 0, new byte[bytes], CancellationToken.None))).Message;
    }

    [TestMethod]
    public async Task SlowQuery_OutlastsTheTimeouts_AndIsCancelledEverywhere()
    {
        List<CancellationToken> running = [];
        _answer = (_, cancellation) =>
        {
            running.Add(cancellation);
            return new TaskCompletionSource<byte[]>().Task;
        };
        using var cancel = new CancellationTokenSource();
        Task query = First.Modules.QueryAsync("probe", database: 0, [], cancel.Token);
        _cluster.Run(12_000);
        Assert.IsFalse(query.IsCompleted || running.Exists(token => token.IsCancellationRequested));
        Assert.IsGreaterThan(1, running.Count);

        await cancel.CancelAsync();
        await Assert.ThrowsAsync<OperationCanceledException>(() => query);
        _cluster.Run(5000);
        await Testing.Eventually.HoldsAsync("all handlers are cancelled", () => running.TrueForAll(token => token.IsCancellationRequested));
    }

    private static int CountRows(SimulatedNode node)
    {
        (byte[] from, byte[] to) = new Storage.Engine.DerivedKeys("tags").AllRows;
        using Abstractions.Storage.IStoreScan rows = node.Store.Scan(from, to);
        int count = 0;
        while (rows.MoveNext())
        {
            count++;
        }

        return count;
    }

    private string[] Find(SimulatedNode node, string tag) =>
        [.. Await(new TagsModule(node.Modules).FindAsync(database: 0, Encoding.ASCII.GetBytes(tag), CancellationToken.None)).Select(Encoding.ASCII.GetString)];

    private T Await<T>(Task<T> task)
    {
        _cluster.Await(() => task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }
}
