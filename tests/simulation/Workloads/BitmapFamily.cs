namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Long bitmaps, each made once: they have the bits that anybody set, and no others.</summary>
internal sealed class BitmapFamily() : Family("bitmap")
{
    private readonly HashSet<string> _made = [];

    public override void Step(Client client, string key)
    {
        if (_made.Add(key))
        {
            client.Run("SETBIT", key, "9000", "0");
        }
        else if (Exists(client.Node, key))
        {
            string bit = client.Unique;
            client.Run(_ => client.Note(OperationKind.Write, key, bit), "SETBIT", key, bit, "1");
        }
    }

    /// <summary>A flush takes along the bits that it has not seen.</summary>
    public override string? Check(SimulatedNode node, Oracle oracle, string key) =>
        oracle.HasFlushed ? null : ElementFamily.Compare(oracle, key, [.. Show(node, key)]);

    public override IEnumerable<string> Show(SimulatedNode node, string key)
    {
        string bytes = ReplyText.Read(node.Run("GET", key)).Text ?? "";
        return Enumerable.Range(0, 8 * bytes.Length)
            .Where(bit => (bytes[bit / 8] & (0x80 >> (bit % 8))) != 0)
            .Select(bit => $"{bit}");
    }

    private static bool Exists(SimulatedNode node, string key) => ReplyText.Read(node.Run("EXISTS", key)).Number == 1;
}
