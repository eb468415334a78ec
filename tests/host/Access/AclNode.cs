using Marekvs.Host.Tests.Startup;

namespace Marekvs.Host.Tests.Access;

/// <summary>Nodes with the commands that tests of access rules use.</summary>
internal static class AclNode
{
    public static Task<TestNode> StartAsync(params (string Name, string Value)[] environment) =>
        TestNode.StartAsync(Modules, environment);

    /// <summary>The modules of Redis's core commands.</summary>
    public static string[] Modules { get; } =
        ["arrays", "hashes", "hyperloglog", "keys", "lists", "pubsub", "scripting", "sets", "streams", "strings", "zsets"];
}
