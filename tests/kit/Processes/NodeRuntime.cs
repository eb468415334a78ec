namespace Marekvs.Testing.Processes;

/// <summary>Nodes of most tests are many and live for seconds, so their code is compiled quickly rather than well. Those
/// of the end-to-end tests run as they are shipped.</summary>
public static class NodeRuntime
{
    /// <summary>The variables that say so.</summary>
    public static IReadOnlyDictionary<string, string> QuickCompiling { get; } = new Dictionary<string, string>
    {
        ["DOTNET_TieredPGO"] = "0",
        ["DOTNET_TC_CallCountThreshold"] = "0x800",
        ["DOTNET_EnableWriteXorExecute"] = "0",
    };

    /// <summary>Concerns all nodes that this process starts from now on.</summary>
    public static void CompileQuickly()
    {
        foreach ((string name, string value) in QuickCompiling)
        {
            Environment.SetEnvironmentVariable(name, value);
        }
    }
}
