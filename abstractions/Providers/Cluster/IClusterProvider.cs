using Marekvs.Abstractions.Messaging;
using Microsoft.Extensions.Logging;

namespace Marekvs.Abstractions.Cluster;

/// <summary>Opens a cluster of one make. Found by <c>MarekvsPlugin</c>, chosen by name in <c>modules.json</c>.</summary>
public interface IClusterProvider
{
    /// <summary>The name configuration uses.</summary>
    string Name { get; }

    /// <summary>The settings the provider knows.</summary>
    IReadOnlyList<ProviderSetting> Settings { get; }

    /// <summary>Whether there can be other nodes; see <see cref="ICluster.IsDistributed"/>. Asked before it is open.
    /// </summary>
    bool IsDistributed => true;

    /// <summary>Joins, or stands alone.</summary>
    /// <param name="context">This node and the face it shows the cluster.</param>
    /// <returns>The open cluster; the caller disposes it.</returns>
    /// <exception cref="ClusterException">It cannot be opened; the message says what to do.</exception>
    ICluster Open(ClusterContext context);

    /// <summary>Validates the settings as a whole: before the node starts, and before its TLS options change.</summary>
    /// <param name="settings">Every declared setting.</param>
    /// <param name="requiresTls">Whether peers must present a certificate.</param>
    /// <returns>The error and its remedy, or null.</returns>
    string? Validate(ProviderSettings settings, bool requiresTls) => null;
}

/// <summary>What a cluster provider gets.</summary>
/// <param name="Replica">The face this node shows the cluster.</param>
/// <param name="Settings">Every declared setting.</param>
/// <param name="Directory">A directory of this provider's own, kept across restarts.</param>
/// <param name="Time">The clock.</param>
/// <param name="Random">Where chance comes from; not for secrets.</param>
/// <param name="Logger">Where the provider reports.</param>
public sealed record ClusterContext(
    IReplica Replica, ProviderSettings Settings, string Directory, TimeProvider Time, Random Random, ILogger Logger)
{
    /// <summary>A file that the host creates in <see cref="Directory"/> before a node first starts from a backup. A provider
    /// that acts on it deletes it.</summary>
    public const string RestoredFileName = "restored";

    /// <summary>A file that the provider creates in <see cref="Directory"/> when the node has been removed from its
    /// cluster. At the next start the host sets all data aside, the provider's included.</summary>
    public const string RemovedFileName = "removed";

    /// <summary>The only file that the host then leaves in <see cref="Directory"/>.</summary>
    public const string ReturningFileName = "returning";

    /// <summary>Where messages from other nodes are delivered.</summary>
    public MessageHub Messages { get; init; } = new();

    /// <summary>Runs commands that came to other nodes; null where none are taken.</summary>
    public ICommandExecutor? Executor { get; init; }

    /// <summary>Lets the host learn from the connected nodes what is no data. A node that has caught up with them calls
    /// it, and serves once it has ended.</summary>
    public Func<Task> CatchUp { get; init; } = static () => Task.CompletedTask;

    /// <summary>How connections between nodes are to be encrypted now; gives null while they are not. It changes while the
    /// node runs.</summary>
    public Func<PeerTls?> Tls { get; init; } = static () => null;

    /// <summary>The heap's share of the node's memory budget, by which a provider sizes its buffers. It can change while the node runs.</summary>
    public Func<long> HeapBytes { get; init; } = static () => HeapRoom.OfProcess.Capacity;
}

/// <summary>The cluster cannot be opened.</summary>
/// <param name="message">Why, and what to do.</param>
/// <param name="inner">What it came from.</param>
public sealed class ClusterException(string message, Exception? inner = null) : Exception(message, inner);
