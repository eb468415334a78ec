using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>Swaps databases on all nodes. Only a command with <see cref="CommandFlags.WholeKeyspace"/> may use it.</summary>
public interface IDatabaseSwaps
{
    /// <summary>Swaps two databases.</summary>
    /// <returns>Completes when the connected nodes have swapped them too.</returns>
    /// <exception cref="SharedMapException">Nothing has changed.</exception>
    Task Swap(int first, int second);

    /// <summary>The same for a transaction that has committed. If the swap cannot be stored, it holds on this node only.</summary>
    Task SwapCommitted(int first, int second);
}
