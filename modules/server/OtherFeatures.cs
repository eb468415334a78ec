using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>What other features contribute to the server commands. Each of them may be disabled.</summary>
internal static class OtherFeatures
{
    public static IRedisReplication FindReplication(this ILoadedExtensions extensions) =>
        extensions.OfType<IRedisReplication>().FirstOrDefault() ?? new NoReplication();

    /// <summary>A number that a plugin supplies for INFO, or null.</summary>
    public static long? ReadField(this ILoadedExtensions extensions, string name) =>
        extensions.OfType<IInfoFields>().Select(fields => fields.ReadField(name)).FirstOrDefault(static value => value is not null);
}
