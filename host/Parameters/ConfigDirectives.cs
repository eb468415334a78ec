using Marekvs.Host.Settings;
using Marekvs.Host.Settings.RedisConf;

namespace Marekvs.Host.Parameters;

/// <summary>Sets the parameters that redis.conf and the command line name, as CONFIG SET would, and notes what has no meaning
/// here.</summary>
internal sealed class ConfigDirectives(NodeSettings settings)
{
    /// <summary>What earlier versions, KeyDB, and Redis's own tests have in their files.</summary>
    private static readonly string[] Bygone =
    [
        "gopher-enabled", "hash-max-zipmap-entries", "hash-max-zipmap-value", "key-load-delay", "list-max-ziplist-entries",
        "list-max-ziplist-value", "loading-process-events-interval-bytes", "lua-replicate-commands", "rdb-key-save-delay",
        "replica-weighting-factor", "server-thread-affinity", "server-threads", "use-exit-on-panic", "watchdog-period",
    ];

    private readonly SortedSet<string> _idle = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _unmet = new(StringComparer.Ordinal);

    /// <summary>For people: what tunes parts that this server does not have; null for nothing.</summary>
    public string? Idle => _idle.Count == 0 ? null : $"Ignored directives that do not apply to Marekvs: {string.Join(", ", _idle)}";

    /// <summary>For people: what somebody may count on, and does not get; null for nothing.</summary>
    public string? Unmet =>
        _unmet.Count == 0 ? null : $"Ignored directives that Marekvs does not support: {string.Join(", ", _unmet)}";

    public void Apply(IReadOnlyList<ConfigParameter> parameters, List<string> mistakes)
    {
        foreach (Directive directive in settings.Directives)
        {
            if (parameters.FirstOrDefault(p => p.Names.Contains(directive.Name)) is { } parameter)
            {
                if (Set(parameter, directive) is { } mistake)
                {
                    mistakes.Add($"{directive.Source}: {mistake}");
                }
            }
            else if (directive.Name == "loadmodule")
            {
                _unmet.Add($"loadmodule {Path.GetFileName(directive.Values[0])}");
            }
            else if (Bygone.Contains(directive.Name))
            {
                _idle.Add(directive.Name);
            }
            else
            {
                IEnumerable<string> known =
                    [.. parameters.SelectMany(p => p.Names), .. StartDirectives.Names, .. SettingTable.All.Select(s => s.Name)];
                mistakes.Add($"{directive.Source} is unknown{NearestName.Suggest(directive.Name, known)}");
            }
        }
    }

    private string? Set(ConfigParameter parameter, Directive directive)
    {
        if (parameter.HasNoEffect)
        {
            _idle.Add(directive.Name);
        }

        if (parameter.Set is null || parameter.IsFixed)
        {
            bool isMet = parameter.HasNoEffect || directive.Text.Equals(parameter.Get(), StringComparison.OrdinalIgnoreCase);
            _ = isMet ? _unmet.Remove(directive.Name) : _unmet.Add(directive.Name);
            return null;
        }

        string value = directive is { Name: "save", Text.Length: > 0 } ? $"{parameter.Get()} {directive.Text}".Trim() : directive.Text;
        if (parameter.Set(value, out Action change) is { } mistake)
        {
            return mistake;
        }

        if (parameter.Kept is not { } setting)
        {
            change();
        }
        else if (directive.IsArgument || !settings.Overrides.ContainsKey(setting))
        {
            change();
            settings.Amend(setting, (parameter.Spelling ?? parameter.Get)(), directive);
        }

        return null;
    }
}
