namespace Marekvs.Testing.Processes;

/// <summary>Nodes of most tests are many and live for seconds, so their code is compiled quickly rather than well. Those
/// of the end-to-end tests run as they are shipped.</summary>
public static class NodeRuntime
{
    /// <summary>Concerns all nodes that this process starts from now on.</summary>
    public static void CompileQuickly()
    {
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", "0x800");
        Environment.SetEnvironmentVariable("DOTNET_EnableWriteXorExecute", "0");
    }
}
