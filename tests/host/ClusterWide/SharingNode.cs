using System.Text;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.ClusterWide;

/// <summary>A standalone node with a client, whose shared maps a test merges by hand.</summary>
internal sealed class SharingNode(TestNode node) : IAsyncDisposable
{
    public const string Ok = "+OK\r\n";

    public TestNode Node => node;

    public RedisConnection Client { get; } = node.Connect();

    public static async Task<SharingNode> StartAsync(params (string Name, string Value)[] environment) =>
        new(await TestNode.StartAsync(["strings"], environment));

    public SharedMap Map(string name) => node.Blueprint.Shared.TryFind(Encoding.ASCII.GetBytes(name))!;

    /// <summary>Runs commands that must succeed.</summary>
    public void Do(params string[] commands) =>
        Array.ForEach(commands, command => Assert.IsFalse(Client.Run(command).StartsWith('-'), command));

    public string Info(string field) => Client.Run("INFO cluster").Split($"\n{field}:")[1].Split('\r')[0];

    public string Config(string parameter) => Client.Run($"CONFIG GET {parameter}").Split("\r\n")[4];

    public bool Accepts(string user, string password)
    {
        using RedisConnection client = node.Connect();
        return client.Run($"AUTH {user} {password}") == Ok;
    }

    /// <summary>Both nodes take in what the other has.</summary>
    public void Merge(SharingNode other)
    {
        foreach (string name in new[] { "users", "settings" })
        {
            Map(name).Join(other.Map(name).State);
            other.Map(name).Join(Map(name).State);
        }
    }

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return node.DisposeAsync();
    }
}
