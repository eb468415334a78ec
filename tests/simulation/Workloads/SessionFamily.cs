using System.Globalization;

namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>
/// Hashes with a sliding TTL of two days. A session never lacks a TTL, never outlasts its last renewal, and keeps every
/// field that a renewal has seen until that renewal ends.
/// </summary>
internal sealed class SessionFamily() : Family("session")
{
    private const long TtlMilliseconds = 2 * 86_400_000;

    /// <summary>More than two clocks differ.</summary>
    private const long SkewMilliseconds = 60_000;

    private const string UpdateIfPresent =
        "if redis.call('EXISTS', KEYS[1]) == 1 then redis.call('HSET', KEYS[1], 'seen', ARGV[1]) end";

    /// <summary>The fields that each renewal saw, by the field that it added.</summary>
    private readonly Dictionary<string, string[]> _renewed = [];

    public override void Step(Client client, string key)
    {
        // What the node shows now may not be what a later command of the transaction finds.
        if (client.IsInTransaction)
        {
            return;
        }

        string[] shown = [.. Show(client.Node, key)];
        switch (client.Random.Next(10))
        {
            case 0 when MayDelete(key):
                client.Run(_ => client.Note(OperationKind.Delete, key, shown: shown), "DEL", key);
                break;
            case < 5:
                client.Run("EVAL", UpdateIfPresent, "1", key, client.Unique);
                break;
            default:
                Renew(client, key, shown);
                break;
        }
    }

    public override string? Check(SimulatedNode node, Oracle oracle, string key)
    {
        Operation[] renewals = [.. oracle.Operations.Where(o => o.Kind == OperationKind.Write && o.Key == key)];
        long end = long.Parse(node.Run("PEXPIRETIME", key).AsSpan(1), CultureInfo.InvariantCulture);

        // A node whose clock was set back shifts the times that it is given.
        if (end == -1 || (end > 0 && !Array.Exists(renewals, renewal => Math.Abs(renewal.Amount - end) < SkewMilliseconds)))
        {
            return $"{key} ends at {end}, which no renewal set";
        }

        long now = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        HashSet<string> undeleted = oracle.WritesOf(key).Must;
        string[] lost =
        [
            .. renewals.Where(renewal => renewal.Amount > now + SkewMilliseconds && undeleted.Contains(renewal.Text))
                .SelectMany(renewal => _renewed[renewal.Text].Append(renewal.Text))
                .Where(undeleted.Contains)
                .Except(Show(node, key)),
        ];
        return lost.Length == 0 ? null : $"{key} lacks the renewed fields {string.Join(',', lost)}";
    }

    public override IEnumerable<string> Show(SimulatedNode node, string key) =>
        ReplyText.Read(node.Run("HKEYS", key)).Texts;

    private void Renew(Client client, string key, string[] shown)
    {
        string field = "e" + client.Unique;
        long end = client.Node.Time.GetUtcNow().ToUnixTimeMilliseconds() + TtlMilliseconds;
        _renewed[field] = shown;
        client.RunTogether(
        [
            () => client.Run("HSET", key, field, "1"),
            () => client.Run(
                _ => client.Note(OperationKind.Write, key, field, end),
                "PEXPIREAT", key, end.ToString(CultureInfo.InvariantCulture)),
        ]);
    }
}
