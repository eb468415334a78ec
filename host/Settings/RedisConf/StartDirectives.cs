using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace Marekvs.Host.Settings.RedisConf;

/// <summary>
/// Turns directives into the settings that are read at the start only. A setting's own name is a directive too. All others are
/// left for the parameters of CONFIG SET, so that a name means the same in the file as in the command.
/// </summary>
internal sealed class StartDirectives(SettingsReader reader)
{
    private static readonly Dictionary<string, Setting> Alike = new(StringComparer.Ordinal)
    {
        ["aclfile"] = SettingTable.AclFile,
        ["backupdirname"] = SettingTable.BackupDirectory,
        ["daemonize"] = SettingTable.Daemonizes,
        ["databases"] = SettingTable.Databases,
        ["dbfilename"] = SettingTable.RdbFile,
        ["dir"] = SettingTable.DataDirectory,
        ["enable-debug-command"] = SettingTable.DebugCommand,
        ["io-threads"] = SettingTable.SocketThreads,
        ["logfile"] = SettingTable.LogFile,
        ["pidfile"] = SettingTable.PidFile,
        ["replicaof"] = SettingTable.ReplicaOf,
        ["slaveof"] = SettingTable.ReplicaOf,
        ["tcp-backlog"] = SettingTable.Backlog,
        ["tls-port"] = SettingTable.TlsPort,
        ["unixsocket"] = SettingTable.UnixSocket,
        ["unixsocketperm"] = SettingTable.UnixSocketMode,
    };

    /// <summary>The names of settings in redis.conf.</summary>
    public static IEnumerable<string> Names => ["bind", "include", "port", "rename-command", "user", .. Alike.Keys];

    /// <returns>The directives that are no such settings.</returns>
    public List<Directive> Take(IEnumerable<Directive> directives) => [.. directives.Where(directive => !TryTake(directive))];

    private static bool HasBlanks(string word) => word.Length == 0 || word.Any(c => c <= ' ');

    /// <summary>Rules are split at blanks; a password that has some goes by its digest.</summary>
    private static string WithoutBlanks(string rule) => rule is ['>' or '<', .. string password] && HasBlanks(rule)
        ? (rule[0] == '>' ? "#" : "!") + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)))
        : rule;

    private bool TryTake(Directive directive)
    {
        switch (directive.Name.Split('.', 3))
        {
            case ["port"]:
                TakePort(directive);
                return true;
            case ["bind"]:
                TakeAddresses(directive);
                return true;
            case ["user"]:
                TakeUser(directive);
                return true;
            case ["rename-command"]:
                AddLine(directive, SettingTable.RenamedCommands, directive.Text);
                return true;
            case ["sentinel"]:
                reader.Report(
                    $"{directive.Source} is for a Sentinel; use the built-in one by setting {SettingTable.SentinelPort.Name}");
                return true;
            case [("storage" or "cluster") and string kind, "settings", string name]:
                reader.TakeGiven(kind, new GivenSetting(directive.Source, name, directive.Text));
                return true;
            case [string section, string module, string name] when section.Equals(ModuleSettings.Section, StringComparison.OrdinalIgnoreCase):
                reader.TakeOfModule(new GivenSetting(directive.Source, $"{module}.{name}", directive.Text));
                return true;
            default:
                return TryTakeAlike(directive);
        }
    }

    private bool TryTakeAlike(Directive directive)
    {
        Setting? setting = Alike.GetValueOrDefault(directive.Name) ??
            SettingTable.All.FirstOrDefault(s => s.Name.Equals(directive.Name, StringComparison.OrdinalIgnoreCase));
        if (setting is not null)
        {
            reader.Take(directive.Source, setting, (setting.Form, directive.Text.ToUpperInvariant()) switch
            {
                (JsonForm.Boolean, "YES") => "true",
                (JsonForm.Boolean, "NO") => "false",
                _ => directive.Text,
            });
        }

        return setting is not null;
    }

    private void TakePort(Directive directive)
    {
        if (!OptionalPort.TryParse(directive.Text, out OptionalPort port))
        {
            reader.Report($"{directive.Source} is \"{directive.Text}\", which is not a port from 0 to 65535");
            return;
        }

        reader.Take(directive.Source, SettingTable.HasPlainPort, $"{port.IsOpen}");
        reader.Take(directive.Source, SettingTable.RespAddress, $"{reader.Get(SettingTable.RespAddress) with { Port = port.Number ?? 0 }}");
    }

    private void TakeAddresses(Directive directive)
    {
        string? mistake = BindAddresses.Read(directive.Text, out List<IPAddress> addresses);
        if (mistake is not null || addresses.Count == 0)
        {
            reader.Report($"{directive.Source} {mistake ?? "names no address of this machine; \"port 0\" closes the port"}");
            return;
        }

        reader.Take(directive.Source, SettingTable.RespAddress, $"{reader.Get(SettingTable.RespAddress) with { Address = addresses[0] }}");
        reader.Take(directive.Source, SettingTable.FurtherAddresses, string.Join(',', addresses.Distinct().Skip(1)));
    }

    private void TakeUser(Directive directive)
    {
        string[] words = [directive.Values[0], .. directive.Values.Skip(1).Where(rule => rule.Length > 0).Select(WithoutBlanks)];
        if (words.Any(word => HasBlanks(word is ['(', .., ')'] ? word.Replace(' ', '_') : word)))
        {
            reader.Report($"{directive.Source} has a space within its name or a rule");
            return;
        }

        AddLine(directive, SettingTable.Users, string.Join(' ', words));
    }

    private void AddLine(Directive directive, Setting<IReadOnlyList<string>> setting, string line) =>
        reader.Take(directive.Source, setting, string.Join('\n', reader.Get(setting).Append(line)));
}
