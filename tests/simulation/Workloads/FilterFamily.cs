namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Bloom and cuckoo filters, which nodes create with different parameters: no item is missing unless a delete has seen it.</summary>
/// <param name="name">Of the keys.</param>
/// <param name="prefix">BF or CF.</param>
/// <param name="options">Alternative options of the INSERT command.</param>
internal sealed class FilterFamily(string name, string prefix, params string[] options) : Family(name)
{
    private readonly List<(string Key, string Item)> _added = [];

    public override void Step(Client client, string key)
    {
        int choice = client.Random.Next(20);
        if (choice == 0 && MayDelete(key))
        {
            client.Run(_ => client.Note(OperationKind.Delete, key), "DEL", key);
        }
        else if (choice < 6 && prefix == "CF" && _added.Count > 0)
        {
            // One of the last few, so that nodes often delete the same.
            (key, string gone) = _added[^Math.Min(_added.Count, client.Random.Next(1, 5))];
            client.Run(reply => NoteIf(reply.Text == ":1", client, OperationKind.Remove, key, gone), "CF.DEL", key, gone);
        }
        else
        {
            string item = "e" + client.Unique;
            _added.Add((key, item));
            client.Run(
                reply => NoteIf(reply.Parts is [{ Text: ":0" or ":1" }], client, OperationKind.Write, key, item),
                [$"{prefix}.INSERT", key, .. options[client.Random.Next(options.Length)].Split(' '), "ITEMS", item]);
        }
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key) =>
        oracle.WritesOf(key).Must.FirstOrDefault(item => node.Run($"{prefix}.EXISTS", key, item) != ":1\r\n") is { } missing ? $"{key} lacks {missing}" : null;

    private static void NoteIf(bool hasHappened, Client client, OperationKind kind, string key, string item)
    {
        if (hasHappened)
        {
            client.Note(kind, key, item, shown: kind == OperationKind.Remove ? [item] : null);
        }
    }
}
