using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Services;

/// <summary>Hands out this node's own writes in order, for point-in-time recovery. It requires the setting <c>archive.to</c> and open
/// data. The journal is retained for it up to <see cref="Limits.RetainedBytesMax"/>, and not on a full disk. Calls must not overlap.</summary>
public interface IJournalArchive
{
    /// <summary>Syncs the journal, and reads what follows the last confirmed part.</summary>
    /// <exception cref="IOException">The journal failed.</exception>
    JournalPart Read();

    /// <summary>The part that was read last is archived. This survives a restart.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void Confirm();
}

/// <summary>Consecutive writes of one node. With the parts before it, it has all writes between <see cref="After"/> and <see cref="Through"/>.</summary>
public sealed class JournalPart
{
    /// <summary>Counts the confirmed parts. A part that is read again keeps its number, and may have more entries.</summary>
    public uint Sequence { get; init; }

    /// <summary>Whether the data directory has had no earlier writes.</summary>
    public bool IsFirst { get; init; }

    /// <summary>The <see cref="Through"/> of the part before, or a later timestamp if the journal was truncated in between.</summary>
    public Stamp After { get; init; }

    /// <summary>No later part has a write up to this timestamp.</summary>
    public Stamp Through { get; init; }

    /// <summary>The clock when it was read; no entry is newer.</summary>
    public Stamp Newest { get; init; }

    /// <summary>Whether it ended at its size limit.</summary>
    public bool HasMore { get; init; }

    /// <summary>The entries, as in <see cref="IPartitionSnapshot.ReadEntries"/>.</summary>
    public ReadOnlyMemory<byte> Entries { get; init; }

    /// <summary>The timestamps of the entries that flush a database or all of them.</summary>
    public IReadOnlyList<Stamp> Flushes { get; init; } = [];

    /// <summary>The writes of other nodes that arrived meanwhile, which their archives should have.</summary>
    public IReadOnlyList<(Origin Writer, Stamp First, Stamp Last)> Received { get; init; } = [];
}
