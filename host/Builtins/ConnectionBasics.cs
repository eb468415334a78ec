using Marekvs.Abstractions.Commands;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Builtins;

/// <summary>PING, ECHO, SELECT, QUIT and RESET.</summary>
internal static class ConnectionBasics
{
    /// <summary>The command that chooses a database.</summary>
    public const string SelectName = "SELECT";

    public static Reply Ping(in CommandCall call)
    {
        if (call.Args.Count > 2)
        {
            return Reply.Error("ERR wrong number of arguments for 'ping' command"u8);
        }

        if (call.Writer.ProtocolVersion == 2 && ((Session)call.Session).IsSubscribed)
        {
            // Among messages, the answer looks like one.
            call.Writer.Array(2);
            call.Writer.Bulk("pong"u8);
            call.Writer.Bulk(call.Args.Count == 2 ? call.Args[1] : default);
            return Reply.Written;
        }

        return call.Args.Count == 2 ? Reply.Bulk(call.Args[1]) : Reply.Simple("PONG"u8);
    }

    public static Reply Echo(in CommandCall call) => Reply.Bulk(call.Args[1]);

    /// <summary>Chooses a database: for the connection, or, in a transaction or a script, for the commands that follow.
    /// What a transaction has chosen last stays when it has ended, see <see cref="TransactionQueue"/>.</summary>
    public static Reply Select(in CommandCall call)
    {
        if (!DatabaseNumber.TryParse(call.Args[1], call.Keyspace.Databases, out int database, out Reply error))
        {
            return error;
        }

        if (call.Keyspace.Database is null)
        {
            ((Session)call.Session).Database = database;
        }
        else
        {
            call.Keyspace.Database = database;
        }

        return Reply.Ok;
    }

    public static Reply Quit(in CommandCall call)
    {
        ((Session)call.Session).CloseAfterReply();
        return Reply.Ok;
    }

    public static Reply Reset(in CommandCall call)
    {
        var session = (Session)call.Session;
        if (session.IsReplica)
        {
            return Reply.Error("ERR can only reset normal client connections"u8);
        }

        session.Clients.RemoveMonitor(session);
        session.IsMonitor = false;
        session.Name = "";
        session.Database = 0;
        session.NoTouch = false;
        session.NoEvict = false;
        session.IsImporting = false;
        session.State = session.State.Clear();
        session.Transaction.End();
        session.Clients.Messages.Leave(session);
        session.Clients.Tracking.Stop(session);
        session.Flags &= SessionFlags.CloseAfterReply;
        session.Clients.Users.Reset(session);
        call.Writer.ProtocolVersion = 2;

        // What was pushed before comes before, so that after the answer the client sees replies alone.
        session.TakePushes();
        call.Writer.Simple("RESET"u8);
        return Reply.Written;
    }
}
