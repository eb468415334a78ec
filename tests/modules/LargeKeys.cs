using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Fills and compares keyspaces, and runs commands step by step. In a command that fills, <c>#</c> stands for
/// the number of the element.</summary>
internal static class LargeKeys
{
    public static IEnumerable<string> Types =>
    [
        "SADD a m#; SADD a \"\"",
        "RPUSH a v#",
        "ZADD a # m#; ZINCRBY a 1.5 c#; ZINCRBY a 2 m7",
        "HSET a f# #; HINCRBY a c# #; HINCRBY a f0 1; HEXPIRE a 90# FIELDS 2 f# c3",
        "XADD a 1-# f v#; XGROUP CREATE a g 0; XREADGROUP GROUP g c# STREAMS a >; XACK a g 1-4",
        "ARSET a #0 v#",
    ];

    public static void Fill(KeyspaceRunner node, string commands, int count = 100)
    {
        foreach (int i in Enumerable.Range(0, count))
        {
            Array.ForEach(commands.Replace("#", $"{i}", StringComparison.Ordinal).Split("; "), line => node.Run(line));
        }
    }

    public static void AssertSameData(KeyspaceRunner expected, KeyspaceRunner actual) =>
        Assert.IsNull(new DataListing(args => expected.Connection.RunArguments(args)).FindDifference(new(args => actual.Connection.RunArguments(args))));

    public static string PayloadOf(string dump) => dump[(dump.IndexOf('\n', StringComparison.Ordinal) + 1)..^2];

    public static SteppedClient Start(KeyspaceRunner node, string command, int steps = 0, KeyspaceConnection? session = null)
    {
        var client = new SteppedClient(session ?? node.Connect(), node.Keyspace, node.Modules, command);
        for (int i = 0; i < steps; i++)
        {
            client.TryStep();
        }

        return client;
    }

    public static async Task<string?> FinishAsync(KeyspaceRunner node, SteppedClient client)
    {
        for (int tick = 0; tick < 1000 && client.Reply is null; tick++)
        {
            await node.Keyspace.TickAsync();
            client.TryStep();
        }

        return client.Reply;
    }
}
