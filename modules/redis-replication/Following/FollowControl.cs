using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.Replicas;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>Keeps the node as the order in force wants it: a replica or not, and with a <see cref="Follower"/> where the
/// order names this node.</summary>
internal sealed class FollowControl
{
    private static readonly TimeSpan RefusalLogInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly ReplicationNode _server;
    private readonly FollowOrders _orders;
    private readonly ILogger _logger;
    private bool _hasBegun;
    private Job? _job;
    private long _refusalLoggedAt;

    public FollowControl(ReplicationNode server, ISharedMaps maps, ILogger logger)
    {
        ISharedMap map = maps.Open(FollowOrders.MapName);
        (_server, _orders, _logger) = (server, new FollowOrders(server, map, Obey), logger);
        map.OnChange(Obey);
        server.Replica.Changed = Obey;
    }

    /// <summary>The current order if this node holds its link; otherwise null.</summary>
    public FollowOrder? OwnOrder => _orders.Current is { } order && order.Node == Node ? order : null;

    private int Node => _server.Settings.Read<int>("node.id");

    /// <summary>Whether a failure is that of the disk to keep an order.</summary>
    public static bool IsOfDisk(Exception e) => e is SharedMapException or IOException or UnauthorizedAccessException;

    /// <summary>The data is open, and nothing of it has been removed for its age yet.</summary>
    public void Open() => Obey();

    /// <summary>The node is about to serve.</summary>
    public void Begin()
    {
        Task setting = ObeySettingAsync();
        _ = _server.Jobs.Run(_ => Task.WhenAny(setting));
        _hasBegun = true;
        Obey();
    }

    /// <summary>REPLICAOF with a master.</summary>
    /// <returns>Ends when the connected nodes know; null when this node follows that master already.</returns>
    public Task? Follow(ServerAddress master, bool isOfSetting = false)
    {
        long? database = _server.Replica.Database < 0 ? null : _server.Replica.Database;
        if (_job is { Ended.IsCompleted: false, Stop.IsCancellationRequested: false, Order: var running } &&
            (running.Master, running.OnlyDatabase) == (master, database))
        {
            return null;
        }

        _logger.LogInformation("Now a replica of {Master}", master);
        return _orders.Give(new FollowOrder(ReplicationHistory.NewId(), master, database, Node, isOfSetting));
    }

    /// <summary>A Sentinel's REPLICAOF after a failover. It can change the master of an order, but never start following.
    /// </summary>
    /// <returns>As <see cref="Follow"/> does.</returns>
    public Task? Redirect(FollowOrder order, ServerAddress master)
    {
        if (order.Master == master)
        {
            return null;
        }

        _logger.LogInformation("A Sentinel redirects replication from {Former} to {Master}", order.Master, master);
        return _orders.Redirect(order, master);
    }

    public void LogSentinelRefusal(string sentinel, ServerAddress master)
    {
        if (_refusalLoggedAt == 0 || _server.Time.GetElapsedTime(_refusalLoggedAt) >= RefusalLogInterval)
        {
            _refusalLoggedAt = _server.Time.GetTimestamp();
            _logger.LogWarning(
                "Refused to become a replica of {Master} for the Redis Sentinel at {Sentinel}, which still sends its clients to " +
                "that server. Run SENTINEL REMOVE on every Sentinel", master, sentinel);
        }
    }

    /// <summary>REPLICAOF NO ONE. On a node alone it has happened when this returns.</summary>
    public async Task EndAsync()
    {
        if (_orders.Current is not { } order)
        {
            return;
        }

        if (_server.Cluster.IsDistributed && _job is { } job)
        {
            // No node takes a client's write before it has the master's last.
            await job.Stop.CancelAsync();
            await job.Ended;
            await _server.Writes.WhenOnPeersAsync(_server.State.StopRequested);
        }

        LogEnd(order);
        await _orders.End(order);
    }

    private void LogEnd(FollowOrder order) => _logger.Log(
        _orders.IsLoading ? LogLevel.Warning : LogLevel.Information, "No longer a replica of {Master}{Remark}",
        order.Master, _orders.IsLoading ? "; its data was only partly loaded" : "");

