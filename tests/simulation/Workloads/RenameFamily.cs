namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Collections of one partition that are renamed over each other. To the oracle a rename is a copy between two deletes.</summary>
/// <remarks>An element can be there under several dots, so the oracle is not told what a node showed.</remarks>
internal sealed class RenameFamily(ElementFamily elements) : Family(elements.Name)
{
    public override IEnumerable<string> Keys => base.Keys.Select(key => $"{{{Name}}}{key}");

    public override void Step(Client client, string key)
    {
        string other = Keys.ElementAt(client.Random.Next(3));
        string[] shown = [.. elements.Show(client.Node, key)];
        int chance = client.IsInTransaction || shown.Length == 0 || other == key ? 100 : client.Random.Next(100);
        if (chance < 5)
        {
            client.RunTogether([() => client.Run(_ => NoteRename(client, key, other, shown), "RENAME", key, other), () => Add(client, key)]);
        }
        else if (chance < 20)
        {
            client.Run(_ => NoteRename(client, key, other, shown), "RENAME", key, other);
        }
        else if (chance < 30)
        {
            string element = shown[client.Random.Next(shown.Length)];
            client.Run(_ => client.Note(OperationKind.Remove, key, element), elements.Remove(key, element));
        }
        else if (chance < 33)
        {
            client.Run(_ => client.Note(OperationKind.Delete, key), "DEL", key);
        }
        else
        {
            Add(client, key);
        }
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key) => elements.Check(node, oracle, key);

    private static void NoteRename(Client client, string source, string destination, string[] moved)
    {
        client.Note(OperationKind.Delete, destination);
        Array.ForEach(moved, element => client.Note(OperationKind.Write, destination, element));
        client.Note(OperationKind.Delete, source);
    }

    private void Add(Client client, string key)
    {
        string added = "e" + client.Unique;
        client.Run(_ => client.Note(OperationKind.Write, key, added), elements.Add(client, key));
    }
}
