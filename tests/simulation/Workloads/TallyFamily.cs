namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Sketches that count one item. They never count less than the adds that no delete has seen, and without deletes nothing twice.</summary>
/// <param name="name">Of the keys.</param>
/// <param name="creations">Alternative commands that create the key <c>K</c>.</param>
/// <param name="add">The command that adds an amount.</param>
/// <param name="reset">A command that deletes the counts.</param>
/// <param name="count">The command that tells the count, and its position in the reply.</param>
internal sealed class TallyFamily(string name, string[] creations, Func<int, string> add, string reset, (string Command, int At) count) : Family(name)
{
    public override void Step(Client client, string key)
    {
        client.Run(For(key, creations[client.Random.Next(creations.Length)]));
        if (client.Random.Next(10) == 0 && MayDelete(key))
        {
            client.Run(_ => client.Note(OperationKind.Delete, key), For(key, client.Random.Next(2) == 0 ? reset : "DEL K"));
            return;
        }

        int amount = client.Random.Next(1, 10);
        client.Run(
            reply =>
            {
                Assert.IsFalse(reply.IsError, reply.Text);
                client.Note(OperationKind.Count, key, amount: amount);
            },
            For(key, add(amount)));
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key)
    {
        long found = ReplyText.Read(node.Run(For(key, count.Command))) is { IsError: false } reply ? reply.Parts[count.At].Number : 0;
        (long least, long most) = oracle.CountOf(key);
        return found >= least && (found <= most || MayDelete(key) || oracle.HasFlushed) ? null : $"{key} counts {found}, not within {least}..{most}";
    }

    private static string[] For(string key, string command) => [.. command.Split(' ').Select(word => word == "K" ? key : word)];
}
