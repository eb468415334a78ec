using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Host.Settings;

/// <summary>Every setting in Markdown, as docs/settings.md shows it.</summary>
internal static class SettingsDocument
{
    private const string Opening =
        """
        # Settings

        `modules.json` next to the executable selects modules and providers and holds their settings; `--config FILE` or
        `MAREKVS_CONFIG` names another file. The first column is the path in the file: `journal.sync` is `sync` in the
        object `journal`. An environment variable overrides the file, and an option such as `--journal.sync always` overrides
        both. [redis.conf and the arguments of redis-server](migration.md#in-the-place-of-redis-server) work too.
        A variable `FALLBACK_MAREKVS_X` applies unless `MAREKVS_X` is set.

        `--check-config` validates the file and the environment without starting a node. It reports all errors at once and
        suggests corrections. `--settings` prints this page for the selected providers.


        """;

    private const string TableHead =
        """
        | `modules.json` | Environment | Default | Meaning |
        |---|---|---|---|

        """;

    /// <summary>The page for a node with these providers.</summary>
    public static string Describe(IStorageProvider storage, IClusterProvider cluster)
    {
        var text = new StringBuilder(Opening);
        text.Append("## The node\n\n").Append(TableHead);
        foreach (Setting setting in SettingTable.All)
        {
            AppendRow(text, setting.Name, setting.Variable, setting.Default, setting.Meaning);
        }

        AppendProvider(text, "storage", storage.Name, storage.Settings);
        AppendProvider(text, "cluster", cluster.Name, cluster.Settings);
        return text.ToString();
    }

    private static void AppendProvider(
        StringBuilder text, string kind, string name, IReadOnlyList<ProviderSetting> declared)
    {
        text.Append($"\n## The {kind} provider `{name}`\n\n");
        if (declared.Count == 0)
        {
            text.Append("It has no settings.\n");
            return;
        }

        text.Append(TableHead);
        foreach (ProviderSetting setting in declared)
        {
            string variable = setting.Variable ?? ProviderVariables.NameOf(kind, setting.Name);
            AppendRow(text, $"{kind}.settings.{setting.Name}", variable, setting.Default, setting.Meaning);
        }
    }

    private static void AppendRow(StringBuilder text, string name, string variable, string standard, string meaning) =>
        text.Append($"| `{name}` | `{variable}` | {(standard.Length == 0 ? "none" : standard)} | {meaning} |\n");
}
