using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The part of a call that cursors over elements in memory depend on.</summary>
internal interface ICursorContext
{
    /// <summary>The kind with a tag, or null.</summary>
    RecordKind? KindOf(byte tag);

    /// <summary>Whether a record is visible and within its own deadline.</summary>
    bool IsSeen(in RecordState state);
}
