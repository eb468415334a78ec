using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>A keyspace on its way to being open: how far it is, how to give it up, and what can run meanwhile.</summary>
/// <param name="time">The clock.</param>
/// <param name="cancellation">Gives up: nothing is lost, the next start begins anew.</param>
public sealed class KeyspaceOpening(TimeProvider time, CancellationToken cancellation = default)
{
    private readonly OutsideCall _outside = new(data: null, context: null, random: null, time);
    private long _total;
    private long _done;

    /// <summary>Databases that clients may select.</summary>
    public int Databases
    {
        get => _outside.Databases;
        init => _outside.DatabasesToBe = value;
    }

    /// <summary>Bytes of the store to be migrated, and then of the journal to be replayed; 0 until they are known.</summary>
    public long TotalBytes => Volatile.Read(ref _total);

    /// <summary>How many of them are done.</summary>
    public long DoneBytes => Volatile.Read(ref _done);

    /// <summary>Runs a command that needs no data.</summary>
    /// <param name="command">Its row.</param>
    /// <param name="args">The command.</param>
    /// <param name="session">Who sent it.</param>
    /// <param name="writer">Receives the reply.</param>
    /// <param name="ticket">The session's ticket.</param>
    /// <returns>False when it has to wait for the data; nothing was written then.</returns>
    public bool TryExecute(
        CommandSpec command, CommandArgs args, ISession session, RespWriter writer, CallTicket ticket)
    {
        ArgumentNullException.ThrowIfNull(command);
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(ticket);
        if (command.Has(CommandFlags.WholeKeyspace) || command.Keys.Finder is not null || command.Keys.First > 0)
        {
            return false;
        }

        int mark = writer.Length;
        Reply reply = command.Handler(new CommandCall(command, args, _outside, writer, session, CallRetry.None));
        if (reply.Kind == ReplyKind.Wait || reply.IsError)
        {
            writer.RollBackTo(mark);
        }

        if (reply.Kind == ReplyKind.Wait)
        {
            return false;
        }

        writer.Write(reply);
        ticket.Finish();
        return true;
    }

    /// <summary>The migration or replay has come so far.</summary>
    /// <exception cref="OperationCanceledException">It shall not go on.</exception>
    internal void Advance(long done, long total)
    {
        Volatile.Write(ref _total, total);
        Volatile.Write(ref _done, done);
        cancellation.ThrowIfCancellationRequested();
    }
}
