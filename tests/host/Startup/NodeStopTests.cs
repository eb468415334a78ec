using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Startup;

[TestClass]
public sealed class NodeStopTests
{
    [TestMethod]
    public async Task Stop_ClientsAreServedDuringTheHandOver_HandsOverAgainWhenTheyAreGone()
    {
        await using TestNode node = await TestNode.StartAsync(["strings"]);
        List<int> clients = [];
        ICluster watched = DispatchProxy.Create<ICluster, WatchedCluster>();
        ((WatchedCluster)watched).Watch(node.Server.Cluster, () => clients.Add(node.Server.Clients.Count));
        node.Blueprint.Cluster.Current = watched;
        using RedisConnection client = node.Connect();
        client.Run("SET k v");

        await node.StopAsync();

        CollectionAssert.AreEqual(new[] { 1, 0 }, clients);
    }

    [SuppressMessage("Performance", "CA1852", Justification = "The proxy derives from it.")]
    private class WatchedCluster : DispatchProxy
    {
        private (ICluster Cluster, Action Leaves) _watched;

        public void Watch(ICluster cluster, Action leaves) => _watched = (cluster, leaves);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == nameof(ICluster.LeaveAsync))
            {
                _watched.Leaves();
            }

            return targetMethod.Invoke(_watched.Cluster, args);
        }
    }

    /// <summary>After a storage failure a new node starts in the same process, within the same memory limit.</summary>
    [TestMethod]
    public void StoppedNode_IsGarbage()
    {
        // Synchronous, so that the thread that created the node stays alive with its thread-local storage.
        WeakReference keyspace = UseAndStopAsync().GetAwaiter().GetResult();

        Assert.IsTrue(SpinWait.SpinUntil(
            () =>
            {
                GC.Collect();
                GC.WaitForPendingFinalizers();
                return !keyspace.IsAlive;
            },
            Eventually.Patience));
    }

    private static async Task<WeakReference> UseAndStopAsync()
    {
        await using TestNode node = await TestNode.StartAsync(["keys", "hashes", "scripting", "search"]);
        using RedisConnection client = node.Connect();
        Assert.AreEqual(":1\r\n", client.Run("EVAL \"return redis.call('HSET', KEYS[1], 'f', 'word')\" 1 k"));
        Assert.AreEqual("+OK\r\n", client.Run("FT.CREATE index SCHEMA f TEXT"));
        await Eventually.HoldsAsync("the key is indexed", () => client.Run("FT.SEARCH index word").Contains("word", StringComparison.Ordinal));
        return new WeakReference(node.Server.Keyspace);
    }
}
