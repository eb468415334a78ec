using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Connections;
using Marekvs.Host.State;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

/// <summary>The nodes that ran a client's forwarded writes have counted those already; the smallest number holds.</summary>
internal sealed class WriteProgressService(NodeKeyspace data, NodeCluster cluster, TimeProvider time) : IWriteProgress
{
    private IJournalWitnesses? Journals => cluster.Current as IJournalWitnesses;

    public (long Having, long Synced, long Local) Count(in CommandCall call)
    {
        if (CannotKnow(call))
        {
            return default;
        }

        CallTicket? ticket = TicketOf(call.Session);
        long position = ticket?.JournalPosition ?? 0;
        (long having, long synced) = Journals?.Count(position, ticket?.LastPartition) ?? (0, 0);
        long local = data.Keyspace.IsSynced(position) ? 1 : 0;
        if (call.Session is not Session { Routing.Acknowledgements: { } elsewhere })
        {
            return (having, synced, local);
        }

        return position == 0
            ? (elsewhere.Having, elsewhere.Having, elsewhere.Local)
            : (Math.Min(having, elsewhere.Having), Math.Min(synced, elsewhere.Having), Math.Min(local, elsewhere.Local));
    }

    public long? PositionsOf(in CommandCall call) =>
        call.Session is Session session && !CannotKnow(call) && session.Routing.Acknowledgements?.HaveArrived(data.Keyspace.Streams) != false
            ? session.Ticket.JournalPosition + (session.Routing.Writes?.Values.Sum(static write => write.Position) ?? 0)
            : null;

    public Task? WhenAcknowledged() => Journals?.WhenGrown();

    public Task? Recount(ISession session) => session is Session { Routing.Acknowledgements: { WaitsHere: true } elsewhere }
        ? elsewhere.Recount((ICommandRouter)cluster.Current, time)
        : null;

    public Task? WhenSynced(ISession session) => TicketOf(session) is { } ticket ? data.Keyspace.WhenSynced(ticket.JournalPosition).AsTask() : null;

    public void RunAgainAfter(ISession session, Task? task)
    {
        if (task is not null && TicketOf(session) is { } ticket)
        {
            task.GetAwaiter().UnsafeOnCompleted(ticket.RunAgain);
        }
    }

    private static CallTicket? TicketOf(ISession session) => (session as IRoutedSession)?.Ticket;

    /// <summary>A transaction or script cannot ask other nodes. So it does not know what has become of writes that ran at one, nor,
    /// when it runs at one itself, of any.</summary>
    private static bool CannotKnow(in CommandCall call) => call.IsNested && call.Session is not Session { Routing.Writes: null };
}
