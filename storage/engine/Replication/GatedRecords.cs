using Marekvs.Storage.Engine.Causality;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>The records of one stream entry that have to pass the <see cref="DigestGate"/>.</summary>
internal sealed class GatedRecords
{
    public List<RenameRecord> Renames { get; } = [];

    /// <summary>The range tombstones with counters.</summary>
    public List<PendingClear> Trims { get; } = [];

    public bool IsEmpty => Renames.Count + Trims.Count == 0;

    public void Clear()
    {
        Renames.Clear();
        Trims.Clear();
    }
}
