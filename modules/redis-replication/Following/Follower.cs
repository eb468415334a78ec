using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>Carries out one REPLICAOF: begins one <see cref="FollowRound"/> after the other, until it is cancelled.</summary>
internal sealed class Follower(ReplicationNode server, FollowOrders orders, FollowOrder order, LinkMonitor monitor)
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>A file costs a master a fork: one that keeps being of no use is asked for ever more seldom.</summary>
    private static readonly TimeSpan PauseAfterFileMax = TimeSpan.FromMinutes(1);

    private readonly MasterSearch _search = new(order.Master);
    private TimeSpan _pause;

    private ServerAccess Access => new(server.Replica.User, server.Replica.Password, server.Replica.Timeout, server.Time, server.Tls);

    /// <summary>Takes its thread for as long as it runs.</summary>
    /// <param name="from">What the data is at first.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <returns>What the data is then.</returns>
    public FollowState Run(FollowState? from, CancellationToken cancellation)
    {
        Dictionary<string, StreamPosition> positions = from is not null && from.Order.OnlyDatabase == order.OnlyDatabase ? from.Positions : [];
        (monitor.LeftOut, monitor.ModuleAux) = (from?.LeftOut ?? 0, from?.ModuleAux ?? 0);
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                Task.Delay(_pause, server.Time, cancellation).GetAwaiter().GetResult();
                RunRound(positions, cancellation);
            }
#pragma warning disable CA1031 // Whatever a master brings about, the node goes on.
            catch (Exception e)
#pragma warning restore CA1031
            {
                monitor.Enter(LinkPhase.Connecting);
                bool isForeseen = e is IOException or InvalidDataException or OperationCanceledException or StorageException
                    or SharedMapException or UnauthorizedAccessException;
                if (!isForeseen)
                {
                    monitor.Logger.LogError(e, "Replication from the master failed; starting a full synchronisation");
                }

                if (!isForeseen || e is FullSyncException)
                {
                    positions.Clear();
                }

                monitor.Report(cancellation.IsCancellationRequested ? null : e.Message);
            }
        }

        return new FollowState(order, positions, monitor.LeftOut, monitor.ModuleAux);
    }

    private void RunRound(Dictionary<string, StreamPosition> positions, CancellationToken cancellation)
    {
        TimeSpan longer = (2 * _pause) + PauseMin;
        _pause = longer < PauseMax ? longer : PauseMax;

        // Another node may have ended it while this one was away.
        orders.CatchUpAsync(cancellation).GetAwaiter().GetResult();
        IReadOnlyList<Master> masters = _search.Find(Access, cancellation);
        LoopCheck.Run(server, _search.Histories, _search.MarekvsNodes);
        using var round = new FollowRound(server, masters, order.OnlyDatabase, monitor, cancellation)
        {
            Positions = positions,
            SetLoading = isLoading => orders.SetLoading(order, isLoading).Wait(cancellation),
        };
        try
        {
            round.Synchronize(Access);
        }
        catch when (round.HasAskedForFiles)
        {
            _pause = longer < PauseAfterFileMax ? longer : PauseAfterFileMax;
            throw;
        }

        if (_search.Doubt is { } doubt)
        {
            monitor.Logger.LogWarning("{Doubt}", doubt);
        }

        round.Follow(() =>
        {
            _pause = TimeSpan.Zero;

            // No stream tells of slots that go to a master which had none.
            if (masters[0].Slots.Length > 0 && !_search.Find(Access, cancellation).SequenceEqual(masters))
            {
                throw new IOException("slots have moved to other masters");
            }
        });
    }
}
