using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Host.Settings;

/// <summary>Assigns the settings that were given for modules to the modules that declare them.</summary>
internal sealed class ModuleSettings(NodeSettings settings, ProviderVariables variables)
{
    public const string Section = "moduleSettings";
    public const string VariablePrefix = "MAREKVS_MODULE_";

    private readonly HashSet<GivenSetting> _used = [];
    private readonly List<string> _known = [];

    /// <summary>Checks a module's settings; the provider variables report wrong values.</summary>
    public ProviderSettings Of(IConfigurableModule module)
    {
        List<GivenSetting> own = [];
        foreach (GivenSetting given in settings.OfModules)
        {
            if (module.Settings.FirstOrDefault(setting => Normalize(module.Name + setting.Name) == Normalize(given.Name)) is { } declared)
            {
                _used.Add(given);
                own.Add(given with { Name = declared.Name });
            }
        }

        _known.AddRange(module.Settings.Select(setting => $"{module.Name}.{setting.Name}"));
        return variables.Check(new ProviderChoice("module", module.Name, own) { Title = $"module {module.Name}" }, module.Settings)!;
    }

    /// <summary>The errors for settings that no loaded module declares.</summary>
    public IEnumerable<string> Unknown => settings.OfModules.Except(_used)
        .Select(given => $"{given.Source} is not a setting of a loaded module{NearestName.Suggest(given.Name, _known)}");

    /// <summary>Variables have upper case and underscores where files have dots, dashes and camel case.</summary>
    private static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();
}
