using System.Text;
using Marekvs.Host.Settings.RedisConf;

namespace Marekvs.Host.Settings;

/// <summary>
/// Reads modules.json, redis.conf, the environment and the command line, of which each wins over those before it, and reports
/// every mistake at once, in words that say what to do.
/// </summary>
internal sealed class SettingsReader
{
    private const string Prefix = "MAREKVS_";

    /// <summary>Lets a deployment pass a setting whatever the version: versions from before this prefix ignore such variables.</summary>
    private const string FallbackPrefix = "FALLBACK_";

    /// <summary>The image's client address. It wins over any modules.json, but yields to <c>bind</c> and <c>port</c>.</summary>
    private const string DefaultAddressVariable = "MAREKVS_DEFAULT_RESP_ADDR";

    private static readonly int SocketPathBytesMax = OperatingSystem.IsMacOS() ? 103 : 107;

    private readonly Dictionary<Setting, object> _values = [];
    private readonly Dictionary<string, List<GivenSetting>> _given = new(StringComparer.Ordinal)
    {
        ["storage"] = [],
        ["cluster"] = [],
    };

    private readonly Dictionary<Setting, string> _sources = [];
    private readonly HashSet<Setting> _explicit = [];
    private readonly List<GivenSetting> _strays = [];
    private readonly List<GivenSetting> _ofModules = [];
    private readonly List<string> _mistakes;

    private SettingsReader(List<string> mistakes) => _mistakes = mistakes;

    /// <summary>Reads all settings.</summary>
    /// <param name="file">The configuration file; empty for none.</param>
    /// <param name="environment">The environment variables.</param>
    /// <param name="mistakes">Receives what is wrong.</param>
    /// <param name="redis">What redis-server would have been started with.</param>
    /// <returns>The settings; where there was a mistake, the default stands in, so that the rest can be checked too.
    /// </returns>
    public static NodeSettings Read(
        string file, IReadOnlyDictionary<string, string> environment, List<string> mistakes, RedisArguments? redis = null)
    {
        var reader = new SettingsReader(mistakes);
        foreach (Setting setting in SettingTable.All)
        {
            reader.SetDefault(setting, setting.Default);
        }

        if (file.Length > 0)
        {
            JsonSettings.Read(file, reader);
        }

        if (environment.TryGetValue(DefaultAddressVariable, out string? address))
        {
            reader.Take(DefaultAddressVariable, SettingTable.RespAddress, address);
        }

        reader._sources.Clear();
        var conf = new ConfReader(redis ?? RedisArguments.None, mistakes);
        var start = new StartDirectives(reader);
        List<Directive> parameters = start.Take(conf.Directives.Where(directive => !directive.IsArgument));
        List<(string, string)> overridden = reader.OverrideFrom(environment);
        parameters.AddRange(start.Take(conf.Directives.Where(directive => directive.IsArgument)));
        LocalConsistency.Apply(reader);
        reader.CheckBounds();
        var settings = new NodeSettings(
            reader._values, reader.Choice("storage", SettingTable.Storage),
            reader.Choice("cluster", SettingTable.Cluster), reader._strays)
        {
            File = file,
            OfModules = reader._ofModules,
            RedisFile = redis?.File,
            AllDirectives = conf.Directives,
            Directives = parameters,
            WorkingDirectory = conf.WorkingDirectory,
            Overrides = reader._sources,
            OverriddenDirectives = overridden,
        };
        reader.CheckPorts(settings);
        return settings;
    }

    /// <summary>The value of a setting so far.</summary>
    public T Get<T>(Setting<T> setting)
        where T : notnull => (T)_values[setting];

    /// <summary>Takes a value from a source.</summary>
    public void Take(string source, Setting setting, string text)
    {
        if (setting.TryRead(text, out object? value))
        {
            _values[setting] = value;
            _sources[setting] = source;
            _explicit.Add(setting);
        }
        else
        {
            Refuse(source, setting, $"\"{text}\"");
        }
    }

    /// <summary>Reports a value that is not what a setting holds; a password is never shown.</summary>
    public void Refuse(string source, Setting setting, string shown) => _mistakes.Add(
        setting.IsSecret
        ? $"{source} is not {setting.Expected}"
        : $"{source} is {shown}, which is not {setting.Expected}");

    /// <summary>Takes a setting of a provider.</summary>
    public void TakeGiven(string kind, GivenSetting given)
    {
        _given[kind].RemoveAll(g => g.Name.Equals(given.Name, StringComparison.OrdinalIgnoreCase));
        _given[kind].Add(given);
    }

    /// <summary>Takes a setting of a module, named <c>module.setting</c> or, from a variable, <c>MODULE_SETTING</c>.</summary>
    public void TakeOfModule(GivenSetting given) => _ofModules.Add(given);

    public void Report(string mistake) => _mistakes.Add(mistake);

