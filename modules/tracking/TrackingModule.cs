using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Tracking;

/// <summary>The subcommands of CLIENT for client-side caching.</summary>
public sealed class TrackingModule(ClientTracking tracking, IClientDirectory clients) : IModule
{
    private const CommandFlags Common = Connection | NoScript | Loading | Stale;

    public string Name => "tracking";

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "connection",
        Row("CLIENT|TRACKING", -3, Common, new ConnectionTracking(tracking, clients).Tracking, "6.0.0", "O(1)",
            "Turns invalidation messages for client-side caching on or off."),
        Row("CLIENT|CACHING", 3, Common, ConnectionTracking.Caching, "6.0.0", "O(1)",
            "Sets whether the keys that the next command reads are tracked."),
        Row("CLIENT|GETREDIR", 2, Common, ConnectionTracking.GetRedirect, "6.0.0", "O(1)",
            "Returns the ID of the connection that receives the invalidations."),
        Row("CLIENT|TRACKINGINFO", 2, Common, ConnectionTracking.Info, "6.2.0", "O(1)",
            "Returns the connection's tracking settings."));
}
