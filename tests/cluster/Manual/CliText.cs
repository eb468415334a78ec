using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Manual;

/// <summary>Runs a command line and formats its reply as redis-cli does, for scalars and short flat arrays.</summary>
internal static class CliText
{
    public static string Run(NodeProcess node, string line)
    {
        using RespClient client = node.Connect();
        return Format(client.Call([.. CommandLine.Split(line)]));
    }

    private static string Format(RespReply reply) => reply switch
    {
        { Items.Count: > 0 } => string.Join('\n', reply.Items.Select((item, i) => $"{i + 1}) {Format(item)}")),
        { IsNull: true } => "(nil)",
        { IsError: true } => $"(error) {reply.Text}",
        { Kind: ':' } => $"(integer) {reply.Text}",
        { Kind: '$' } => $"\"{reply.Text}\"",
        _ => reply.Text,
    };
}
