using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Tracks the remote keys that commands have written without a lease, for read-your-writes.</summary>
/// <remarks>A fetch sets <see cref="KeyLease.IsFetching"/> and then takes the key's lock. So every write either waits for the fetch,
/// or is queued here before the owner is asked.</remarks>
internal sealed class BlindWrites(LeaseTable table, IKeyCopies copies) : IBlindWrites
{
    private readonly ConcurrentQueue<(KeyName Key, Dot Write)> _written = new();
    private readonly Dictionary<ushort, (Dot Dot, long Position)> _untracked = [];

    public ClockWatch? Clocks { get; set; }

    public bool MayWrite(ReadOnlySpan<byte> name) => table.Find(name) is not { IsFetching: true };

    public void RaiseToClocks(VersionVector horizon) => Clocks?.RaiseToClocks(horizon);

    public void NoteWritten(KeyName key, Dot write)
    {
        // The lease of a silent owner would otherwise count again as soon as that owner is heard.
        table.Find(key.Name)?.HasBlindWrite = true;
        _written.Enqueue((key, write));
    }

    /// <summary>Enters the queued writes in the lease table.</summary>
    /// <param name="adopt">Receives each key that was not in the table.</param>
    public void Register(Action<KeyLease> adopt)
    {
        for (int left = _written.Count; left > 0 && _written.TryDequeue(out (KeyName Key, Dot Write) written); left--)
        {
            if (table.Find(written.Key.Name) is not { } lease)
            {
                if (!table.HasRoom)
                {
                    NoteUntracked(written.Key.Partition, (written.Write, copies.End));
                    continue;
                }

                adopt(lease = table.GetOrAdd(written.Key));
            }

            (lease.HasBlindWrite, lease.BlindWrite) = (true, (written.Write, copies.End));
        }
    }

    /// <summary>Keeps only the partition's latest write for the keys that are not in the lease table.</summary>
    public void NoteUntracked(ushort partition, (Dot Dot, long Position) write)
    {
        (Dot dot, long position) = _untracked.GetValueOrDefault(partition);
        _untracked[partition] = (dot.Stamp > write.Dot.Stamp ? dot : write.Dot, Math.Max(position, write.Position));
    }

    /// <summary>Assumes that this write was to a key that enters the table, until all owners have it.</summary>
    public void Restore(KeyLease lease)
    {
        if (_untracked.TryGetValue(lease.Key.Partition, out (Dot Dot, long) write) && write.Dot.Stamp > table.SeenThrough(lease.Key.Partition))
        {
            (lease.HasBlindWrite, lease.BlindWrite) = (true, write);
        }
    }
}
