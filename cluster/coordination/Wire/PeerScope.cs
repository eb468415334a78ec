using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>The peers at which a command's preparation looks things up, such as the script of EVALSHA: those of this region, unless
/// the command came from another.</summary>
internal static class PeerScope
{
    [ThreadStatic]
    private static bool _spansRegions;

    public static IReadOnlyList<ushort> PeersOf(ICommandRouter router) => _spansRegions ? router.Peers : router.RegionPeers;

    /// <summary>Starts lookups that include all regions.</summary>
    public static Task? AcrossRegions(Func<Task?> prepare)
    {
        _spansRegions = true;
        try
        {
            return prepare();
        }
        finally
        {
            _spansRegions = false;
        }
    }
}
