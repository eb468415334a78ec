using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Remembers which remote keys are too large to cache. Their writers announce them, so that even a first use is forwarded at
/// once. Without a hint, the owner refuses the fetch and the command takes one more round trip.
/// <code>
/// LargeKeys: kind u8 | { key u64 }        see <see cref="WritePermits.IdOf"/>
/// </code>
/// </summary>
internal sealed class LargeKeyHints(ReadOptions options, LeaseTable table, ReplicaChoice replicas, Queue<Outgoing> outbox) : ILargeKeys
{
    private const int HintsMax = 65_536;

    /// <summary>When each hint was last checked.</summary>
    private readonly ConcurrentDictionary<ulong, long> _hints = new();
    private readonly ConcurrentQueue<ulong> _unannounced = new();
    private int _added;

    public bool Contains(ReadOnlySpan<byte> name)
    {
        if (Volatile.Read(ref _added) == 0)
        {
            return false;
        }

        ushort partition = KeyAddress.PartitionOf(name);
        ulong key = WritePermits.IdOf(partition, name);
        bool isLarge = _hints.TryGetValue(key, out long checkedAt);
        if (isLarge && table.Now - checkedAt >= options.RenewBeforeMilliseconds && _hints.TryUpdate(key, table.Now, checkedAt))
        {
            // If it has shrunk, this caches it. The call does not wait.
            table.FetchKeys([new KeyName(partition, name.ToArray())], new FetchOptions(KeyAccess.ReadOnly, SkipsLarge: true), static () => { });
        }

        return isLarge;
    }

    public void Announce(KeyName key)
    {
        ulong id = WritePermits.IdOf(key.Partition, key.Name);
        if (!_hints.ContainsKey(id) && _unannounced.Count < HintsMax)
        {
            Add(id);
            _unannounced.Enqueue(id);
        }
    }

    public ushort NearestReplicaOf(ushort partition) => replicas.Nearest(partition)?.Node ?? 0;

    public void Add(KeyName key) => Add(WritePermits.IdOf(key.Partition, key.Name));

    public void Remove(KeyName key)
    {
        if (Volatile.Read(ref _added) > 0)
        {
            _hints.TryRemove(WritePermits.IdOf(key.Partition, key.Name), out _);
        }
    }

    public void Take(ref RecordReader reader)
    {
        while (reader.Remaining > 0)
        {
            Add(reader.ReadUInt64());
        }
    }

    public void Tick(RegionPeers peers)
    {
        if (_unannounced.IsEmpty)
        {
            return;
        }

        var message = new RecordWriter();
        message.WriteByte((byte)MessageKind.LargeKeys);
        for (int i = 0; i < HintsMax && _unannounced.TryDequeue(out ulong key); i++)
        {
            message.WriteUInt64(key);
        }

        byte[] bytes = message.ToArray();
        foreach (PeerHoldings peer in peers.All)
        {
            outbox.Enqueue(new Outgoing(peer.Node, Lane.Prompt, bytes));
        }
    }

    private void Add(ulong key)
    {
        if (!_hints.ContainsKey(key) && Interlocked.Increment(ref _added) > HintsMax)
        {
            _hints.Clear();
            Volatile.Write(ref _added, 1);
        }

        _hints[key] = table.Now;
    }
}
