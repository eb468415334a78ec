using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A command that may have to wait. It goes on only when the simulation says so, on its thread: else one seed
/// would have many histories.</summary>
internal sealed class PendingCall : SynchronizationContext
{
    private readonly Queue<(SendOrPostCallback Go, object? State)> _ready = new();
    private readonly SimulatedNode _node;
    private readonly int _life;
    private Task<string>? _reply;

    public PendingCall(SimulatedNode node, string[] command)
    {
        (_node, _life) = (node, node.Life);
        var connection = new KeyspaceConnection(1, node.Keyspace, SimulatedModules.Table);
        Post(_ => _reply = connection.StartArguments(command), null);
    }

    /// <summary>Whether its node has gone; unless it had answered, it has not run.</summary>
    public bool IsLost => !_node.IsUp || _node.Life != _life;

    public override void Post(SendOrPostCallback d, object? state) => _ready.Enqueue((d, state));

    /// <summary>Runs it as far as it gets.</summary>
    /// <returns>The reply; null while it waits.</returns>
    public string? GoOn()
    {
        SynchronizationContext? outer = Current;
        SetSynchronizationContext(this);
        try
        {
            while (_ready.TryDequeue(out (SendOrPostCallback Go, object? State) next))
            {
                next.Go(next.State);
            }
        }
        finally
        {
            SetSynchronizationContext(outer);
        }

        return _reply!.IsCompleted ? _reply.GetAwaiter().GetResult() : null;
    }
}
