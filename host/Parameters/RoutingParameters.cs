using Marekvs.Cluster.Coordination;
using Marekvs.Host.Settings;
using Marekvs.Host.State;

namespace Marekvs.Host.Parameters;

/// <summary>The parameters of command routing. They only store their values; routing follows <see cref="RuntimeConfig.Changed"/>.</summary>
internal static class RoutingParameters
{
    public static ConfigParameter Global(NodeSettings settings, NodeCluster cluster) => new(
        SettingTable.GlobalPrefixes.Name,
        () => cluster.GlobalPrefixes.Text,
        (string value, out Action change) =>
        {
            bool isValid = GlobalPrefixes.TryParse(value, out GlobalPrefixes? prefixes);
            change = () => cluster.GlobalPrefixes = prefixes!;
            return !isValid ? $"argument must be {GlobalPrefixes.Syntax}"
                : prefixes!.Homes.Count > 0 && !settings.Get(SettingTable.RoutesDestructive)
                    ? $"it needs coordinators, which {SettingTable.RoutesDestructive.Name}=local turns off"
                : null;
        })
    {
        IsClusterWide = true,
        CheckInCluster = value => GlobalPrefixes.Parse(value).Homes.OfType<string>().Except(cluster.Current.View.Regions).FirstOrDefault() is { } home
            ? $"no node is in the region '{home}'"
            : null,
    };
}
