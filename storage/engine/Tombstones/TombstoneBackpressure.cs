using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>A removal that arrives before what it removes, or behind a gap, leaves a tombstone in memory. While there are too many,
/// such entries wait at their sender, until repair or another stream has brought the missing writes.</summary>
internal sealed class TombstoneBackpressure(KeyspaceData data, CausalContext context)
{
    private const int TombstonesMin = 8 * 1024;

    /// <summary>The missing writes may be lost for good. After so long without repair, streams continue whatever that takes.</summary>
    private const int PatienceMilliseconds = 60_000;

    private volatile bool _isActive;
    private volatile bool _hasRepaired;
    private long? _waitsSince;

    /// <summary>Repair has joined a record.</summary>
    public void NoteRepair() => _hasRepaired = true;

    /// <summary>Called after each sweep, when the remaining tombstones are those that have to wait.</summary>
    public void Review()
    {
        // Counter resets alone stay below that.
        bool isFull = data.Tombstones.Weight > Math.Max(TombstonesMin, data.Tombstones.WeightMax);
        long now = context.Times.ElapsedMilliseconds;
        _waitsSince = !isFull ? null : _hasRepaired ? now : _waitsSince ?? now;
        (_isActive, _hasRepaired) = (now - _waitsSince < PatienceMilliseconds, false);
    }

    /// <summary>Whether a peer's entry has to wait. Its keys are locked and loaded.</summary>
    public bool Holds(Dot entry, JournalEntry.RecordEnumerator records)
    {
        for (HashSet<ulong>? written = _isActive ? [] : null; written is not null && records.MoveNext();)
        {
            ushort partition = records.Partition;
            bool isCell = records.Tag == StorageKeys.RegisterTag || data.Types.KindOf(records.Tag) is not null;
            if (!isCell || !context.Presence.IsWhole(partition) || context.IsApplied(partition, entry))
            {
                continue;
            }

            (Cell delta, ulong hash) = (CellCodec.Read(records.Delta), data.HashOf(partition, records.Name));
            if (IsEarly(partition, delta, entry.Origin) ||
                (written.Add(hash) && NeedsValue(delta) && data.ShardOf(partition).Find(hash, records.Name) is not { HasContent: true }))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A TTL or a partial update waits for its value as a tombstone does.</summary>
    private static bool NeedsValue(Cell delta) =>
        !delta.IsVisible && (delta.Dots.Any(static dot => dot.State == DotState.Added) || delta.Deadlines.Any(static deadline => deadline is { IsLive: true, IsCarried: false }));

    private bool IsEarly(ushort partition, Cell delta, Origin writer)
    {
        // A stream without a gap settles its own writes.
        bool isContinuous = context.Presence.IsHeld(partition) && context.Applied.IsContinuous(partition, writer);
        return delta.Dots.Where(static dot => dot.State == DotState.Dead).Select(static dot => dot.Dot)
            .Concat(delta.Deadlines.Where(static deadline => !deadline.IsLive).Select(static deadline => new Dot(deadline.Stamp, deadline.Origin)))
            .Any(removed => !(isContinuous && removed.Origin == writer) && !context.IsSettled(partition, removed));
    }
}
