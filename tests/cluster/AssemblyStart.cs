using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests;

[TestClass]
public static class AssemblyStart
{
    [AssemblyInitialize]
    public static void Initialize(TestContext context) => NodeRuntime.CompileQuickly();
}
