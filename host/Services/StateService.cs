using Marekvs.Abstractions.Services;
using Marekvs.Host.Builtins;

namespace Marekvs.Host.Services;

internal sealed class StateService(ServerContext server) : INodeState, INodeDrain, INodeShutdown
{
    public event Action? Changed;

    public string Version => NodeVersion.Marekvs;

    public string RedisVersion => ConnectionAccess.RedisVersion;

    public string RunId => server.RunId;

    public DateTimeOffset StartedAt => server.StartedAt;

    public TimeSpan Uptime => server.Uptime;

    public int Restarts { get; set; }

    public bool IsOpen => server.IsOpen;

    public (long TotalBytes, long DoneBytes) Recovery => IsOpen ? (0, 0) : (server.Opening.TotalBytes, server.Opening.DoneBytes);

    public bool IsLoading => server.Clients.Refusal.StartsWith("LOADING"u8);

    public bool IsReady => server.Lifetime.IsReady;

    public bool IsDraining => server.Lifetime.IsDraining;

    public bool IsStopping => server.Lifetime.IsStopping;

    public CancellationToken StopRequested => server.Lifetime.StopRequested;

    public string Handover => server.Drain.Handover;

    public bool IsConfirmed => server.Drain.IsConfirmed;

    public string Checkpoint => server.Drain.Checkpoint;

    public void Begin() => server.Drain.Begin(server.LeaveClusterAsync, () => server.Keyspace.CheckpointAsync());

    public void RequestStop(bool waitsForReplicas)
    {
        if (!waitsForReplicas)
        {
            server.Live.ShutdownSeconds = 0;
        }

        server.Lifetime.RequestStop();
    }

    public void RaiseChanged() => Changed?.Invoke();
}
