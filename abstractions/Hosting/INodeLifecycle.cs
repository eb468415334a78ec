namespace Marekvs.Abstractions.Hosting;

/// <summary>Starts and stops with the node. Like all extension points, it is implemented by a module, or by another class that the
/// module's assembly exports.</summary>
public interface INodeLifecycle
{
    /// <summary>Called once the data is open and before clients are served, in the order of the configured modules. A node of a
    /// cluster may still be catching up. An exception stops the node.</summary>
    /// <param name="stopping">Cancelled when the node is asked to stop.</param>
    Task StartAsync(CancellationToken stopping);

    /// <summary>Called in reverse order after a successful start, when clients and background jobs have ended and the data is still
    /// open.</summary>
    Task StopAsync();
}
