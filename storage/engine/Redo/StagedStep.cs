using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>One run of a command in a staged transaction, or the transaction itself.</summary>
/// <param name="Depth">The number of commands that are running.</param>
/// <param name="Events">The number of notifications before it.</param>
/// <param name="Undos">The number of <see cref="KeyspaceCall.OnTakeBack"/> actions before it.</param>
internal sealed record StagedStep(int Depth, int Events = 0, int Undos = 0)
{
    /// <summary>The keys on which it has a layer.</summary>
    public List<StagedSlot> Written { get; } = [];

    public bool IsReading { get; init; }

    /// <summary>See <see cref="KeyspaceCall.IsSliced"/>.</summary>
    public bool IsSliced { get; init; }

    /// <summary>Whether its handler expects to read the keys as they were before it.</summary>
    public bool HidesOwnWrites { get; init; }

    /// <summary>See <see cref="KeyspaceCall.HasRunInSlices"/>.</summary>
    public bool HasRunInSlices { get; init; }

    /// <summary>Whether it has written an element whose deadline has passed, as RESTORE can.</summary>
    public bool HasWrittenExpired { get; set; }

    /// <summary>Whether the handler has asked for a sliced run or, from that, for an ordinary one.</summary>
    public bool RunsAgain { get; set; }
}
