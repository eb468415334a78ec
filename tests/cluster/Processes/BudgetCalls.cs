using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Budget commands as a client would send them. On a busy machine, a peer can miss the two seconds that it has for an answer.</summary>
internal static class BudgetCalls
{
    private const int Attempts = 5;

    /// <summary>Repeats a command that did not run.</summary>
    public static RespReply Call(NodeProcess node, params string[] command) => Repeat(node, command, static error => error.StartsWith("TRYAGAIN", StringComparison.Ordinal));

    /// <summary>Reserves an amount of the key <c>stock</c>, while all shares are on running nodes.</summary>
    /// <returns>The token.</returns>
    public static string Reserve(NodeProcess node, int amount)
    {
        RespReply reply = Repeat(node, ["BG.RESERVE", "stock", $"{amount}"], static error =>
            error.StartsWith("TRYAGAIN", StringComparison.Ordinal) || error.Contains("on unreachable nodes", StringComparison.Ordinal));
        Assert.IsFalse(reply.IsError, reply.ToString());
        return reply.Items[0].Text;
    }

    private static RespReply Repeat(NodeProcess node, string[] command, Func<string, bool> isTimeout)
    {
        using RespClient client = node.Connect();
        RespReply reply = client.Call(command);
        for (int attempt = 1; attempt < Attempts && reply.IsError && isTimeout(reply.Text); attempt++)
        {
            reply = client.Call(command);
        }

        return reply;
    }
}
