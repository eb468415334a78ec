using Marekvs.Abstractions.Services;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Services;

internal sealed class ClientService(ClientRegistry clients) : IClientDirectory, IReplicaConnections
{
    public IReadOnlyList<IClientSession> All => clients.Sessions;

    public IClientSession? Find(long id) => clients.Find(id);

    public ICommandBatch TransactionOf(IClientSession client) => new CommandBatch(((Session)client).Transaction.Commands);

    public bool TryReserve(long bytes) => clients.Memory.TryReserve(bytes);

    public void SetTracking(IClientSession client, bool isOn) => clients.Tracking.Switch((Session)client, isOn);

    public IReplicaConnection TakeOver(IClientSession client) => new ReplicaConnection((Session)client);

    public void PauseWrites() => clients.BeginPause(TimeSpan.MaxValue, PauseKind.Write);

    public void RetryWaits()
    {
        foreach (Session client in clients.Sessions.Where(static client => client.LastCommand?.Spec.Name == "WAIT"))
        {
            client.Ticket.RunAgain();
        }
    }

    private sealed class ReplicaConnection(Session session) : IReplicaConnection
    {
        public IClientSession Client => session;

        public Task Closed { get; } = session.BecomeReplica();

        public bool IsGone => session.IsGone;

        public bool IsKilled => session.IsKilled;

        public long InputBytes => session.Traffic.InputBytes;

        public TimeSpan StalledFor => session.Output.WaitingBytes > 0 ? session.Clients.Time.GetElapsedTime(session.Output.TakenAt) : TimeSpan.Zero;

        public async Task WhenSentAsync(CancellationToken cancellation)
        {
            await session.Pushes.WhenTaken().WaitAsync(cancellation);
            await session.Output.WhenTaken().WaitAsync(cancellation);
        }

        public void Kill() => session.Kill();
    }
}
