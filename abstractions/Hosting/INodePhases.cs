namespace Marekvs.Abstractions.Hosting;

/// <summary>The phases of a node's start and stop in their order, for plugins that bring data in or out. Most need only
/// <see cref="INodeLifecycle"/>. An <see cref="IOException"/> before the node serves stops the start with its message.</summary>
public interface INodePhases
{
    /// <summary>The names of the shared maps that a node must have received from its cluster before it serves.</summary>
    IEnumerable<string> RequiredMaps => [];

    /// <summary>The data directory is locked, and nothing in it is open.</summary>
    void BeforeOpen()
    {
    }

    /// <summary>The journal is replayed, but no key has expired and the cluster is not open. Commands cannot run yet.</summary>
    void OnRecovered()
    {
    }

    /// <summary>Commands can run, and clients still get <c>LOADING</c>.</summary>
    Task LoadAsync() => Task.CompletedTask;

    /// <summary>The node is about to serve clients.</summary>
    void OnServing()
    {
    }

    /// <summary>The node has left its cluster, and clients are still connected. It must not throw.</summary>
    Task BeforeStopAsync() => Task.CompletedTask;
}
