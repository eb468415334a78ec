using Marekvs.Abstractions.Modules;

namespace Marekvs.Modules.Server;

/// <summary>The version of a module as Redis writes one: a whole number.</summary>
internal static class ModuleVersion
{
    public static int Of(IModule module)
    {
        Version version = module.GetType().Assembly.GetName().Version ?? new Version(0, 0, 0);
        return module.ListedVersion ?? ((version.Major * 10_000) + (version.Minor * 100) + version.Build);
    }
}
