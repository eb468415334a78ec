using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Reports the keys that local clients use to all their holders, since any of those may evict them, and chooses the region that
/// evicts. Reports are best effort: they are never acknowledged or repeated.
/// <code>
/// usage = kind u8 | { count u8 | length varint, name } to the end
/// </code>
/// </summary>
internal sealed class UsageReports(IKeyUsage? usage, PartitionKeeper partitions, Queue<Outgoing> outbox) : IPeerProtocol
{
    private const long ReportMilliseconds = 100;

    private readonly HashSet<ushort> _connected = [];
    private readonly RecordWriter _item = new();
    private ClusterView? _view;
    private long _reportAt;

    /// <summary>The log bounds a report, which travels as one message.</summary>
    public BestEffortSender Sender { get; } = new(MessageKind.Usage, outbox) { BatchBytes = int.MaxValue };

    public bool Takes(MessageKind kind) => kind == MessageKind.Usage;

    public void Follow(ClusterView view, long now)
    {
        _view = view;
        ChooseRegion();
    }

    public void Connect(ushort node, long now)
    {
        _connected.Add(node);
        ChooseRegion();
    }

    public void Disconnect(ushort node)
    {
        _connected.Remove(node);
        ChooseRegion();
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        List<UsedKey> uses = [];
        var reader = new RecordReader(message[1..]);
        for (int bytes = 0; reader.Remaining > 0;)
        {
            byte count = reader.ReadByte();
            ReadOnlySpan<byte> name = reader.ReadBytes(reader.ReadLength());
            bytes += name.Length;
            if (uses.Count == Limits.UsageReportKeysMax || bytes > Limits.UsageReportBytesMax)
            {
                throw new RecordFormatException("a usage report is too long");
            }

            uses.Add(new UsedKey(new KeyName(KeyAddress.PartitionOf(name), name.ToArray()), count));
        }

        usage?.AddUses(uses);
    }

    public void Tick(long now)
    {
        if (now < _reportAt)
        {
            return;
        }

        _reportAt = now + ReportMilliseconds;
        foreach (UsedKey used in usage?.TakeUses() ?? [])
        {
            _item.Clear();
            _item.WriteByte(used.Count);
            _item.WriteLength(used.Key.Name.Length);
            _item.WriteBytes(used.Key.Name);
            foreach (PeerHoldings peer in partitions.Peers)
            {
                if (peer.Holds(used.Key.Partition))
                {
                    Sender.Add(peer.Node, _item.Written);
                }
            }
        }

        Sender.Flush();
    }

    /// <summary>An eviction deletes in all regions, so only one evicts: the smallest, whose nodes reach their limit first.</summary>
    private void ChooseRegion()
    {
        string? evicting = _view?.Members
            .Where(member => member.State == MemberState.Active)
            .GroupBy(member => member.Region)
            .Where(region => region.Any(member => member.IsSelf || _connected.Contains(member.Origin.Node)))
            .OrderBy(region => region.Count()).ThenBy(region => region.Key, StringComparer.Ordinal)
            .FirstOrDefault()?.Key;
        usage?.IsInEvictingRegion = evicting is null || evicting == _view!.Self.Region;
    }
}
