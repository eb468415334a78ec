using Marekvs.Abstractions.Commands;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>A command, or a transaction with the command that runs it.</summary>
internal readonly ref struct Call(CommandSpec command, CommandArgs args, Transaction? transaction = null)
{
    public CommandSpec Command { get; } = command;

    public CommandArgs Args { get; } = args;

    public Transaction? Transaction { get; } = transaction;

    /// <summary>The number of commands that it runs.</summary>
    public int Count => Transaction?.Count ?? 1;

    /// <summary>Whether it is a script outside a transaction, and may write.</summary>
    public bool IsScript => Transaction is null && Command.Has(CommandFlags.RunsCommands) && Command.Routing is not null;

    public bool RunsCommands => Any(static command => command.Has(CommandFlags.RunsCommands));

    public bool IsReadOnly => !Any(static command => !command.Has(CommandFlags.ReadOnly));

    /// <summary>Whether access rules apply while it runs, because it runs other commands or uses keys that it does not name.</summary>
    public bool NeedsAccessRules => Any(static command => command.Has(CommandFlags.RunsCommands) || command.Keys.HasUnnamed is not null);

    /// <summary>One of the commands that it runs.</summary>
    public Call this[int index] => Transaction is null ? this : new Call(Transaction.CommandAt(index), Transaction.ArgsAt(index));

    /// <summary>Starts to fetch what its commands need from other nodes; null if nothing is missing.</summary>
    public Task? Prepare()
    {
        Task? all = null;
        for (int i = 0; i < Count; i++)
        {
            all = Work.Both(all, this[i].Command.Preparation?.Invoke(this[i].Args));
        }

        return all;
    }

    private bool Any(Func<CommandSpec, bool> test)
    {
        for (int i = 0; i < Count; i++)
        {
            if (test(this[i].Command))
            {
                return true;
            }
        }

        return false;
    }
}
