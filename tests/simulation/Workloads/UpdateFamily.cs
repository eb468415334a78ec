namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Updates, plain writes and deletes of one value. A key that nobody deletes must not disappear.</summary>
/// <param name="name">Of the keys.</param>
/// <param name="write">Creates or replaces the value; see <see cref="MixedFamily"/>.</param>
/// <param name="updates">Change it.</param>
internal sealed class UpdateFamily(string name, string write, params string[] updates) : Family(name)
{
    private readonly MixedFamily _updates = new(name, updates);

    public override void Step(Client client, string key)
    {
        switch (client.Random.Next(10))
        {
            case < 2:
                string[] command =
                    [.. write.Split(' ').Select(word => word == "K" ? key : word == "U" ? client.Unique : word)];
                client.Run(_ => client.Note(OperationKind.Count, key, amount: 1), command);
                break;
            case 2 when MayDelete(key):
                client.Run("DEL", key);
                break;
            default:
                _updates.Step(client, key);
                break;
        }
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key) =>
        MayDelete(key) || oracle.HasFlushed || oracle.CountOf(key).Least == 0 ||
        ReplyText.Read(node.Run("EXISTS", key)).Number == 1
            ? null
            : $"{key} is gone, though nobody deleted it";
}
