using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>This node's recent writes and their timestamps, as needed for consistent reads without locks.</summary>
public interface IWriteHistory
{
    /// <summary>The node's clock.</summary>
    HybridClock Clock { get; }

    /// <summary>The timestamp up to which an origin's replication stream has been applied.</summary>
    /// <param name="origin">The origin, which may be this node's.</param>
    Stamp AppliedOf(Origin origin);

    /// <summary>Raises a vector to cover the multi-key writes that are visible in a key. Its partition must be frozen.</summary>
    /// <param name="key">The key.</param>
    /// <param name="transactions">The vector.</param>
    void FindTransactions(KeyName key, VersionVector transactions);

    /// <summary>Records a replica's <see cref="FindTransactions"/> for a cached key. Its partition must be frozen.</summary>
    /// <param name="key">The key.</param>
    /// <param name="transactions">The vector.</param>
    void AddTransactions(KeyName key, VersionVector transactions);

    /// <summary>Reads from the journal the writes to some keys that follow their positions and that a vector covers.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="cut">The vector.</param>
    /// <returns>Null if they are too large, are no longer in the journal, or came by a flush or anti-entropy repair.</returns>
    byte[]? ReadWrites(IReadOnlyList<KeyPosition> keys, VersionVector cut);

    /// <summary>Lets stream readers ask connected nodes for their progress, instead of waiting for the next heartbeat.</summary>
    /// <param name="ask">Called on any thread. It returns at once, and runs its argument when the nodes have answered.</param>
    void AskWritersWith(Action<Action> ask);
}
