using Marekvs.Testing.Processes;

namespace Marekvs.Modules.Tests;

[TestClass]
public static class AssemblyStart
{
    [AssemblyInitialize]
    public static void Initialize(TestContext context) => NodeRuntime.CompileQuickly();
}
