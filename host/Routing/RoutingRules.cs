using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Routing;

/// <summary>Which commands run at the soft owner of their keys, and which partition that is.</summary>
internal static class RoutingRules
{
    /// <summary>The partition whose soft owner is to run a command: that of its first key, which is the one that
    /// something is taken from.</summary>
    /// <returns>False when it has no keys, or they cannot be told.</returns>
    public static bool TryFindPartition(CommandSpec command, CommandArgs args, out ushort partition)
    {
        partition = 0;
        KeySpec keys = command.Keys;
        int first = keys.First;
        if (keys.Finder is not null)
        {
            var found = new List<int>();
            first = keys.TryFind(args, found) && found.Count > 0 ? found[0] : 0;
        }

        if (first == 0 || first >= args.Count)
        {
            return false;
        }

        partition = KeyAddress.PartitionOf(args[first]);
        return true;
    }

    /// <summary>Whether a command has one key, whatever its arguments are.</summary>
    public static bool HasOneKey(CommandSpec command) =>
        command.Keys is { Finder: null, HasUnnamed: null, First: > 0 } keys && keys.Last == keys.First;

    /// <summary>The partition of such a command; null for all others.</summary>
    public static ushort? OnlyPartitionOf(CommandSpec command, CommandArgs args) =>
        HasOneKey(command) ? KeyAddress.PartitionOf(args[command.Keys.First]) : null;

    /// <summary>Adds the partitions that a command looks at before it writes. One whose keys cannot be told has a
    /// mistake, and looks at nothing.</summary>
    /// <param name="command">The row.</param>
    /// <param name="args">The command.</param>
    /// <param name="isInTransaction">Whether it cannot be asked of one key after the other.</param>
    /// <param name="looked">Receives the partitions.</param>
    public static void Look(CommandSpec command, CommandArgs args, bool isInTransaction, ref LookedAt looked)
    {
        bool looksAtAll = ReferenceEquals(command.Routing, CommandRouting.AllKeys) ||
            (isInTransaction && ReferenceEquals(command.Routing, CommandRouting.FirstWithSome));
        if (!looksAtAll)
        {
            if (TryFindPartition(command, args, out ushort partition))
            {
                looked.Add(partition);
            }

            return;
        }

        AddAll(command, args, ref looked);
    }

    /// <summary>Adds the partitions of all keys of a command; none when they cannot be told.</summary>
    private static void AddAll(CommandSpec command, CommandArgs args, ref LookedAt looked)
    {
        var keys = new List<int>();
        if (!command.Keys.TryFind(args, keys))
        {
            return;
        }

        foreach (int key in keys)
        {
            looked.Add(KeyAddress.PartitionOf(args[key]));
        }

        // A script that names no keys may need none; see SessionCalls for one that does.
        if (command.Keys.HasUnnamed?.Invoke(args) == true)
        {
            looked.AddUnknown();
        }
    }

    /// <summary>Adds the partitions that a transaction looks at before it writes: those of the commands that would run
    /// at the soft owner by themselves, of watched keys, and of those that are both read and written: LRANGE and LTRIM
    /// together take elements away. What else is in it may have keys anywhere.</summary>
    public static void Look(Transaction commands, Func<CommandSpec, CommandArgs, bool> looks, ref LookedAt looked)
    {
        LookedAt all = default;
        for (int i = 0; i < commands.Count; i++)
        {
            if (looks(commands.CommandAt(i), commands.ArgsAt(i)))
            {
                Look(commands.CommandAt(i), commands.ArgsAt(i), isInTransaction: true, ref all);

                // Only as a whole could it be taken back when a script comes upon other keys.
                if (commands.CommandAt(i).Has(CommandFlags.RunsCommands))
                {
                    all.AddUnknown();
                }
            }
        }

        AddReadAndWritten(commands, ref all);
        foreach (KeyWatch watch in commands.Watches)
        {
            if (watch.IsChanged)
            {
                return;
            }

            if (commands.Writes)
            {
                all.Add(KeyAddress.PartitionOf(watch.Name));
            }
        }

        looked = all;
    }

    /// <summary>Adds the partitions of keys that a transaction both reads and writes.</summary>
    public static void AddReadAndWritten(Transaction commands, ref LookedAt looked)
    {
        List<ushort> read = PartitionsOf(commands, CommandFlags.ReadOnly);
        if (read.Count == 0)
        {
            return;
        }

        foreach (ushort written in PartitionsOf(commands, CommandFlags.Write))
        {
            if (read.Contains(written))
            {
                looked.Add(written);
            }
        }
    }

    private static List<ushort> PartitionsOf(Transaction commands, CommandFlags use)
    {
        var partitions = new List<ushort>();
        var keys = new List<int>();
        for (int i = 0; i < commands.Count; i++)
        {
            keys.Clear();
            CommandArgs args = commands.ArgsAt(i);
            bool isFound = commands.CommandAt(i).Has(use) && commands.CommandAt(i).Keys.TryFind(args, keys);
            for (int j = 0; isFound && j < keys.Count; j++)
            {
                partitions.Add(KeyAddress.PartitionOf(args[keys[j]]));
            }
        }

        return partitions;
    }

    /// <summary>Whether a command, or the transaction that runs, may use keys of several partitions: those that it looks at
    /// included, which may be only watched.</summary>
    public static bool SpansPartitions(SessionTransaction transaction, CommandSpec command, CommandArgs args, LookedAt looked)
    {
        LookedAt used = looked;
        AddUsed(command, args, ref used);
        for (int i = 0; transaction.IsRunning && i < transaction.Commands.Count; i++)
        {
            AddUsed(transaction.Commands.CommandAt(i), transaction.Commands.ArgsAt(i), ref used);
        }

        return used.IsSeveral;
    }

    private static void AddUsed(CommandSpec command, CommandArgs args, ref LookedAt used)
    {
        if (OnlyPartitionOf(command, args) is { } only)
        {
            used.Add(only);
        }
        else if (command.Has(CommandFlags.WholeKeyspace))
        {
            used.AddUnknown();
        }
        else
        {
            AddAll(command, args, ref used);
        }
    }

    /// <summary>Whether access rules apply while a command, or one of the transaction that runs, is under way: it runs others, or
    /// may use keys that it does not name.</summary>
    public static bool NeedsRules(Session session, CommandEntry entry) => session.Transaction.IsRunning
        ? session.Transaction.Entries.Any(queued => queued.Spec.Has(CommandFlags.RunsCommands) || queued.Spec.Keys.HasUnnamed is not null)
        : entry.Spec.Has(CommandFlags.RunsCommands);

    /// <summary>Begins to bring what a command, or each of a transaction that runs, needs from other nodes.</summary>
    /// <returns>Null when nothing is missing.</returns>
    public static Task? Prepare(SessionTransaction transaction, CommandSpec command, CommandArgs args)
    {
        if (!transaction.IsRunning)
        {
            return command.Preparation?.Invoke(args);
        }

        List<Task>? all = null;
        for (int i = 0; i < transaction.Commands.Count; i++)
        {
            if (transaction.Commands.CommandAt(i).Preparation?.Invoke(transaction.Commands.ArgsAt(i)) is { } one)
            {
                (all ??= []).Add(one);
            }
        }

        return all is null ? null : Task.WhenAll(all);
    }
}
