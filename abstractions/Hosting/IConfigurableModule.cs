using Marekvs.Abstractions.Modules;

namespace Marekvs.Abstractions.Hosting;

/// <summary>A module with settings: <c>moduleSettings.MODULE.NAME</c> in <c>modules.json</c> and on the command line, and
/// <c>MAREKVS_MODULE_MODULE_NAME</c> in the environment. A wrong value stops the start.</summary>
public interface IConfigurableModule : IModule
{
    /// <summary>The settings that it has.</summary>
    IReadOnlyList<ProviderSetting> Settings { get; }

    /// <summary>Called once, before <see cref="IModule.Register"/>.</summary>
    /// <param name="settings">The values, with defaults filled in.</param>
    void Configure(ProviderSettings settings);
}
