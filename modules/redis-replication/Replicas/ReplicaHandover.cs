using Marekvs.Abstractions.Services;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>A node that stops lets its Redis replicas have its last write, within <c>shutdown-timeout</c>: one of them may be
/// about to take over.</summary>
internal sealed class ReplicaHandover(ReplicationNode server, ILogger logger)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    private readonly long _began = server.Time.GetTimestamp();

    /// <summary>SHUTDOWN NOW takes the time away, also while it runs.</summary>
    private bool HasTime => server.Time.GetElapsedTime(_began).TotalSeconds < server.Config.ReadNumber("shutdown-timeout");

    public async Task RunAsync()
    {
        if (server.Replicas.Links.Count == 0 || !HasTime)
        {
            return;
        }

        logger.LogInformation("Pausing writes until the replicas have caught up");
        server.Connections.PauseWrites();
        await CatchUpAsync();

        // A pause does not hold what was under way, such as a write that waits for the disk.
        List<IClientSession> clients = [.. server.Clients.All.Where(static session => !session.IsReplica)];
        clients.ForEach(static client => client.CloseWhenIdle());
        await WaitWhileAsync(() => clients.Exists(client => server.Clients.Find(client.Id) is not null));
        foreach (ReplicaLink link in await CatchUpAsync())
        {
            logger.LogWarning("Replica {Address} has not confirmed the last changes", link.Session.RemoteAddress);
        }
    }

    /// <returns>Those for which there was no time.</returns>
    private async Task<List<ReplicaLink>> CatchUpAsync()
    {
        Task<long> reading = server.Replicas.ReadOffsetAsync();
        await WaitWhileAsync(() => !reading.IsCompleted);
        long offset = reading.IsCompleted ? await reading : long.MaxValue;
        List<ReplicaLink> findLagging() => [.. server.Replicas.Links.Where(link => link.IsShortOf(offset))];
        server.Replicas.AskAbout(offset);
        await WaitWhileAsync(() => findLagging().Count > 0);
        return findLagging();
    }

    private async Task WaitWhileAsync(Func<bool> holds)
    {
        while (HasTime && holds())
        {
            await Task.Delay(LookEvery, server.Time);
        }
    }
}
