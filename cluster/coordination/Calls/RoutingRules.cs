using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>Decides from its arguments whether a call needs a coordinator, and for which partitions.</summary>
internal sealed class RoutingRules(RoutingSettings settings)
{
    private volatile GlobalPrefixes _prefixes = settings.GlobalPrefixes;

    public RoutingSettings Settings => settings;

    /// <summary>Only the handoff protocol changes them.</summary>
    public GlobalPrefixes Prefixes { get => _prefixes; set => _prefixes = value; }

    /// <summary>Whether a command has one key, whatever its arguments are.</summary>
    public static bool HasOneKey(CommandSpec command) =>
        command.Keys is { Finder: null, HasUnnamed: null, First: > 0 } keys && keys.Last == keys.First;

    public static bool CountsAcknowledgements(CommandSpec command) => command.Name is "WAIT" or "WAITAOF";

    public static bool RunsOnEveryNode(CommandSpec command) => ReferenceEquals(command.Routing, CommandRouting.EveryNode);

    /// <summary>Whether a call depends only on data, and so can run at a replica.</summary>
    public static bool CanRunAtReplica(in Call call) => call.Transaction is { } transaction
        ? TransactionParts.MayGo(transaction, usesFences: true) && !transaction.Watches.Any(static watch => watch.IsChanged)
        : TransactionParts.Goes(call.Command, call.Args) && !call.Command.Has(CommandFlags.NoMulti | CommandFlags.NoQueue);

    /// <summary>Whether some calls of a command need other nodes before they run.</summary>
    public bool MayRoute(CommandSpec command) =>
        CountsAcknowledgements(command) || RunsOnEveryNode(command) || command.Preparation is not null ||
        (settings.RoutesCounters && command.Routing is { IsCounter: true }) ||
        (settings.RoutesDestructive && (command.Routing is not null || DeletesKeys(command) || command.Name == "EXEC"));

    /// <summary>Whether a single command needs a coordinator.</summary>
    public bool IsCoordinated(in Call call) => call.Command.Routing is { } routing &&
        routing.AppliesTo(call.Args) && (routing.OnlyCounts(call.Args)
            ? settings.IsCounterRouted(call.Args[call.Command.Keys.First])
            : settings.RoutesDestructive);

    /// <summary>Whether a single command is a delete such as DEL, which needs a lock on its keys.</summary>
    public bool IsPlainDelete(in Call call) =>
        settings.RoutesDestructive && DeletesKeys(call.Command) && !IsCoordinated(call);

    /// <summary>Whether, when sharded, a distributed lock serializes a coordinated call on any node of the region.</summary>
    public bool TakesLock(in Call call) => PartitionsOf(call) is { Count: > 1, OfGlobalKey: null } && (call.Transaction is not null ||
        !(call.Command.Has(CommandFlags.Blocking) || ReferenceEquals(call.Command.Routing, CommandRouting.FirstWithSome)));

    /// <summary>The partitions that a coordinated command, or any transaction, reads before it writes. Its other keys may be anywhere.
    /// </summary>
    public CallPartitions ReadSetOf(in Call call)
    {
        CallPartitions partitions = default;
        if (call.Transaction is not { } transaction)
        {
            AddReadSet(call, ref partitions);
            partitions.IsDivisible = ReferenceEquals(call.Command.Routing, CommandRouting.FirstWithSome);
            return partitions;
        }

        for (int i = 0; i < call.Count; i++)
        {
            if (IsCoordinated(call[i]))
            {
                AddReadSet(call[i], ref partitions);

                // A script that uses undeclared keys cannot be rolled back apart from its transaction.
                partitions.HasUnknown |= call[i].Command.Has(CommandFlags.RunsCommands);
            }
        }

        AddReadAndWritten(call, ref partitions);
        if (transaction.Writes)
        {
            AddWatched(transaction, ref partitions);
        }

        return transaction.Watches.Any(static watch => watch.IsChanged) ? default : partitions;
    }

