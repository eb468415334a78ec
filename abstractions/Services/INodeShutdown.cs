namespace Marekvs.Abstractions.Services;

/// <summary>Stops the node.</summary>
public interface INodeShutdown
{
    /// <summary>Starts a graceful shutdown, and returns at once.</summary>
    /// <param name="waitsForReplicas">Whether Redis replicas get <c>shutdown-timeout</c> to catch up.</param>
    void RequestStop(bool waitsForReplicas);
}
