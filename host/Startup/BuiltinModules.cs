using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Host.Access;
using Marekvs.Host.Builtins;

namespace Marekvs.Host.Startup;

/// <summary>The command families that come with the host, because they are about connections and the node itself.
/// </summary>
internal static class BuiltinModules
{
    public static IEnumerable<IModule> All(NodeBlueprint blueprint, IReadOnlyList<ConfigParameter> parameters, ConfigRewrite rewrite)
    {
        ServerContext server = blueprint.Server;
        return
        [
            new ConnectionModule(),
            new AclModule(server.Clients),
            new TransactionModule(),
            new ServerModule(server, blueprint.Sampler, parameters, rewrite, blueprint.Plugins.Extensions.OfType<IInfoSection>()),
        ];
    }
}
