using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Streams are not ordered among each other, so a peer's write can overtake the write that extended its key's TTL. This finds
/// how far the node lags when an entry meets a passed deadline, and journals that with the entry, so that a replay keeps the same data.</summary>
internal sealed class LagRecord(CausalContext context)
{
    private readonly RecordWriter _record = new(64);
    private byte[]? _checked;

    /// <summary>Later deadlines may have been extended by a write that has yet to arrive: unix milliseconds.</summary>
    public long ReceivedThrough { get; private set; } = long.MaxValue;

    /// <summary>The record that goes in front of the entry; empty if it needs none.</summary>
    public ReadOnlySpan<byte> Written => ReceivedThrough == long.MaxValue ? default : _record.Written;

    public void BeginEntry() => (ReceivedThrough, _checked) = (long.MaxValue, null);

    /// <summary>Checks a locked key that a stream's entry writes.</summary>
    public void Check(in ReplicatedEntry entry, KeyEntry key)
    {
        if (key.Attention > entry.Stamp.UnixMilliseconds || key.Name == _checked || !context.Presence.IsWhole(key.Partition))
        {
            return;
        }

        _checked = key.Name;
        VersionVector applied = context.AppliedIn(key.Partition);
        applied.Raise(context.Origin, Stamp.Latest);
        if (context.Applied.IsContinuous(key.Partition, entry.Origin))
        {
            applied.Raise(entry.Origin, Stamp.Latest);
        }

        Add(key, context.Cluster.ReceivedThrough(applied), entry.Stamp);
    }

    /// <summary>Begins an entry of repair, which removes nothing for having expired.</summary>
    public void BeginRepair(KeyEntry? key, Stamp newest)
    {
        BeginEntry();
        if (key?.Attention <= newest.UnixMilliseconds)
        {
            Add(key, Math.Max(0, key.Attention - 1), newest);
        }
    }

    private void Add(KeyEntry key, long receivedThrough, Stamp written)
    {
        if (receivedThrough < Math.Min(written.UnixMilliseconds, ReceivedThrough))
        {
            ReceivedThrough = receivedThrough;
            _record.Clear();
            JournalEntry.WriteLag(_record, key.Partition, key.Name, receivedThrough);
        }
    }
}