    /// <summary>The partitions of all keys of a call, including watched ones.</summary>
    public CallPartitions PartitionsOf(in Call call)
    {
        CallPartitions partitions = default;
        for (int i = 0; i < call.Count; i++)
        {
            AddKeys(call[i], int.MaxValue, ref partitions);
            partitions.HasUnknown |= call[i].Command.Has(CommandFlags.WholeKeyspace);
        }

        if (call.Transaction is { } transaction)
        {
            AddWatched(transaction, ref partitions);
        }

        return partitions;
    }

    public CallPartitions PartitionsOf(ReadOnlySpan<byte> key)
    {
        CallPartitions partitions = default;
        Add(key, ref partitions);
        return partitions;
    }

    /// <summary>The indexes of a command's keys; none if its arguments are invalid.</summary>
    public static List<int> KeysOf(in Call call)
    {
        var keys = new List<int>();
        return call.Command.Keys.TryFind(call.Args, keys) ? keys : [];
    }

    private static bool DeletesKeys(CommandSpec command) =>
        command.OnlyDeletes && !command.Has(CommandFlags.WholeKeyspace);

    /// <summary>Most commands, such as LMOVE, take from their first key.</summary>
    private void AddReadSet(in Call call, ref CallPartitions partitions)
    {
        CommandRouting? routing = call.Command.Routing;
        bool readsAll = ReferenceEquals(routing, CommandRouting.AllKeys) || ReferenceEquals(routing, CommandRouting.FirstWithSome);
        AddKeys(call, readsAll ? int.MaxValue : 1, ref partitions);
    }

    private void AddKeys(in Call call, int most, ref CallPartitions partitions)
    {
        if (HasOneKey(call.Command))
        {
            Add(call.Args[call.Command.Keys.First], ref partitions);
            return;
        }

        var keys = new List<int>();
        if (call.Command.Keys.TryFind(call.Args, keys))
        {
            for (int i = 0; i < Math.Min(keys.Count, most); i++)
            {
                Add(call.Args[keys[i]], ref partitions);
            }

            partitions.HasUnknown |= most > 1 && call.Command.Keys.HasUnnamed?.Invoke(call.Args) == true;
        }
    }

    /// <summary>LRANGE and LTRIM together take elements away, although neither needs a coordinator alone.</summary>
    private void AddReadAndWritten(in Call call, ref CallPartitions partitions)
    {
        CallPartitions read = default;
        for (int i = 0; i < call.Count; i++)
        {
            if (call[i].Command.Has(CommandFlags.ReadOnly))
            {
                AddKeys(call[i], int.MaxValue, ref read);
            }
        }

        for (int i = 0; i < call.Count && read.Count > 0; i++)
        {
            foreach (int key in call[i].Command.Has(CommandFlags.Write) ? KeysOf(call[i]) : [])
            {
                if (read.Contains(KeyAddress.PartitionOf(call[i].Args[key])))
                {
                    Add(call[i].Args[key], ref partitions);
                }
            }
        }
    }

    private void AddWatched(Transaction transaction, ref CallPartitions partitions)
    {
        for (int i = 0; i < transaction.Watches.Count; i++)
        {
            Add(StoredName.ForClients(transaction.Watches[i].Name), ref partitions);
        }

        for (int i = 0; i < transaction.Expected.Count; i++)
        {
            Add(StoredName.ForClients(transaction.Expected[i].Name), ref partitions);
        }
    }

    private void Add(ReadOnlySpan<byte> key, ref CallPartitions partitions)
    {
        ushort partition = KeyAddress.PartitionOf(key);
        partitions.Add(partition);
        if (!(partitions.Prefixes ??= _prefixes).Match(key, out string? home))
        {
            return;
        }

        if (partitions.OfGlobalKey is null)
        {
            (partitions.OfGlobalKey, partitions.Home) = (partition, home);
        }

        partitions.HasSeveralHomes |= home != partitions.Home;
    }
}
