using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>Calls of the checker, which asks again when a node cannot answer.</summary>
internal static class Demands
{
    /// <exception cref="IOException">The node has answered with an error, or not at all.</exception>
    public static RespReply Demand(this RespClient client, params string[] command)
    {
        RespReply reply = client.Call(command);
        return reply.IsError ? throw new IOException($"{string.Join(' ', command.Take(2))}: {reply.Text}") : reply;
    }

    /// <summary>The texts of an array, nulls left out.</summary>
    public static string[] DemandAll(this RespClient client, params string[] command) =>
        [.. client.Demand(command).Items.Where(item => !item.IsNull).Select(item => item.Text)];
}
