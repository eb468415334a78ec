using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Observes the conflicts that this node's merges find. Any thread calls it under a key's lock, so it must be
/// fast, and must not throw or use the keyspace. A replay of the journal reports nothing.</summary>
public interface IConflictObserver
{
    /// <summary>A merge has found a conflict. A later report with the same ID repeats or updates it.</summary>
    /// <param name="conflict">The conflict.</param>
    void OnConflict(Conflict conflict);

    /// <summary>A write has arrived that undoes a conflict: one side had replaced or deleted its own value before it saw
    /// the other's.</summary>
    /// <param name="id">The conflict's ID, which may never have been reported.</param>
    void OnWithdrawn(ulong id);
}

/// <summary>An acknowledged write that a merge has discarded, or an exclusive result that two nodes gave.</summary>
public sealed class Conflict
{
    /// <summary>The same on every node that finds it.</summary>
    public required ulong Id { get; init; }

    /// <summary>What happened.</summary>
    public required ConflictKind Kind { get; init; }

    /// <summary>The key's <see cref="Records.StoredName"/>.</summary>
    public required byte[] Key { get; init; }

    /// <summary>The name of the losing write's key type.</summary>
    public required string Type { get; init; }

    /// <summary>The field, member, index or path; null if there is none.</summary>
    public byte[]? Element { get; init; }

    /// <summary>The discarded write, or one of the two exclusive ones.</summary>
    public required Dot Loser { get; init; }

    /// <summary>The other write; default if it has left no trace on this node, as a delete does.</summary>
    public Dot Winner { get; init; }

    /// <summary>The losing value, cut to <see cref="Limits.ConflictValueBytesMax"/>; null if it is not known.</summary>
    public byte[]? Value { get; init; }

    /// <summary>The length of the whole value.</summary>
    public int Length { get; init; }

    /// <summary>Its own expiry time in unix milliseconds, or <see cref="Cell.NoDeadline"/>.</summary>
    public long Deadline { get; init; } = Cell.NoDeadline;
}

/// <summary>The kinds of conflicts. The numbers are stored.</summary>
public enum ConflictKind
{
    /// <summary>Two different values were written concurrently, and one is hidden.</summary>
    Value = 0,

    /// <summary>Two writes with <c>NX</c> both succeeded.</summary>
    Lock = 1,

    /// <summary>An update went with a concurrent delete or replacement of what it changed.</summary>
    Update = 2,

    /// <summary>A value is hidden by another type under the same key.</summary>
    Type = 3,

    /// <summary>Two nodes removed the same element of a queue.</summary>
    Pop = 4,

    /// <summary>Two nodes delivered the same entry to consumers.</summary>
    Delivery = 5,
}
