namespace Marekvs.Cluster.Tests;

/// <summary>Nodes of these tests are many and live for seconds, so their code is compiled quickly rather than well. Those
/// of the end-to-end tests run as they are shipped.</summary>
[TestClass]
public static class NodeRuntime
{
    [AssemblyInitialize]
    public static void CompileQuickly(TestContext context)
    {
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
        Environment.SetEnvironmentVariable("DOTNET_EnableWriteXorExecute", "0");
    }
}
