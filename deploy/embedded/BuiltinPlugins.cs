using System.Reflection;
using Marekvs.Host.Plugins;
using Marekvs.Storage.LiteDb;

// The others are those of the native build.
[assembly: CompiledIn("storage", "litedb", typeof(LiteDbProvider))]

namespace Marekvs.Embedded;

internal static class BuiltinPlugins
{
    public static IReadOnlyList<CompiledInAttribute> All { get; } = [.. typeof(BuiltinPlugins).Assembly.GetCustomAttributes<CompiledInAttribute>()];
}
