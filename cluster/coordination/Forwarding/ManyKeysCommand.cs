using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// A command of one of the forms <c>name key [key ...] timeout</c>, <c>name numkeys key [key ...] ...</c> and
/// <c>name timeout numkeys key [key ...] ...</c>, to be asked of some of its keys at a time.
/// </summary>
internal sealed class ManyKeysCommand
{
    private readonly CommandSpec _spec;
    private readonly byte[][] _args;
    private readonly int _first;
    private readonly byte[][] _keys;

    /// <summary>Copies a command.</summary>
    /// <param name="spec">Its row.</param>
    /// <param name="args">Its arguments.</param>
    /// <param name="keys">Which of them are keys: some that follow each other.</param>
    /// <param name="database">Its database.</param>
    public ManyKeysCommand(CommandSpec spec, CommandArgs args, List<int> keys, int database)
    {
        Database = database;
        _spec = spec;
        _args = new byte[args.Count][];
        for (int i = 0; i < args.Count; i++)
        {
            _args[i] = args[i].ToArray();
        }

        _first = keys[0];
        _keys = _args[_first..(_first + keys.Count)];
    }

    public IReadOnlyList<byte[]> Keys => _keys;

    public int Database { get; }

    /// <summary>Whether it waits when there is nothing.</summary>
    public bool Waits => _spec.Has(CommandFlags.Blocking);

    /// <summary>How long it waits in milliseconds, 0 for ever.</summary>
    /// <returns>False when that cannot be read.</returns>
    public bool TryReadTimeout(out long milliseconds) =>
        WaitTimeout.TryParseSeconds(_spec.Keys.Count == 0 ? _args[^1] : _args[1], 0, out milliseconds, out _);

    /// <summary>The command for each run of keys that have the same coordinator.</summary>
    public IEnumerable<PopPart> Divide(Coordinators coordinators, RoutingRules rules)
    {
        for (int from = 0, to; from < _keys.Length; from = to)
        {
            CallPartitions readSet = rules.PartitionsOf(_keys[from]) with { IsDivisible = true };
            Destination destination = coordinators.DestinationOf(readSet);
            ushort node = coordinators.CoordinatorOf(destination);
            for (to = from + 1; to < _keys.Length && PopPart.ReceiverOf(_keys[to], coordinators, rules) == (node, destination.Role, destination.Home); to++)
            {
                readSet.Add(rules.PartitionsOf(_keys[to])[0]);
            }

            yield return new PopPart(node, destination, readSet, Write(from, to, destination));
        }
    }

    private byte[] Write(int from, int to, Destination destination)
    {
        List<byte[]> args = [.. _args[.._first], .. _keys[from..to], .. _args[(_first + _keys.Length)..]];
        if (_spec.Keys.Count > 0)
        {
            args[_spec.Keys.Count] = Encoding.ASCII.GetBytes((to - from).ToString(CultureInfo.InvariantCulture));
        }

        return RoutedArguments.Write(args, Database, destination);
    }
}

/// <summary>The part of a multi-key pop for one coordinator.</summary>
internal readonly record struct PopPart(ushort Node, Destination Destination, CallPartitions ReadSet, byte[] Arguments)
{
    public static (ushort Node, Role Role, string? Home) ReceiverOf(ReadOnlySpan<byte> key, Coordinators coordinators, RoutingRules rules)
    {
        Destination destination = coordinators.DestinationOf(rules.PartitionsOf(key));
        return (coordinators.CoordinatorOf(destination), destination.Role, destination.Home);
    }
}
