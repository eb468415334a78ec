namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Time series that any node seals at any time: a sample is there, with its value, unless somebody who had seen it has deleted it.</summary>
internal sealed class SeriesFamily() : Family("series")
{
    private const int SamplesPerAdd = 10;

    private long _adds;

    public override void Step(Client client, string key)
    {
        int chance = client.IsInTransaction ? 0 : client.Random.Next(100);
        string[] shown = chance >= 88 ? [.. Show(client.Node, key)] : [];
        switch (chance)
        {
            case < 40:
                Add(client, key);
                break;
            case < 88:
                client.Run("TS.SEAL", key);
                break;
            case < 98 when shown.Length > 0:
                string[] range = [.. shown.Skip(client.Random.Next(shown.Length)).Take(client.Random.Next(1, 9))];
                client.Run(_ => Array.ForEach(range, one => client.Note(OperationKind.Remove, key, one, shown: shown)), "TS.DEL", key, range[0], range[^1]);
                break;
            case >= 98 when MayDelete(key):
                client.Run(_ => client.Note(OperationKind.Delete, key, shown: shown), "DEL", key);
                break;
        }
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key) => ElementFamily.Compare(oracle, key, [.. Show(node, key)]);

    /// <summary>The timestamps. A value that was added twice shows too.</summary>
    public override IEnumerable<string> Show(SimulatedNode node, string key) =>
        ReplyText.Read(node.Run("TS.RANGE", key, "-", "+")).Parts.Select(static row => $"{row.Parts[0].Number}{(row.Parts[1].Text == "1" ? "" : "=" + row.Parts[1].Text)}");

    /// <summary>Some samples go into the past.</summary>
    private void Add(Client client, string key)
    {
        long first = (_adds++ * SamplesPerAdd) + (client.Random.Next(4) == 0 ? 0 : 1_000_000_000);
        client.RunTogether(Enumerable.Range(0, SamplesPerAdd).Select(i => $"{first + i}").Select(timestamp => (Action)(() => client.Run(
            _ => client.Note(OperationKind.Write, key, timestamp), "TS.ADD", key, timestamp, "1", "ON_DUPLICATE", "SUM"))));
    }
}
