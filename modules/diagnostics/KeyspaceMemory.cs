using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Diagnostics;

/// <summary>The statistics about keys that MEMORY reports, from one snapshot.</summary>
internal sealed class KeyspaceMemory(IReadOnlyList<NodeStatistic> all)
{
    public long Keys => Read("keys");

    public long ResidentKeys => Read("resident_keys");

    public long ResidentBytes => Read("resident_bytes");

    public long MemoryMax => Read("memory_max_bytes");

    public long DroppedEntries => Read("dropped_entries");

    public long DirtyKeys => Read("dirty_keys");

    private long Read(string name) => (long)all.First(statistic => statistic.Name == name).Value;
}
