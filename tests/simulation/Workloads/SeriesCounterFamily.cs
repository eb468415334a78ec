namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Time series that count, and that any node seals at any time: the last sample is the sum of the increments
/// that no delete has seen.</summary>
internal sealed class SeriesCounterFamily() : Family("gauge")
{
    private const int IncrementsPerStep = 8;

    private long _steps;

    public override void Step(Client client, string key)
    {
        int chance = client.IsInTransaction ? 0 : client.Random.Next(100);
        if (chance >= 97 && MayDelete(key))
        {
            client.Run(_ => client.Note(OperationKind.Delete, key), "DEL", key);
            return;
        }

        if (chance >= 50)
        {
            client.Run("TS.SEAL", key);
            return;
        }

        // Several steps share a timestamp.
        string timestamp = $"{_steps++ / 4}";
        client.RunTogether(Enumerable.Repeat<Action>(
            () => client.Run(
                _ => client.Note(OperationKind.Count, key, amount: 1), "TS.INCRBY", key, "1", "TIMESTAMP", timestamp),
            IncrementsPerStep));
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key)
    {
        long found = ReplyText.Read(node.Run("TS.GET", key)).Parts is [_, var value] ? value.Number : 0;
        (long least, long most) = oracle.CountOf(key);
        return found >= least && found <= most ? null : $"{key} is {found}, not within {least}..{most}";
    }
}
