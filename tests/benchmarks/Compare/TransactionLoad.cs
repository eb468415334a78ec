using System.Globalization;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Compare;

/// <summary>
/// Transactions, which redis-benchmark cannot send: <c>multi_10</c> is MULTI, ten times SET of a random key, and EXEC, in
/// one piece. A request is one transaction.
/// </summary>
internal static class TransactionLoad
{
    private const string Prefix = "multi_";

    private static readonly string Value = new('v', 100);

    /// <summary>Reads a test's name.</summary>
    public static bool TryParse(string test, out int commands)
    {
        commands = 0;
        return test.StartsWith(Prefix, StringComparison.Ordinal) &&
            int.TryParse(test.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out commands);
    }

    /// <summary>Runs the load.</summary>
    /// <param name="server">The server.</param>
    /// <param name="commands">Commands in one transaction.</param>
    /// <param name="pipeline">Transactions in flight on each connection.</param>
    /// <param name="requests">Transactions.</param>
    public static Task<LoadResult> RunAsync(ServerProcess server, int commands, int pipeline, int requests) =>
        new ClientLoad((burst, random) => AddTransaction(burst, commands, random), client => ReadTransaction(client, commands))
            .RunAsync(server, pipeline, requests);

    private static void AddTransaction(CommandBuffer burst, int commands, Random random)
    {
        burst.Add("MULTI");
        for (int i = 0; i < commands; i++)
        {
            burst.Add("SET", $"key:{random.Next(LoadGenerator.Keys):D12}", Value);
        }

        burst.Add("EXEC");
    }

    private static void ReadTransaction(RespClient client, int commands)
    {
        for (int i = 0; i <= commands; i++)
        {
            client.Read();
        }

        RespReply reply = client.Read();
        if (reply.Items.Count != commands || reply.Items.Any(item => item.IsError))
        {
            throw new InvalidOperationException($"the server answered {reply}");
        }
    }
}
