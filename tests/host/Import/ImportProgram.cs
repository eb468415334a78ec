using Marekvs.Host.Startup;
using Marekvs.Modules.RedisReplication.Import;

namespace Marekvs.Host.Tests.Import;

/// <summary><c>marekvs import</c> and <c>marekvs check</c> on a test's terminal.</summary>
internal static class ImportProgram
{
    public static FeatureTools On(IReadOnlyDictionary<string, string> environment, Terminal terminal) =>
        new([new ImportCommands(terminal.Time) { Terminal = terminal }], environment, terminal.Time);
}
