namespace Marekvs.Abstractions.Services;

/// <summary>How much of this node's journal is durable. Positions are byte offsets that continue across restarts. The data must be open.</summary>
public interface INodeJournal
{
    /// <summary>Differs for each data directory that began empty. Copies and node backups keep it.</summary>
    Guid Identity { get; }

    /// <summary>Where the journal ended when the data was opened.</summary>
    long RecoveredEnd { get; }

    /// <summary>The position up to which a power loss takes nothing.</summary>
    long Synced { get; }

    /// <summary>Syncs all that the node has written or applied so far, whatever <c>journal.sync</c> says.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    Task WhenSyncedAsync();
}
