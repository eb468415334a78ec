using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>The part of a call that cursors over elements in memory depend on.</summary>
internal interface ICursorContext
{
    /// <summary>The kind with a tag, or null.</summary>
    RecordKind? KindOf(byte tag);

    /// <summary>Whether a record is visible and within its own deadline.</summary>
    bool IsSeen(in RecordState state);
}
