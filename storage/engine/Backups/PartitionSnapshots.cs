using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Opens the snapshots of a cluster backup, one at a time.</summary>
public sealed class PartitionSnapshots
{
    private readonly CausalContext _context;
    private readonly IStore _store;
    private readonly JournalLog _journal;
    private readonly CheckpointRounds _rounds;
    private readonly PartitionExchange _repair;
    private long _retained = long.MaxValue;

    internal PartitionSnapshots(
        CausalContext context, IStore store, JournalLog journal, CheckpointRounds rounds, PartitionExchange repair) =>
        (_context, _store, _journal, _rounds, _repair) = (context, store, journal, rounds, repair);

    /// <inheritdoc cref="ISnapshotSource.Held"/>
    public PartitionSet Held => PartitionSet.Where(_context.Presence.IsHeld);

    /// <summary>The first journal position that the open snapshot needs.</summary>
    internal long Retained => Volatile.Read(ref _retained);

    /// <inheritdoc cref="ISnapshotSource.Open"/>
    public IPartitionSnapshot Open(PartitionSet partitions, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        try
        {
            _repair.Suspend(partitions);
            return partitions.IsWithin(Held)
                ? _rounds.Between(() => Create(partitions), cancellation)
                : throw new IOException("a partition has moved to another node");
        }
        catch
        {
            Resume();
            Retain(long.MaxValue);
            throw;
        }
    }

    private PartitionSnapshot Create(PartitionSet partitions)
    {
        Retain((long)_store.Watermark);
        var stored = StoredWrites.Read(_store);
        return new PartitionSnapshot(_context, _journal, partitions, new PartitionRows(_store, partitions), stored, Retained, Retain, Resume);
    }

    private void Retain(long position) => Volatile.Write(ref _retained, position);

    private void Resume() => _repair.Suspend(PartitionSet.None);
}
