using System.Collections.Concurrent;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Commands;

/// <summary>Runs commands for handlers, on behalf of the clients whose calls they serve. Made before there are commands
/// and clients, because modules ask for it when they are made.</summary>
internal sealed class NestedCommands : INestedCommands
{
    // Not a ConcurrentBag: every thread that used it would keep its items, and so a stopped node, in memory.
    private readonly ConcurrentQueue<SessionCalls> _idle = [];
    private ClientRegistry? _clients;

    /// <summary>All commands.</summary>
    public CommandTable Table { get; private set; } = new([]);

    /// <summary>Who sends them.</summary>
    public ClientRegistry Clients => _clients!;

    /// <summary>Whether commands run that say they are not for scripts (DEBUG SET-DISABLE-DENY-SCRIPTS).</summary>
    public bool RunsEverything { get; set; }

    /// <summary>Gives it what it works with.</summary>
    /// <param name="table">All commands.</param>
    /// <param name="clients">All connections.</param>
    public void Open(CommandTable table, ClientRegistry clients) => (Table, _clients) = (table, clients);

    /// <inheritdoc/>
    public NestedCalls Begin(in CommandCall call)
    {
        var client = call.Session as Session;
        SessionCalls calls = client?.IdleCalls as SessionCalls ??
            (_idle.TryDequeue(out SessionCalls? idle) ? idle : new SessionCalls(this));
        client?.IdleCalls = null;
        calls.Start(call);
        return calls;
    }

    /// <summary>Takes back what has told all it had to tell.</summary>
    /// <param name="calls">It.</param>
    /// <param name="keeper">A client that may keep it, which takes no lock; null for none.</param>
    public void Return(SessionCalls calls, Session? keeper)
    {
        if (keeper is { IdleCalls: null })
        {
            keeper.IdleCalls = calls;
        }
        else
        {
            _idle.Enqueue(calls);
        }
    }
}
