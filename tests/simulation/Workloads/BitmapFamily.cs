namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Bitmaps that anybody creates: they have each bit that was set, unless somebody deleted it after seeing it.
/// </summary>
internal sealed class BitmapFamily() : Family("bitmap")
{
    public override void Step(Client client, string key)
    {
        if (client.Random.Next(100) < 6 && MayDelete(key))
        {
            string[] shown = [.. Show(client.Node, key)];
            client.Run(_ => client.Note(OperationKind.Delete, key, shown: shown), "DEL", key);
            return;
        }

        string bit = client.Unique;
        client.Run(_ => client.Note(OperationKind.Write, key, bit), "SETBIT", key, bit, "1");
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key) =>
        ElementFamily.Compare(oracle, key, [.. Show(node, key)]);

    public override IEnumerable<string> Show(SimulatedNode node, string key)
    {
        string bytes = ReplyText.Read(node.Run("GET", key)).Text ?? "";
        return Enumerable.Range(0, 8 * bytes.Length)
            .Where(bit => (bytes[bit / 8] & (0x80 >> (bit % 8))) != 0)
            .Select(bit => $"{bit}");
    }
}
