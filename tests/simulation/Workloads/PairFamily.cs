using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Two keys in different partitions, always written together: in the end they agree, and at any time where
/// nothing but streams brings them.</summary>
/// <param name="name">Of the keys.</param>
/// <param name="write">The commands that write a value, in one transaction when there are several.</param>
/// <param name="readA">Reads the value of one key.</param>
/// <param name="readB">Reads that of the other.</param>
internal sealed class PairFamily(string name, Func<string, string[][]> write, string[] readA, string[] readB) : Family(name)
{
    private readonly Dictionary<string, Dot> _written = [];
    private bool _wasHalfReplaced;
    private bool _isTorn;

    public override IEnumerable<string> Keys => [readA[1], readB[1]];

    public override void Step(Client client, string key)
    {
        string value = client.Unique;
        void note(ReplyText reply) =>
            _written[value] = new Dot(client.Node.Keyspace.Clock.Last, client.Node.Keyspace.Origin);

        _wasHalfReplaced |= Look(client.Node) is not null;
        client.RunTogether([() => Array.ForEach(write(value), command => client.Run(note, command))]);
    }

    public override string? Look(SimulatedNode node)
    {
        (string? a, string? b) = Read(node);
        return a == b ? null : $"of a pair written together, {Name}, one is {a}, the other {b}";
    }

    /// <summary>A comparison brings keys one by one. A flush in between deletes the half of a pair that it sees, and
    /// leaves the other; so it does when a write in between has replaced that half.</summary>
    public override void ExpectFlush(SimulatedNode node) => _isTorn |= _wasHalfReplaced || Look(node) is not null;

    public override string? Check(SimulatedNode node, Oracle oracle, string key)
    {
        (string? a, string? b) = Read(node);
        return _isTorn || IsLost(node, a) || IsLost(node, b) ? null : Look(node);
    }

    private (string? A, string? B) Read(SimulatedNode node) =>
        (ReplyText.Read(node.Run(readA)).Text, ReplyText.Read(node.Run(readB)).Text);

    /// <summary>Whether the node that wrote a value lost power before anybody had all of the write. A comparison may have
    /// brought one key of it by then.</summary>
    private bool IsLost(SimulatedNode node, string? value) =>
        value is not null && _written.TryGetValue(value, out Dot dot) && Keys.Any(key =>
            !node.Keyspace.Context.IsApplied(KeyAddress.PartitionOf(Encoding.Latin1.GetBytes(key)), dot));
}
