using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The consecutive entries of a batch that can form a <see cref="ParallelRun"/>, by their headers: each is of one origin and one
/// shard, and changes only records that it names. Any other entry ends the run.</summary>
internal sealed class RunPlan(KeyspaceData data)
{
    private const int EntriesMax = 1024;

    private readonly byte[] _shards = new byte[EntriesMax];

    // For each entry, and for the end: the offset, and the closed timestamp of all entries before it.
    private readonly (int Offset, Stamp Closed)[] _starts = new (int, Stamp)[EntriesMax + 1];

    public int Count { get; private set; }

    /// <summary>The shards of the entries, as a mask.</summary>
    public ulong Shards { get; private set; }

    /// <summary>Plans a run from the first entry on.</summary>
    public void Read(Origin origin, ReadOnlySpan<byte> entries)
    {
        (Count, Shards) = (0, 0);
        try
        {
            for (int offset = 0; Count < EntriesMax && offset < entries.Length; Count++)
            {
                ReplicatedEntry entry = ReplicatedEntry.Read(entries[offset..]);

                // A stream can pause for a checkpoint only between runs.
                if (entry.Origin != origin || offset + entry.Length > Limits.BatchBytes || ShardOf(entry) is not { } shard)
                {
                    return;
                }

                offset += entry.Length;
                Shards |= 1UL << shard.Index;
                _shards[Count] = (byte)shard.Index;
                _starts[Count + 1] = (offset, Stamp.Max(ClosedBefore(Count), entry.Closed));
            }
        }
        catch (RecordFormatException)
        {
            // The entries before it are valid. It is refused when it is applied alone.
        }
    }

    public int OffsetOf(int index) => _starts[index].Offset;

    /// <summary>What the applied vector would say of the origin after the entries before this one.</summary>
    public Stamp ClosedBefore(int index) => _starts[index].Closed;

    /// <summary>The first entry of a shard at or after an index; <see cref="Count"/> if there is none.</summary>
    public int NextOf(Shard shard, int from) => _shards.AsSpan(from..Count).IndexOf((byte)shard.Index) is >= 0 and int at ? from + at : Count;

    private Shard? ShardOf(in ReplicatedEntry entry)
    {
        Shard? shard = null;
        for (JournalEntry.RecordEnumerator record = entry.Records; record.MoveNext();)
        {
            bool isCell = record.Tag == StorageKeys.RegisterTag || data.Types.KindOf(record.Tag) is not null;
            Shard? own = isCell && record.Partition != JournalEntry.EveryPartition ? data.ShardOf(record.Partition) : null;
            if (own is null || own != (shard ??= own))
            {
                return null;
            }
        }

        return shard;
    }
}