    /// <summary>Sets a value, unless a source has given one.</summary>
    public void SetDefault(Setting setting, string text)
    {
        if (!_explicit.Contains(setting))
        {
            _values[setting] = setting.TryRead(text, out object? value)
                ? value
                : throw new InvalidOperationException($"the default of {setting.Name} is not {setting.Expected}");
        }
    }

    /// <summary>Reads the environment, and returns the sources whose values it has replaced.</summary>
    private List<(string Source, string Variable)> OverrideFrom(IReadOnlyDictionary<string, string> environment)
    {
        var before = _sources.Select(pair => (Setting: pair.Key, Source: pair.Value, Value: _values[pair.Key])).ToList();
        _sources.Clear();
        ReadEnvironment(WithFallbacks(environment));
        return [.. before.Where(old => !old.Value.Equals(_values[old.Setting])).Select(old => (old.Source, old.Setting.Variable))];
    }

    private static Dictionary<string, string> WithFallbacks(IReadOnlyDictionary<string, string> environment)
    {
        var all = new Dictionary<string, string>(environment, StringComparer.Ordinal);
        foreach (string variable in environment.Keys.Where(name => name.StartsWith(FallbackPrefix, StringComparison.Ordinal)))
        {
            all.TryAdd(variable[FallbackPrefix.Length..], environment[variable]);
        }

        return all;
    }

    private void ReadEnvironment(IReadOnlyDictionary<string, string> environment)
    {
        foreach ((string variable, string text) in environment.OrderBy(v => v.Key, StringComparer.Ordinal))
        {
            if (!variable.StartsWith(Prefix, StringComparison.Ordinal) || variable is SettingTable.ConfigVariable or DefaultAddressVariable)
            {
                continue;
            }

            Setting? setting = SettingTable.All.FirstOrDefault(s => s.Variable == variable);
            if (setting is not null)
            {
                Take(variable, setting, text);
                if (setting.IsSecret && text.Contains('\uFFFD', StringComparison.Ordinal))
                {
                    // What it was typed in is lost, and nobody could give the password.
                    _mistakes.Add($"{variable} has invalid UTF-8");
                }
            }
            else if (variable.StartsWith(ModuleSettings.VariablePrefix, StringComparison.Ordinal))
            {
                TakeOfModule(new GivenSetting(variable, variable[ModuleSettings.VariablePrefix.Length..], text));
            }
            else if (!TryProviderVariable(variable, text))
            {
                _strays.Add(new GivenSetting(variable, variable, text));
            }
        }
    }

    /// <summary>MAREKVS_STORAGE_BLOCK_CACHE is the storage provider's setting blockCache.</summary>
    private bool TryProviderVariable(string variable, string text)
    {
        foreach (string kind in _given.Keys)
        {
            string prefix = $"{Prefix}{kind.ToUpperInvariant()}_";
            if (variable.StartsWith(prefix, StringComparison.Ordinal))
            {
                string name = variable[prefix.Length..].Replace("_", "", StringComparison.Ordinal);
                TakeGiven(kind, new GivenSetting(variable, name, text));
                return true;
            }
        }

        return false;
    }

    private void CheckBounds()
    {
        long segment = (long)_values[SettingTable.SegmentBytes];
        if (segment is < 1 << 20 or > 1 << 30)
        {
            _mistakes.Add($"{SettingTable.SegmentBytes.Name} must be from 1mb to 1gb");
            _values[SettingTable.SegmentBytes] = 64L << 20;
        }

        if (((IReadOnlyList<string>)_values[SettingTable.Users]).Count > 0 &&
            ((string)_values[SettingTable.AclFile]).Length > 0)
        {
            _mistakes.Add(
                $"{SettingTable.Users.Name} and {SettingTable.AclFile.Name} are both given; use only one of them");
        }
    }

    private void CheckPorts(NodeSettings settings)
    {
        bool hasTls = settings.Get(SettingTable.TlsPort).IsOpen;
        if (!hasTls && !settings.Get(SettingTable.HasPlainPort) && settings.UnixSocket.Length == 0)
        {
            _mistakes.Add("clients cannot connect: no plaintext port, TLS port or Unix socket is configured");
        }

        if (!hasTls && !settings.Get(SettingTable.HasPlainPort) && settings.Get(SettingTable.StandalonePort).IsOpen)
        {
            _mistakes.Add($"{SettingTable.StandalonePort.Name} needs {SettingTable.TlsPort.Name} when {SettingTable.HasPlainPort.Name} is false");
        }

        if (!hasTls && settings.Get(SettingTable.TlsForSentinel))
        {
            _mistakes.Add($"{SettingTable.TlsForSentinel.Name} sends clients to {SettingTable.TlsPort.Name}, which is not set");
        }

        if (Encoding.UTF8.GetByteCount(settings.UnixSocket) > SocketPathBytesMax)
        {
            _mistakes.Add($"a Unix socket path is limited to {SocketPathBytesMax} bytes: {settings.UnixSocket}");
        }
    }

    private ProviderChoice Choice(string kind, Setting name) => new(kind, (string)_values[name], _given[kind]);
}
