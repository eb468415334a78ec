namespace Marekvs.Abstractions.Services;

/// <summary>Statistics of the client connections, beyond those of <see cref="INodeStatistics"/>.</summary>
public interface IClientStatistics
{
    /// <summary>The traffic over the last few seconds.</summary>
    (double Input, double Output) BytesPerSecond { get; }

    /// <summary>The number of pipelines, and of the commands in them.</summary>
    (long Commands, long Count) Pipelines { get; }

    /// <summary>What <c>CLIENT PAUSE</c> holds back (none, write or all), and for how much longer.</summary>
    (string Actions, TimeSpan Left) Pause { get; }

    /// <summary>The clients that use client-side caching.</summary>
    int Tracking { get; }

    /// <summary>The number of error replies.</summary>
    long ErrorReplies { get; }

    /// <summary>The number of ACL denials for each reason: auth, cmd, key, channel, db and tls_cert.</summary>
    IReadOnlyList<(string Reason, long Count)> Denials { get; }

    /// <summary>Looks at each client once.</summary>
    /// <param name="activeWithin">How recent a command makes its client count as active.</param>
    ClientCensus TakeCensus(TimeSpan activeWithin);
}

/// <summary>Figures over all clients.</summary>
public readonly struct ClientCensus
{
    /// <summary>The largest input buffer, in bytes.</summary>
    public long LargestInput { get; init; }

    /// <summary>The largest unsent output, in bytes.</summary>
    public long LargestOutput { get; init; }

    /// <summary>The clients that have subscriptions.</summary>
    public int Subscribed { get; init; }

    /// <summary>The clients that watch a key.</summary>
    public int Watching { get; init; }

    /// <summary>The clients that are active.</summary>
    public int Active { get; init; }
}
