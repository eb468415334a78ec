using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The slices that a flush has dropped and whose rows the next checkpoint batch range-deletes. Readers ignore those rows until then.
/// Newer keys of such a slice are dirty, so they are in memory.
/// </summary>
internal sealed class StorePurge
{
    private readonly Lock _lock = new();

    /// <summary>Replaced, never changed, so that readers need no lock.</summary>
    private volatile Dropped[] _pending = [];

    /// <summary>How many of them are in the current batch.</summary>
    private int _begun;

    public bool IsPending => _pending.Length > 0;

    /// <summary>The keys of a table for some partitions. Those of all spaces leave no gap, so every damaged block can be deleted whole.</summary>
    public static (byte[] From, byte[] To) RowsOf(byte table, int space, int from, int to, bool isLastSpace) => (
        from > 0 ? StorageKeys.StartOf(table, space, from) : space > 0 ? StorageKeys.StartOf(table, space) : [table],
        to < Limits.Partitions ? StorageKeys.StartOf(table, space, to) : StorageKeys.StartOf(table, isLastSpace ? StoredName.Spaces : space + 1));

    public bool Hides(in ColdKey key) => Hides(StoredName.SpaceOf(key.Name), key.Partition);

    public bool Hides(int space, ushort partition)
    {
        foreach (Dropped dropped in _pending)
        {
            if (dropped.Space == space && dropped.Partitions[partition])
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The first run of hashes in a range whose rows count; to be asked before the store is.</summary>
    public (ulong From, ulong To) FirstVisible(int space, ulong from, ulong to)
    {
        if (!IsPending)
        {
            return (from, to);
        }

        ulong first = Skip(space, from, to, hidden: true);
        return (first, Skip(space, first, to, hidden: false));
    }

    /// <summary>All shards are locked.</summary>
    /// <param name="space">The space.</param>
    /// <param name="partitions">Whether each slice was dropped.</param>
    /// <param name="withDeadlines">Whether no slice is left in any space, so that the deadline index can go too.</param>
    /// <param name="isLastSpace">Whether no later space has rows, so that the delete may run to the end of the tables.</param>
    public void Request(int space, bool[] partitions, bool withDeadlines, bool isLastSpace = false)
    {
        lock (_lock)
        {
            List<Dropped> pending = [.. _pending];
            if (pending.FindIndex(_begun, dropped => dropped.Space == space) is >= 0 and int earlier)
            {
                for (int partition = 0; partition < partitions.Length; partition++)
                {
                    partitions[partition] |= pending[earlier].Partitions[partition];
                }

                withDeadlines |= pending[earlier].WithDeadlines;
                pending.RemoveAt(earlier);
            }

            _pending = [.. pending, new Dropped(space, partitions, withDeadlines, isLastSpace)];
        }
    }

    /// <summary>Adds the range deletes to a batch. The checkpointer calls this whenever it has locked a shard, so they precede newer rows.</summary>
    public void Begin(WriteBatch batch)
    {
        for (; _begun < _pending.Length; _begun++)
        {
            (int space, bool[] partitions, bool withDeadlines, bool isLastSpace) = _pending[_begun];
            for (int to = 0; Array.IndexOf(partitions, true, to) is >= 0 and int from;)
            {
                to = Array.IndexOf(partitions, false, from) is >= 0 and int kept ? kept : Limits.Partitions;
                foreach (byte table in StorageKeys.TablesBySpace)
                {
                    (byte[] start, byte[] end) = RowsOf(table, space, from, to, isLastSpace);
                    batch.DeleteRange(start, end);
                }
            }

            if (withDeadlines)
            {
                batch.DeleteRange([StorageKeys.DeadlineSpace], [StorageKeys.DeadlineSpace + 1]);
            }
        }
    }

    /// <summary>The store has the batch.</summary>
    public void Done(Shard[] shards)
    {
        foreach (Shard shard in _begun > 0 ? shards : [])
        {
            lock (shard.Lock)
            {
                // A row that was read before the batch must not be accepted once it is no longer hidden.
                shard.StoreVersion++;
            }
        }

        lock (_lock)
        {
            (_pending, _begun) = (_pending[_begun..], 0);
        }
    }

    public void Failed()
    {
        lock (_lock)
        {
            _begun = 0;
        }
    }

    private ulong Skip(int space, ulong from, ulong to, bool hidden)
    {
        while (from < to && Hides(space, KeyHash.PartitionOf(from)) == hidden)
        {
            from = KeyHash.FirstOf(KeyHash.PartitionOf(from) + 1);
        }

        return Math.Min(from, to);
    }

    private sealed record Dropped(int Space, bool[] Partitions, bool WithDeadlines, bool IsLastSpace);
}
