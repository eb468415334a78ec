namespace Marekvs.Host.Plugins;

/// <summary>
/// Selects the features: plugins that are loaded unless they are disabled. They belong to the program, so they are looked for beside it
/// whatever <c>node.plugins</c> says, and they have a kind of their own, so a user's module may have the name of one.
/// </summary>
internal static class FeaturePlugins
{
    public const string Kind = "features";

    public static string Root => Path.Combine(AppContext.BaseDirectory, "plugins");

    /// <summary>The names of the features to load. A program with compiled-in features has no others.</summary>
    public static IReadOnlyList<string> Select(IReadOnlyList<CompiledInAttribute> compiledIn, IReadOnlyList<string> disabled, List<string> errors)
    {
        string[] compiled = [.. compiledIn.Where(static plugin => plugin.Kind == Kind).Select(static plugin => plugin.Name).Distinct()];
        IReadOnlyList<string> all = compiled.Length > 0 ? compiled : PluginFolder.Names(Root, Kind);
        errors.AddRange(disabled.Except(all, StringComparer.OrdinalIgnoreCase).Select(name => PluginFolder.Unknown("feature", name, all)));
        return [.. all.Except(disabled, StringComparer.OrdinalIgnoreCase)];
    }
}
