namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Logs in strings: they have each record that was appended once, unless somebody deleted it after seeing it.
/// </summary>
/// <param name="name">The prefix of its keys.</param>
/// <param name="padding">Bytes that make each record longer.</param>
internal sealed class AppendFamily(string name, int padding) : Family(name)
{
    public override void Step(Client client, string key)
    {
        if (client.Random.Next(100) < 6 && MayDelete(key))
        {
            string[] shown = [.. Show(client.Node, key)];
            client.Run(_ => client.Note(OperationKind.Delete, key, shown: shown), "DEL", key);
            return;
        }

        string record = "e" + client.Unique;
        client.Run(_ => client.Note(OperationKind.Write, key, record), "APPEND", key, record + new string(',', 1 + padding));
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key) =>
        ElementFamily.Compare(oracle, key, [.. Show(node, key)]);

    public override IEnumerable<string> Show(SimulatedNode node, string key) =>
        (ReplyText.Read(node.Run("GET", key)).Text ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries);
}
