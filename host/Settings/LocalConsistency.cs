using Marekvs.Storage.Engine;

namespace Marekvs.Host.Settings;

/// <summary>The meaning of <c>cluster.consistency=local</c>.</summary>
internal static class LocalConsistency
{
    private static readonly (Setting Setting, string Text)[] Defaults =
    [
        (SettingTable.RoutesDestructive, "local"),
        (SettingTable.RoutedCounters, ""),
        (SettingTable.LeadsAsOne, "spread"),
        (SettingTable.RoutesInParallel, "parallel"),
        (SettingTable.ReadsStable, "fast"),
        (SettingTable.ReadsWhole, "fast"),
    ];

    /// <summary>Replaces the defaults, once all sources are read. A setting that is given explicitly keeps its value.</summary>
    public static void Apply(SettingsReader reader)
    {
        foreach ((Setting setting, string text) in reader.Get(SettingTable.IsLocal) ? Defaults : [])
        {
            reader.SetDefault(setting, text);
        }

        if (reader.Get(SettingTable.GlobalPrefixes).Count > 0 && !reader.Get(SettingTable.RoutesDestructive))
        {
            string cause = reader.Get(SettingTable.IsLocal) ? SettingTable.IsLocal.Name : SettingTable.RoutesDestructive.Name;
            reader.Report($"{SettingTable.GlobalPrefixes.Name} needs coordinators, which {cause}=local turns off; use only one of them");
        }
    }

    /// <summary>Switches off the coordination in the engine that no setting asks for.</summary>
    public static void Configure(ClusterKnowledge knowledge, NodeSettings settings)
    {
        knowledge.LocksWrites = settings.Get(SettingTable.RoutesDestructive);
        knowledge.UsesLocks = !settings.Get(SettingTable.IsLocal) || settings.Get(SettingTable.RoutesDestructive) ||
            settings.Get(SettingTable.ReadsStable) || settings.Get(SettingTable.ReadsWhole);
    }
}
