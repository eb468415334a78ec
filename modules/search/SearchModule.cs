using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Search;
using Marekvs.Modules.Search.Suggestions;

[assembly: MarekvsPlugin(typeof(SearchModule))]

namespace Marekvs.Modules.Search;

/// <summary>The FT commands.</summary>
public sealed class SearchModule : IModule
{
    /// <inheritdoc/>
    public string Name => "search";

    /// <inheritdoc/>
    public int? ListedVersion => 81000;

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        SuggestionCommands.Register(registry);
    }
}
