using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Commands;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Startup;

/// <summary>Composes command routing from the node's settings.</summary>
internal static class NodeRouting
{
    public static PeerExecutor CreateExecutor(NodeBlueprint blueprint, Keyspace keyspace)
    {
        NodeSettings settings = blueprint.Settings;
        var rules = new RoutingRules(new RoutingSettings(settings.Get(SettingTable.RoutesDestructive), settings.Get(SettingTable.RoutedCounters))
        {
            SendsInParallel = settings.Get(SettingTable.RoutesInParallel),
            AllowsGlobalCoordinator = settings.Get(SettingTable.LeadsAsOne),
            GlobalPrefixes = blueprint.Cluster.GlobalPrefixes,
        });
        var host = new RoutingHost(blueprint.Table, blueprint.Clients, () => blueprint.Extensions.Replication?.Acknowledgements is not null);
        var context = new RoutingContext(keyspace, host, rules, blueprint.Time, blueprint.Logs.CreateLogger("routing"));
        return new PeerExecutor(context, blueprint.Shared, blueprint.Lookups, blueprint.Requests);
    }

    /// <returns>Null if the cluster provider does not route.</returns>
    public static CallRouter? Start(NodeBlueprint blueprint, PeerExecutor executor)
    {
        if (blueprint.Cluster.Current is not ICommandRouter router)
        {
            return null;
        }

        var coordinators = new Coordinators(executor.Context, router, blueprint.Cluster.Current.View.Self.Region);
        blueprint.Cluster.Coordinators = coordinators;
        blueprint.Config.Changed += () => coordinators.ChangePrefixes(blueprint.Cluster.GlobalPrefixes);

        // A peer may have delivered a cluster-wide value since the executor was created.
        blueprint.Config.RaiseChanged();
        return new CallRouter(executor, coordinators, blueprint.Shared.Compare);
    }
}
