namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Jobs handed out to consumer groups: every entry is delivered, and what was acknowledged is not pending unless
/// the group began anew, or the entry was delivered on a node that the others had given up, or claimed on one that had gone
/// back in time. Then everything is delivered again.
/// </summary>
internal sealed class GroupFamily() : Family("work")
{
    private const string Group = "g";

    private readonly HashSet<(string Key, string Id)> _delivered = [];
    private readonly HashSet<string> _created = [];

    public override IEnumerable<string> Keys => ["work0", "work1"];

    public override void Step(Client client, string key)
    {
        if (_created.Add(key) || client.Random.Next(20) == 0)
        {
            client.Run("XGROUP", "CREATE", key, Group, "0", "MKSTREAM");
        }
        else if (MayDelete(key) && client.Random.Next(15) == 0)
        {
            string[][] again = [["XGROUP", "SETID", key, Group, "0"], ["XGROUP", "DESTROY", key, Group], ["DEL", key]];
            client.Run(again[client.Random.Next(again.Length)]);
        }

        string consumer = "c" + client.Random.Next(3);
        switch (client.Random.Next(10))
        {
            case < 4:
                client.Run("XADD", key, "*", "job", "e" + client.Unique);
                break;
            case < 7:
                client.Run(
                    reply => Deliver(_delivered, key, reply), "XREADGROUP", "GROUP", Group, consumer, "COUNT", "2", "STREAMS", key, ">");
                break;
            case < 9:
                Acknowledge(client, key);
                break;
            default:
                client.Run("XAUTOCLAIM", key, Group, consumer, "0", "0", "COUNT", "2", "JUSTID");
                break;
        }
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key)
    {
        HashSet<string> pending = [.. Pending(node, key)];
        bool isKept = !MayDelete(key) && !oracle.HasFlushed && !oracle.HasGoneBack;
        if (isKept && oracle.RemovalsOf(key).FirstOrDefault(pending.Contains) is { } again)
        {
            return $"{again} of {key} was acknowledged and is pending";
        }

        // Whoever made it may have been lost with its disk.
        node.Run("XGROUP", "CREATE", key, Group, "0", "MKSTREAM");
        if (Undelivered(node, key, _delivered) is { } lost)
        {
            return $"{lost} of {key} is never delivered";
        }

        node.Run("XGROUP", "SETID", key, Group, "0");
        return Undelivered(node, key, []) is { } kept ? $"{kept} of {key} is not delivered again" : null;
    }

    /// <summary>Has everything delivered that is new.</summary>
    /// <returns>An entry that never was, or null.</returns>
    private static string? Undelivered(SimulatedNode node, string key, HashSet<(string Key, string Id)> delivered)
    {
        while (Deliver(delivered, key, ReplyText.Read(
            node.Run("XREADGROUP", "GROUP", Group, "last", "COUNT", "100", "STREAMS", key, ">"))) > 0)
        {
            // Until there is nothing new.
        }

        return ReplyText.Read(node.Run("XRANGE", key, "-", "+")).Parts
            .Select(entry => entry.Parts[0].Text!).FirstOrDefault(id => !delivered.Contains((key, id)));
    }

    private static IEnumerable<string> Pending(SimulatedNode node, string key) =>
        ReplyText.Read(node.Run("XPENDING", key, Group, "-", "+", "1000")).Parts.Select(entry => entry.Parts[0].Text!);

    private static int Deliver(HashSet<(string Key, string Id)> delivered, string key, ReplyText reply)
    {
        ReplyText[] entries = [.. reply.Parts.SelectMany(stream => stream.Parts[1].Parts)];
        foreach (ReplyText entry in entries)
        {
            delivered.Add((key, entry.Parts[0].Text!));
        }

        return entries.Length;
    }

    private static void Acknowledge(Client client, string key)
    {
        string[] pending = [.. Pending(client.Node, key)];
        if (pending.Length > 0)
        {
            string id = pending[client.Random.Next(pending.Length)];
            client.Run(
                reply =>
                {
                    if (reply.Number == 1)
                    {
                        client.Note(OperationKind.Remove, key, id);
                    }
                },
                "XACK", key, Group, id);
        }
    }
}
