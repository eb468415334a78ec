namespace Marekvs.Abstractions.Services;

/// <summary>The node's identity and its lifecycle state.</summary>
public interface INodeState
{
    /// <summary>Raised when the node starts or stops serving, and when the cluster's membership may have changed. Handlers must not block.</summary>
    event Action? Changed;

    /// <summary>The version of Marekvs.</summary>
    string Version { get; }

    /// <summary>The Redis version that the node reports.</summary>
    string RedisVersion { get; }

    /// <summary>Forty hexadecimal digits, new at each start.</summary>
    string RunId { get; }

    /// <summary>The time of the start.</summary>
    DateTimeOffset StartedAt { get; }

    /// <summary>The time since the start.</summary>
    TimeSpan Uptime { get; }

    /// <summary>How often this process has reopened its data after a storage failure.</summary>
    int Restarts { get; }

    /// <summary>Whether the data is open.</summary>
    bool IsOpen { get; }

    /// <summary>The journal bytes to replay, and those replayed so far; both are 0 once the data is open.</summary>
    (long TotalBytes, long DoneBytes) Recovery { get; }

    /// <summary>Whether clients get <c>LOADING</c>.</summary>
    bool IsLoading { get; }

    /// <summary>Whether clients should be sent here.</summary>
    bool IsReady { get; }

    /// <summary>Whether new connections are refused.</summary>
    bool IsDraining { get; }

    /// <summary>Whether the node is shutting down.</summary>
    bool IsStopping { get; }

    /// <summary>Cancelled when the node starts shutting down.</summary>
    CancellationToken StopRequested { get; }
}
