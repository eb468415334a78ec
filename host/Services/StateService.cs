using Marekvs.Abstractions.Services;
using Marekvs.Host.Builtins;
using Marekvs.Host.Connections;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class StateService(NodeRun run, NodeLifetime lifetime, NodeDrain drain, NodeKeyspace data, NodeCluster cluster, ClientRegistry clients)
    : INodeState, INodeDrain, INodeShutdown
{
    public event Action? Changed;

    public string Version => NodeVersion.Marekvs;

    public string RedisVersion => ConnectionAccess.RedisVersion;

    public string RunId => run.Id;

    public DateTimeOffset StartedAt => run.StartedAt;

    public TimeSpan Uptime => run.Uptime;

    public int Restarts { get; set; }

    public bool IsOpen => data.IsOpen;

    public (long TotalBytes, long DoneBytes) Recovery => IsOpen ? (0, 0) : (data.Opening.TotalBytes, data.Opening.DoneBytes);

    public bool IsLoading => clients.Refusal.StartsWith("LOADING"u8);

    public bool IsReady => lifetime.IsReady;

    public bool IsDraining => lifetime.IsDraining;

    public bool IsStopping => lifetime.IsStopping;

    public CancellationToken StopRequested => lifetime.StopRequested;

    public string Handover => drain.Handover;

    public bool IsConfirmed => drain.IsConfirmed;

    public string Checkpoint => drain.Checkpoint;

    public void Begin() => drain.Begin(cluster.DrainAsync, () => data.Keyspace.CheckpointAsync());

    public void RequestStop(bool waitsForReplicas)
    {
        if (!waitsForReplicas)
        {
            clients.Settings.ShutdownSeconds = 0;
        }

        lifetime.RequestStop();
    }

    public void RaiseChanged() => Changed?.Invoke();
}
