using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Host.Connections;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Host.Builtins;

/// <summary>
/// MULTI, EXEC, DISCARD, WATCH and UNWATCH. The dispatcher queues commands and runs them; what gets here is what begins
/// and ends a transaction, and what comes where none is.
/// </summary>
internal sealed class TransactionModule : IModule
{
    private const CommandFlags Common = NoScript | Loading | Stale | NoQueue;

    /// <inheritdoc/>
    public string Name => "transactions";

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddCommands(
            "transactions",
            Row("MULTI", 1, Common | AllowBusy | Connection | Fast, Multi, "1.2.0", "O(1)",
                "Begins a transaction: commands are queued until EXEC."),
            Row("EXEC", 1, Common | SkipSlowlog, Exec, "1.2.0", "Depends on the commands queued.",
                "Runs the queued commands atomically."),
            Row("DISCARD", 1, Common | AllowBusy | Connection | Fast, Discard, "2.0.0",
                "O(N) where N is the number of commands queued.",
                "Discards the queued commands."),
            Row("WATCH", -2, Common | AllowBusy | Fast, KeySpec.All.Used(KeyUse.RO), Watch, "2.2.0",
                "O(1) for every key.",
                "Aborts the next transaction if any of the keys changes."),
            Row("UNWATCH", 1, NoScript | AllowBusy | Loading | Stale | Connection | Fast, Unwatch, "2.2.0", "O(1)",
                "Stops watching all keys."));
    }

    private static Reply Multi(in CommandCall call)
    {
        var session = (Session)call.Session;
        if ((session.Flags & SessionFlags.Queues) != 0)
        {
            return Reply.Error("ERR MULTI calls can not be nested"u8);
        }

        session.Transaction.Begin();
        return Reply.Ok;
    }

    /// <summary>An EXEC that has nothing to run.</summary>
    private static Reply Exec(in CommandCall call)
    {
        SessionTransaction transaction = ((Session)call.Session).Transaction;
        if (!transaction.HasFailed)
        {
            return Reply.Error("ERR EXEC without MULTI"u8);
        }

        transaction.End();
        return Reply.Error("EXECABORT Transaction discarded because of previous errors."u8);
    }

    private static Reply Discard(in CommandCall call)
    {
        var session = (Session)call.Session;
        if ((session.Flags & SessionFlags.Queues) == 0)
        {
            return Reply.Error("ERR DISCARD without MULTI"u8);
        }

        session.Transaction.End();
        return Reply.Ok;
    }

    private static Reply Watch(in CommandCall call)
    {
        var session = (Session)call.Session;
        if ((session.Flags & SessionFlags.Queues) != 0)
        {
            return Reply.Error("ERR WATCH inside MULTI is not allowed"u8);
        }

        HashSet<byte[]> unwatched = new(BytesComparer.Instance);
        for (int i = 1; i < call.Args.Count; i++)
        {
            unwatched.Add(call.Keyspace.StoredNameOf(call.Keyspace.OpenToRead(call.Args[i])));
        }

        unwatched.RemoveWhere(session.Transaction.Commands.IsWatching);
        var watches = new List<KeyWatch>();
        for (int i = 1; i < call.Args.Count; i++)
        {
            Key key = call.Keyspace.OpenToRead(call.Args[i]);
            if (unwatched.Remove(call.Keyspace.StoredNameOf(key)) && call.Keyspace.Watch(key) is { } watch)
            {
                watches.Add(watch);
            }
        }

        session.Transaction.Watch(watches);
        return Reply.Ok;
    }

    private static Reply Unwatch(in CommandCall call)
    {
        var session = (Session)call.Session;
        if (!session.Transaction.IsRunning)
        {
            session.Transaction.Commands.Unwatch();
        }

        return Reply.Ok;
    }
}
