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
}
