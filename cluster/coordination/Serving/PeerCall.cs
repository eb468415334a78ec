using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>A decoded and validated call of a peer's client. The peer has applied the ACL rules that depend only on arguments.</summary>
internal sealed class PeerCall(RoutedCommand request)
{
    private CommandSpec? _command;
    private ArgumentRange[] _ranges = [];
    private readonly Transaction? _transaction = request.IsTransaction ? new Transaction() : null;

    /// <summary>Creates a call of this node itself.</summary>
    public PeerCall(CommandSpec command, IReadOnlyList<byte[]> args, int database)
        : this(new RoutedCommand(RoutedArguments.Write(args))) =>
        (_command, _ranges, Database) = (command, RoutedArguments.Read(Request.Arguments)[0], database);

    public RoutedCommand Request => request;

    public Call Call => new(_command!, new CommandArgs(request.Arguments, _ranges), _transaction);

    public int Database { get; private set; }

    public IAccessRules? AccessRules { get; private set; }

    /// <summary>Null if any node may run it. The wire does not tell the global coordinator from that of partition 0.</summary>
    public Destination? Destination { get; private set; } = request.Partition is { } partition ? new(Role.PartitionCoordinator, partition) : null;

    /// <summary>The read set for a coordinator, and all partitions for a replica.</summary>
    public CallPartitions Partitions { get; private set; }

    /// <summary>Whether it is known to need the global coordinator. A script without keys is only sent there as a precaution.</summary>
    public bool NeedsGlobal { get; private set; }

    /// <summary>Whether it is one command of constant or logarithmic cost. Extra arguments may be a count or more elements.</summary>
    public bool IsFast => _transaction is null && _command!.Has(CommandFlags.Fast) && _ranges.Length == Math.Abs(_command.Arity);

    /// <returns>Null if it does not decode, or is not a call that nodes forward.</returns>
    public static PeerCall? TryRead(RoutedCommand request, RoutingContext context)
    {
        var call = new PeerCall(request);
        try
        {
            return call.TryDecode(context) && call.TryPlace(context.Rules) ? call : null;
        }
        catch (RecordFormatException)
        {
            return null;
        }
    }

    private bool TryDecode(RoutingContext context)
    {
        IReadOnlyList<ArgumentRange[]> commands = RoutedArguments.Read(request.Arguments, out IReadOnlyList<ExpectedKey> watched);
        foreach (ArgumentRange[] ranges in commands)
        {
            var args = new CommandArgs(request.Arguments, ranges);
            bool isHeader = args.Count == 2 && args[0] is [(byte)'@', ..];
            if (!(isHeader ? TryReadHeader(args[0], args[1], context) : TryAdd(context.Host.Find(args), args, ranges)))
            {
                return false;
            }
        }

        foreach (ExpectedKey key in watched)
        {
            _transaction?.Add(key);
        }

        return _command is not null;
    }

    private bool TryReadHeader(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, RoutingContext context)
    {
        if (name.SequenceEqual(RoutedArguments.As))
        {
            return (AccessRules = context.Host.ParseRules(value)) is not null;
        }

        if (name.SequenceEqual(RoutedArguments.In) && DatabaseNumber.TryParse(value, context.Keyspace.Databases, out int database, out _))
        {
            Database = database;
            return true;
        }

        bool isForReplica = name.SequenceEqual(RoutedArguments.ToReplica);
        if ((isForReplica || name.SequenceEqual(RoutedArguments.ToCrossRegion)) &&
            RedisNumber.TryParseInt64(value, out long partition) && partition is >= 0 and < Limits.Partitions)
        {
            Destination = new(isForReplica ? Role.Replica : Role.CrossRegionCoordinator, (ushort)partition);
            return true;
        }

        return false;
    }

    private bool TryAdd(CommandSpec? command, CommandArgs args, ArgumentRange[] ranges)
    {
        if (command?.Accepts(args.Count) != true || !(_transaction is null ? _command is null : TransactionParts.Goes(command, args)))
        {
            return false;
        }

        (_command, _ranges) = (command, ranges);
        _transaction?.Add(command, args);
        return true;
    }

    /// <summary>Checks that the call belongs to the role that it is addressed to.</summary>
    private bool TryPlace(RoutingRules rules)
    {
        Call call = Call;
        if (Destination is not { } to)
        {
            return _transaction is null && (RoutingRules.CountsAcknowledgements(call.Command) || RoutingRules.RunsOnEveryNode(call.Command));
        }

        if (to.Role == Role.Replica)
        {
            Partitions = rules.PartitionsOf(call);
            return Partitions.Contains(to.Partition) && RoutingRules.CanRunAtReplica(call);
        }

        CallPartitions readSet = rules.ReadSetOf(call);
        NeedsGlobal = readSet.SpansCoordinators;
        readSet.HasUnknown |= call.IsScript && readSet.IsEmpty;
        (Partitions, Destination) = (readSet, to with { Home = readSet.Home });
        return (_transaction is not null || call.Command.Routing?.AppliesTo(call.Args) == true) &&
            (readSet.Contains(to.Partition) || (to.RegionalPartition == Coordination.Destination.Global.Partition && !readSet.IsEmpty));
    }
}
