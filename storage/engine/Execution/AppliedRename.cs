using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>
/// A <see cref="ClusterRename"/> in a change that is not concluded yet. Moved elements keep their old dots until then, because a rollback
/// could not restore those of the elements that were loaded or rewritten meanwhile.
/// </summary>
/// <param name="Record">Its record.</param>
/// <param name="Source">The old key.</param>
/// <param name="Destination">The new one, which may be the same.</param>
/// <param name="FirstStep">The first of its undo steps.</param>
/// <param name="EndStep">The step after its last.</param>
/// <param name="Restamp">For the collection that has moved; null for a value.</param>
internal sealed record AppliedRename(RenameRecord Record, KeyEntry Source, KeyEntry Destination, int FirstStep, int EndStep, Restamp? Restamp)
{
    private readonly Collection? _elements = Restamp is null ? null : Destination.Elements;
    private readonly long? _generation = Destination.Elements?.Generation;

    /// <summary>The deadline that has moved.</summary>
    public long Deadline { get; } = Destination.Deadline;

    /// <summary>The type that has moved.</summary>
    public required KeyType? Type { get; init; }

    /// <summary>Whether a collection is the one that has moved, and has not been emptied since.</summary>
    public bool HasMoved(Collection? elements) => elements is not null && elements == _elements && elements.Generation == _generation;

    /// <summary>Gives the elements their new dots. Of several renames of one collection, only the first to be completed does.</summary>
    public void Complete()
    {
        if (HasMoved(_elements))
        {
            _elements!.ReplaceRestamp(Restamp);
        }
    }
}
