using System.Text.Json;
using Marekvs.Host.Access;
using Marekvs.Host.Settings;
using Marekvs.Host.Settings.RedisConf;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Parameters;

/// <summary>CONFIG REWRITE: what was changed while the node ran goes into the redis.conf that it was started with, else into
/// <c>modules.json</c>; the rest of the file stays.</summary>
internal sealed class ConfigRewrite(NodeSettings settings, UserDirectory users, RuntimeConfig config, ILogger logger)
{
    private readonly Lock _lock = new();
    private readonly HashSet<ConfigParameter> _changed = [];

    /// <summary>Remembers that parameters were set.</summary>
    public void Note(IEnumerable<ConfigParameter> parameters)
    {
        lock (_lock)
        {
            _changed.UnionWith(parameters.Where(parameter => parameter is { Set: not null, IsFixed: false }));
        }
    }

    /// <summary>Writes all that can be changed, whether it was or not (DEBUG CONFIG-REWRITE-FORCE-ALL).</summary>
    public string? WriteAll()
    {
        Note(config.Parameters);
        return Write();
    }

    /// <summary>Writes the file.</summary>
    /// <returns>Null, or what is wrong.</returns>
    public string? Write()
    {
        string file = settings.RedisFile ?? settings.File;
        if (!File.Exists(file))
        {
            return "The server is running without a config file";
        }

        lock (_lock)
        {
            IReadOnlyList<string> lines = users.Lines();
            List<KeyValuePair<Setting, string>> values =
            [
                .. _changed.Where(parameter => parameter.Kept is not null).Select(parameter =>
                    KeyValuePair.Create(parameter.Kept!, (parameter.Spelling ?? parameter.Get)())),
            ];
            if (users.FilePath.Length == 0 && !lines.SequenceEqual(users.KeptLines))
            {
                if ((users.FindUnwritable() ?? FindUsersElsewhere()) is { } reason)
                {
                    return $"Rewriting config file: {reason}";
                }

                if (lines.FirstOrDefault(line => AclWords.TextOf(line) is null) is { } bytes)
                {
                    return $"Rewriting config file: the rules of user '{AclWords.Shown(AclWords.Split(bytes)[0])}' have " +
                        "bytes that are no UTF-8 text; only a file of users (aclfile) can keep them";
                }

                values.Add(KeyValuePair.Create<Setting, string>(
                    SettingTable.Users, AclWords.TextOf(string.Join('\n', lines))!));
            }

            try
            {
                if (settings.RedisFile is null)
                {
                    ConfigFile.Write(file, values);
                }
                else
                {
                    ConfWriter.Write(file, [.. _changed.Select(ChangeOf), .. values.Where(v => v.Key == SettingTable.Users).Select(UsersIn)]);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
            {
                return $"Rewriting config file: {e.Message}";
            }

            _changed.Clear();
            users.KeptLines = lines;
            Report(file, values);
            return null;
        }
    }

    private static ConfChange ChangeOf(ConfigParameter parameter) =>
        new([.. parameter.Names], [[parameter.Get()]], parameter.IsSecret && parameter.Get().Length > 0);

    private static ConfChange UsersIn(KeyValuePair<Setting, string> users) =>
        new(["user"], [.. users.Value.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(AclWords.Split)], IsSecret: true);

    /// <summary>Users add up from all places, and one that is named twice would stop the next start.</summary>
    private string? FindUsersElsewhere()
    {
        List<Directive> users = [.. settings.AllDirectives.Where(directive => directive.Name == "user")];
        string? place = users.Find(user => user.IsArgument || user.File != settings.RedisFile)?.Source ??
            (settings.RedisFile is not null && settings.Get(SettingTable.Users).Count > users.Count ? SettingTable.Users.Name : null);
        return place is null ? null : $"users are named outside it ({place}); move them into it, or into an aclfile";
    }

    private void Report(string file, List<KeyValuePair<Setting, string>> values)
    {
        logger.LogInformation(
            "Written to {File}: {Settings}", file, string.Join(", ", values.Select(value => value.Key.Name)));
        foreach ((Setting setting, _) in values)
        {
            if (settings.Overrides.TryGetValue(setting, out string? source))
            {
                logger.LogWarning(
                    "{Setting} was saved to {File}, but {Source} will override it at the next start",
                    setting.Name, file, source);
            }
        }
    }
}
