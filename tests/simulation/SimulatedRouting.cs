using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Cluster.Coordination;
using Marekvs.Cluster.Gossip.Routing;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Simulation.Tests;

/// <summary>Hosts the real routing and handoff on a simulated node. As their synchronization context, it runs all their asynchronous
/// work in the node's ticks. They start at first use, so that simulations without routed calls have no handoff traffic.</summary>
internal sealed class SimulatedRouting : SynchronizationContext, IRoutingHost, ICommandExecutor, IDisposable
{
    private readonly Queue<Action> _work = new();
    private readonly RoutedTraffic _traffic;
    private readonly PeerExecutor _executor;
    private readonly Lazy<CallRouter> _router;
    private Coordinators? _coordinators;

    public SimulatedRouting(SimulatedNode node, SimulationOptions options, Queue<Outgoing> outbox)
    {
        _traffic = new RoutedTraffic(node.Number, this, new RoutingOptions(), node.Replicator, outbox, wake: static () => { });
        var context = new RoutingContext(node.Keyspace, this, new RoutingRules(options.Routing), node.Time, NullLogger.Instance);
        Requests = new PeerRequests(() => node.View, () => node.Keyspace.JournalPositions.End, node.Time);
        Requests.Connect(_traffic);
        _executor = new PeerExecutor(context, Requests);
        _router = new(() =>
        {
            node.Keyspace.Context.Cluster.Leads = partition => Protocol.Owners.Of(partition) == node.Number;
            return new CallRouter(_executor, _coordinators = new Coordinators(context, _traffic, node.Region));
        });
    }

    public RoutingProtocol Protocol => _traffic.Protocol;

    public PeerRequests Requests { get; }

    public CallRouter Router => _router.Value;

    public bool IsGlobal => _coordinators?.IsGlobal == true;

    /// <summary>The clients that have commands in progress.</summary>
    public List<RoutedClient> Busy { get; } = [];

    /// <summary>Selects requests that this node refuses.</summary>
    public Func<RoutedCommand, bool> Refuses { get; set; } = static _ => false;

    IEnumerable<IRoutedSession> IRoutingHost.Clients => Busy;

    ReadOnlySpan<byte> IRoutingHost.BusyError => default;

    bool IRoutingHost.HasRedisReplicas => false;

    /// <summary>The node learns of a cluster-wide value of <c>routing.global</c>.</summary>
    public void ChangePrefixes(GlobalPrefixes prefixes)
    {
        _ = Router;
        Run(() => _coordinators!.ChangePrefixes(prefixes));
    }

    public void Tick(long now)
    {
        do
        {
            while (_work.TryDequeue(out Action? work))
            {
                Run(work);
            }

            _traffic.TakeTold(now);
        }
        while (_work.Count > 0);
    }

    /// <summary>Runs something now, and its continuations in later ticks.</summary>
    public void Run(Action work)
    {
        SynchronizationContext? outer = Current;
        SetSynchronizationContext(this);
        try
        {
            work();
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    public override void Post(SendOrPostCallback d, object? state) => _work.Enqueue(() => d(state));

    public void Dispose()
    {
        if (_router.IsValueCreated)
        {
            Router.Dispose();
        }
    }

    IExecution ICommandExecutor.Start(RoutedCommand command, IExecutionListener listener)
    {
        _ = Router;
        IExecution? execution = null;
        Run(() => execution = _executor.Start(Refuses(command) ? new RoutedCommand([]) : command, listener));
        return execution!;
    }

    CommandSpec? IRoutingHost.Find(CommandArgs args) => SimulatedModules.Table.Find(CommandLine.ToText(args));

    IAccessRules? IRoutingHost.ParseRules(ReadOnlySpan<byte> rules) => null;

    void IRoutingHost.ReadAhead(IRoutedSession client, ReadOnlySpan<byte> input, Func<Call, bool> accept) => ((RoutedClient)client).ReadAhead(accept);

    void IRoutingHost.Queue(IThreadPoolWorkItem work) => _work.Enqueue(work.Execute);
}
