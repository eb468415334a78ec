namespace Marekvs.Abstractions.Services;

/// <summary>Statistics of the client connections, beyond those of <see cref="INodeStatistics"/>.</summary>
public interface IClientStatistics
{
    /// <summary>The largest input buffer and the largest unsent output among the clients, in bytes.</summary>
    (long Input, long Output) LargestBuffers { get; }

    /// <summary>The traffic over the last few seconds.</summary>
    (double Input, double Output) BytesPerSecond { get; }

    /// <summary>The number of pipelines, and of the commands in them.</summary>
    (long Commands, long Count) Pipelines { get; }

    /// <summary>What <c>CLIENT PAUSE</c> holds back (none, write or all), and for how much longer.</summary>
    (string Actions, TimeSpan Left) Pause { get; }

    /// <summary>The clients that use client-side caching.</summary>
    int Tracking { get; }

    /// <summary>The clients that watch a key.</summary>
    int Watching { get; }

    /// <summary>The number of error replies.</summary>
    long ErrorReplies { get; }

    /// <summary>The number of ACL denials for each reason: auth, cmd, key, channel, db and tls_cert.</summary>
    IReadOnlyList<(string Reason, long Count)> Denials { get; }

    /// <summary>The clients that have been active within a time.</summary>
    int CountActive(TimeSpan within);
}
