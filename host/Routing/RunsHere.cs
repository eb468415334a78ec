using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Routing;

/// <summary>
/// What runs on this node and looks before it writes, so that another node can begin to lead, or to own, behind it.
/// <para>A connection says that its command runs here before it looks who the owner is, and who has changed the owner
/// looks at the connections afterwards: one of the two sees the other. Commands pay for that with two plain writes,
/// since the barrier between write and look is left to who waits.</para>
/// </summary>
/// <param name="clients">The connections.</param>
internal sealed class RunsHere(ClientRegistry clients)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);

    private readonly ConcurrentDictionary<RoutedExecution, bool> _executions = new(ReferenceEqualityComparer.Instance);

    /// <summary>Lets connections that wait for keys look whether they are to wait elsewhere.</summary>
    public Action Reconsider { get; set; } = () => { };

    /// <summary>A command of another node's client begins.</summary>
    public void Begin(RoutedExecution execution) => _executions[execution] = true;

    /// <summary>It is over.</summary>
    public void End(RoutedExecution execution) => _executions.TryRemove(execution, out _);

    /// <summary>Waits until all that runs here now is over, or waits for keys elsewhere.</summary>
    public Task WhenOverAsync() => WaitAsync(static _ => true, static _ => true, isGivenBack: true);

    /// <summary>Waits until nothing runs here in some partitions that have another owner. What waits for keys looks who
    /// that is before it runs again.</summary>
    public Task WhenOverAsync(PartitionSet partitions) => WaitAsync(
        session => session is { Wait: not SessionWait.Keys, Routing.Keys: { IsSeveral: false } keys } &&
            partitions.Contains(keys.Partition),
        execution => !execution.WaitsForKeys && partitions.Contains(execution.Partition),
        isGivenBack: false);

    private async Task WaitAsync(Func<Session, bool> isAwaited, Func<RoutedExecution, bool> isRunAwaited, bool isGivenBack)
    {
        Interlocked.MemoryBarrierProcessWide();
        var connections = clients.Sessions.Where(session => session.Routing.IsHere).ToList();
        var executions = _executions.Keys.ToList();
        while (true)
        {
            if (isGivenBack)
            {
                // What waits for keys has had no effect, and goes where it is served now.
                executions.ForEach(execution => execution.Stop(CallStop.Abandon));
                Reconsider();
            }

            connections.RemoveAll(session => !session.Routing.IsHere || !isAwaited(session));
            executions.RemoveAll(execution => !_executions.ContainsKey(execution) || !isRunAwaited(execution));
            if (connections.Count == 0 && executions.Count == 0)
            {
                break;
            }

            await Task.Delay(Pause, clients.Time).ConfigureAwait(false);
        }
    }
}
