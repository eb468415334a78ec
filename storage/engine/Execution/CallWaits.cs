using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Calls that are put aside, by what they wait for besides keys.</summary>
internal sealed class CallWaits(KeyspaceData data, CallCounts counts, JournalLog journal)
{
    /// <summary>How many there are.</summary>
    public CallCounts Counts { get; } = counts;

    /// <summary>Writes that wait for memory.</summary>
    public MemoryWaits Memory { get; } = new(data, journal);

    /// <summary>Writes that wait for peers.</summary>
    public BacklogWaits Backlog { get; } = new(journal);

    /// <summary>Calls that wait until what connected nodes wrote has arrived.</summary>
    public ArrivalWaits Arrivals { get; } = new();
}
