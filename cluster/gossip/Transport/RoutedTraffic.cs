using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Routing;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>
/// Connects routing to the clients of this node and to what runs commands: what other threads have to say is queued for the
/// thread of the protocols, and what these have to say is given to tasks.
/// </summary>
internal sealed class RoutedTraffic : ICommandRouter, IRoutingSink
{
    private readonly ConcurrentQueue<Action<long>> _told = new();
    private readonly Dictionary<RoutedRun, IExecution> _executions = new(ReferenceEqualityComparer.Instance);
    private readonly ICommandExecutor? _executor;
    private readonly Action _wake;
    private Action _ownersChanged = () => { };
    private long _local;

    /// <param name="self">This node.</param>
    /// <param name="executor">Runs the commands of peers.</param>
    /// <param name="options">Timeouts and limits.</param>
    /// <param name="streams">The streams, whose protocol comes first.</param>
    /// <param name="outbox">Receives messages.</param>
    /// <param name="wake">Lets the thread of the protocols look up, from any thread.</param>
    public RoutedTraffic(ushort self, ICommandExecutor? executor, RoutingOptions options, IStreamProgress streams, Queue<Outgoing> outbox, Action wake)
    {
        (_executor, _wake) = (executor, wake);
        Protocol = new RoutingProtocol(self, options, this, streams, outbox);
    }

    public RoutingProtocol Protocol { get; }

    public IEnumerable<ClusterFigure> Figures =>
    [
        new("members_in_step", "Active members, including this node, that are connected and caught up in both directions.",
            Protocol.MembersInStep),
        new("routed_calls_total", "Commands forwarded to a coordinator.", Protocol.Calls.Sent),
        new("routed_calls_not_run_total", "Forwarded commands that the coordinator did not run.", Protocol.Calls.NotRun),
        new("routed_calls_in_doubt_total", "Forwarded commands whose coordinator was lost before it replied.", Protocol.Calls.InDoubt),
        new("routed_calls_early_total",
            "Forwarded commands answered before their writes were replicated to this node.", Protocol.Calls.Early),
        new("routed_calls_local_total",
            "Commands that ran locally because no coordinator was available.", Interlocked.Read(ref _local)),
        new("routed_calls", "Forwarded commands in flight.", Protocol.Calls.Count),
        new("routed_runs_total", "Commands run on behalf of other nodes.", Protocol.Runs.Started),
        new("routed_runs_refused_total", "Commands from other nodes that this node refused.", Protocol.Runs.Refused),
        new("routed_runs_early_total", "Commands from other nodes that ran before their client's earlier writes had arrived.",
            Protocol.Runs.Early),
        new("routed_runs", "Commands running on behalf of other nodes.", Protocol.Runs.Count),
    ];

    public IReadOnlyList<ushort> Peers => Protocol.Owners.Peers;

    public IReadOnlyList<ushort> RegionPeers => Protocol.Owners.RegionPeers;

    public ushort SoftOwnerOf(ushort partition, ushort except) => Protocol.Owners.Of(partition, except);

    public ushort CrossRegionCoordinatorOf(ushort partition, ushort except, string? home) => Protocol.Owners.AcrossRegions(partition, except, home);

    public IRoutedCall Send(ushort node, RoutedCommand command)
    {
        var call = new Call(this, node);
        Tell(now => call.Id = Protocol.Begin(call, node, command, now));
        return call;
    }

    public bool HasGap => Protocol.HasGap;

    public ushort CompleteReplicaOf(ushort partition) => Protocol.CompleteReplicaOf(partition);

    public void OnOwnersChange(Action changed) => _ownersChanged = changed;

    public void CountLocal() => Interlocked.Increment(ref _local);

    /// <summary>Lets the protocol take what was told; on its thread.</summary>
    public void TakeTold(long now)
    {
        while (_told.TryDequeue(out Action<long>? action))
        {
            action(now);
        }
    }

    void IRoutingSink.Run(RoutedRun run)
    {
        if (_executor is null)
        {
            Tell(_ => Protocol.Runs.End(run, reply: null, written: 0));
            return;
        }

        _executions[run] = _executor.Start(run.Command, new Listener(this, run));
    }

    void IRoutingSink.Stop(RoutedRun run, CallStop how) => _executions.GetValueOrDefault(run)?.Stop(how);

    bool IRoutingSink.IsLongRunning(RoutedRun run) => _executions.GetValueOrDefault(run) is { IsLongRunning: true };

    void IRoutingSink.OwnersChanged(CoordinatorPlacement owners) => _ownersChanged();

    private void Tell(Action<long> action)
    {
        _told.Enqueue(action);
        _wake();
    }

    private sealed class Call(RoutedTraffic traffic, ushort node) : IRoutedCall, IRoutedCaller
    {
        private readonly TaskCompletionSource<RoutedReply> _reply =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ushort Node => node;

        public Task<RoutedReply> Reply => _reply.Task;

        /// <summary>Known to the thread of the protocols only.</summary>
        public ulong Id { get; set; }

        public void Stop(CallStop how) => traffic.Tell(_ => traffic.Protocol.Calls.Stop(Id, how));

        public void Complete(RoutedReply reply) => _reply.SetResult(reply);
    }

    private sealed class Listener(RoutedTraffic traffic, RoutedRun run) : IExecutionListener
    {
        public void Waits() => traffic.Tell(_ => traffic.Protocol.Runs.Waits(run));

        public Task? Reserve(long bytes) => run.Replies.Reserve(run.Id, bytes);

        public void Ended(byte[]? reply, long journalPosition) => traffic.Tell(_ =>
        {
            traffic._executions.Remove(run);
            traffic.Protocol.Runs.End(run, reply, journalPosition);
        });
    }
}
