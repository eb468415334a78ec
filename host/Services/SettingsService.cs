using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Services;

internal sealed class SettingsService(NodeSettings settings) : INodeSettings
{
    private static readonly Dictionary<string, Setting> ByName = SettingTable.All.ToDictionary(static setting => setting.Name);

    public bool HasRedisDirectives => settings.AllDirectives.Count > 0;

    public string File => settings.RedisFile ?? settings.File;

    public (string Storage, string Cluster) Providers => (settings.Storage.Name, settings.Cluster.Name);

    public T Read<T>(string name) => (T)ValueOf(ByName[name])!;

    public (string Variable, string Default) Describe(string name) => (ByName[name].Variable, ByName[name].Default);

    private object? ValueOf(Setting setting) =>
        setting == SettingTable.DataDirectory ? settings.DataDirectory
        : setting == SettingTable.BackupDirectory ? settings.BackupDirectory
        : setting == SettingTable.RdbFile ? settings.RdbFile
        : setting == SettingTable.Shards ? settings.Shards
        : settings.ValueOf(setting) is OptionalPort port ? port.Number
        : settings.ValueOf(setting);
}
