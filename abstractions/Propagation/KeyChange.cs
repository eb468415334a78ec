using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Propagation;

/// <summary>
/// Writes the commands that bring a Redis from what a key was to what it is, whoever changed it. Deletions, changes of
/// type and the time to live of a collection are told by the keyspace. Like a handler it may run several times.
/// </summary>
/// <param name="key">The key as it is now, to be read only. What is past its deadline shows until it is removed.</param>
/// <param name="change">What is different.</param>
/// <param name="commands">Receives the commands.</param>
/// <returns>False when that would take too many: replicas then copy all data anew.</returns>
public delegate bool ChangeWriter(Key key, KeyChange change, ReplicaCommands commands);

/// <summary>In what a key differs from the one that replicas have.</summary>
/// <param name="isNew">Whether they have none.</param>
/// <param name="elements">The elements that differ.</param>
/// <param name="patches">The parts of a single record that differ.</param>
public readonly struct KeyChange(bool isNew, IReadOnlyList<ElementChange> elements, IReadOnlyList<Range> patches)
{
    /// <summary>Whether replicas have nothing of the key: all its elements are listed then.</summary>
    public bool IsNew => isNew;

    /// <summary>The elements that differ, each once, those of a kind in its order.</summary>
    public IReadOnlyList<ElementChange> Elements => elements;

    /// <summary>The parts of a single record that differ; none when it was replaced, with its time to live.</summary>
    public IReadOnlyList<Range> Patches => patches;
}

/// <summary>An element that was added, changed or removed.</summary>
/// <param name="kind">Its record kind.</param>
/// <param name="name">Its name.</param>
public sealed class ElementChange(RecordKind kind, ReadOnlyMemory<byte> name)
{
    /// <summary>Its record kind.</summary>
    public RecordKind Kind => kind;

    /// <summary>Its name.</summary>
    public ReadOnlySpan<byte> Name => name.Span;

    /// <summary>Whether it was not there before.</summary>
    public bool IsAdded { get; init; }

    /// <summary>Whether it was there before and may have another place in the insertion order now.</summary>
    public bool IsMoved { get; init; }

    /// <summary>Whether it is there no longer.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>What it holds.</summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>What it held. Unless its kind has a merge function, that may be unknown, and is empty then.</summary>
    public ReadOnlyMemory<byte> PayloadBefore { get; init; }

    /// <summary>What increments add to the payload, if there are any.</summary>
    public CounterSum? Counter { get; init; }

    /// <summary>Its own deadline, or <see cref="Cell.NoDeadline"/>.</summary>
    public long Deadline { get; init; }

    /// <summary>See <see cref="ElementValue.Dot"/>.</summary>
    public Dot Dot { get; init; }

    /// <summary>What a reader sees of it.</summary>
    public ElementValue Value => new(Payload.Span, Counter.HasValue, Counter.GetValueOrDefault(), Deadline, Dot);
}