    /// <summary>A setting that is forgotten in a file must not wipe out, at some later start, what has become the
    /// database: it counts once.</summary>
    private async Task ObeySettingAsync()
    {
        try
        {
            if (ServerAddress.Parse(_server.Settings.Read<string>("replica.of")) is { } master)
            {
                await _orders.CatchUpAsync(_server.State.StopRequested);
                if (!_orders.WasSetTo(master))
                {
                    await (Follow(master, isOfSetting: true) ?? Task.CompletedTask);
                }
                else if (_orders.Current?.Master != master)
                {
                    _logger.LogWarning(
                        "Ignoring the configured master {Master}: a REPLICAOF command ended replication from it", master);
                }
            }
            else if (OwnOrder is { IsOfSetting: true } order)
            {
                LogEnd(order);
                await _orders.Unset(order);
            }
        }
        catch (Exception e) when (IsOfDisk(e))
        {
            _logger.LogError("Cannot apply the configured master: {Reason}", e.Message);
        }
    }

    private void Obey()
    {
        lock (_lock)
        {
            FollowOrder? order = _orders.Current;
            Job? former = _job;
            if (former?.Order != order)
            {
                former?.Stop.Cancel();
                _job = null;
            }

            _server.Mode.SetMaster(order is not null, _server.Replica.IsReadOnly);
            if (_hasBegun && order?.Node == Node)
            {
                _job ??= Start(order, former);
            }

            _server.Replica.Status = order is null
                ? null
                : new ReplicaStatus(order.Master, order.Node, _orders.IsLoading, _orders.IsLinked(order), _job is null ? null : _job.Monitor.Read);
        }

        if (_hasBegun)
        {
            _server.Mode.RefreshBans();
        }

        if (_server.Replica.Status is { IsLoading: true })
        {
            // They keep what they have until all is here, and are not emptied with this node.
            _server.Replicas.History.Backlog?.Close("this node loads the data of its master");
        }
    }

    private void SetLinked(FollowOrder order, bool isLinked)
    {
        _server.Mode.RefreshBans();
        try
        {
            if (_server.Cluster.IsDistributed && _orders.IsLinked(order) != isLinked)
            {
                _ = _orders.SetLinked(order, isLinked);
            }
        }
        catch (SharedMapException e)
        {
            _logger.LogWarning("Cannot share the master link status with other nodes: {Reason}", e.Message);
        }
    }

    private Job Start(FollowOrder order, Job? former)
    {
        var monitor = new LinkMonitor(_server.Time, _logger) { SetLinked = isLinked => SetLinked(order, isLinked) };
        var stop = new CancellationTokenSource();
        return new Job(order, monitor, stop, _server.Jobs.Run(async shutdown =>
        {
            await using CancellationTokenRegistration stopping = shutdown.Register(stop.Cancel);
            try
            {
                return await RunAsync(order, former?.Ended, monitor, stop.Token);
            }
            catch (Exception e) when (IsOfDisk(e))
            {
                monitor.Report($"{e.Message}; send REPLICAOF again, or REPLICAOF NO ONE");
                return null;
            }
        }));
    }

    private async Task<FollowState?> RunAsync(FollowOrder order, Task<FollowState?>? former, LinkMonitor monitor, CancellationToken stop)
    {
        SetLinked(order, isLinked: false);

        // A master that has taken another's place may know where that one was.
        string directory = _server.DataDirectory;
        FollowState? from = former is null ? null : await former;
        from ??= FollowState.Take(directory) is { } kept && kept.Order.Id == order.Id
            ? kept
            : throw new IOException("replication was started with a different data directory");
        FollowState reached = await Task.Factory.StartNew(
            () => new Follower(_server, _orders, order, monitor).Run(from, stop),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (_server.State.IsStopping && _orders.Current == order)
        {
            await _server.Writes.WhenSyncedAsync();
            reached.Save(directory);
        }

        return reached;
    }

    private sealed record Job(FollowOrder Order, LinkMonitor Monitor, CancellationTokenSource Stop, Task<FollowState?> Ended);
}
