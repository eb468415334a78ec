using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Host.Access;
using Marekvs.Host.Backup;
using Marekvs.Host.Builtins;
using Marekvs.Host.Cluster;
using Marekvs.Host.Debugging;
using Marekvs.Host.Diagnostics;
using Marekvs.Host.Following;
using Marekvs.Host.Migration;
using Marekvs.Host.Replicas;

namespace Marekvs.Host.Startup;

/// <summary>The command families that come with the host, because they are about connections and the node itself.
/// </summary>
internal static class BuiltinModules
{
    public static IEnumerable<IModule> All(NodeBlueprint blueprint, IReadOnlyList<ConfigParameter> parameters)
    {
        ServerContext server = blueprint.Server;
        var rewrite = new ConfigRewrite(server, parameters, blueprint.Logs.CreateLogger("config"));
        return
        [
            new ConnectionModule(),
            new AclModule(server.Clients),
            new TransactionModule(),
            new CommandLogModule(server.Clients),
            new HotKeysModule(server.Clients.Accounts, server.Time, server.Cluster.IsDistributed),
            new LatencyModule(server),
            new MemoryModule(server, blueprint.Sampler),
            new BackupModule(server, blueprint.OpenStore, blueprint.Logs.CreateLogger("backup")),
            new MigrationModule(server),
            new FollowingModule(blueprint.Following),
            new MasterModule(server),
            new DebugModule(server, rewrite, blueprint.Logs.CreateLogger("debug")),
            new ClusterModule(server),
            new ServerModule(server, blueprint.Sampler, parameters, rewrite, blueprint.Plugins.Extensions.OfType<IInfoSection>()),
        ];
    }
}
