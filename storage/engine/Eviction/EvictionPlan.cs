using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>How much room is left under the bound, and in which partitions this node is to make more.</summary>
/// <remarks>All nodes that hold a key reach the bound at the same moment, and one is to evict it: the soft owner. It
/// does so only while its partitions have more than their share, or the node that notices first would empty its own.
/// Where owners do not, because they have other settings or hold other partitions, a node that is an eighth over its
/// bound evicts from all that it holds.</remarks>
/// <param name="holds">Whether all of a partition is here.</param>
/// <param name="leads">Whether this node is its soft owner.</param>
internal sealed class EvictionPlan(Predicate<ushort> holds, Predicate<ushort> leads)
{
    private const int ToleranceDivisor = 8;
    private const int MarginDivisor = 64;
    private const long MarginMax = 1024 * 1024;

    private readonly PartitionSums _held = new();
    private readonly PartitionSums _led = new();
    private bool _isOwnersTurn;

    /// <summary>By how much the data may grow; negative when there is too much.</summary>
    public long Room { get; private set; }

    /// <summary>The room that is made ahead of time, so that writes need not wait for it.</summary>
    public long Margin { get; private set; }

    /// <summary>Bytes that are to go.</summary>
    public long Excess => Margin - Room;

    /// <summary>Where they are to be found.</summary>
    public PartitionSums Scope => _isOwnersTurn ? _led : _held;

    public void Survey(KeyLedger ledger, EvictionOptions options)
    {
        _held.Clear();
        _led.Clear();
        long cost = 0;
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            PartitionLedger table = ledger[partition];
            cost += table.Cost;
            if (holds(partition))
            {
                _held.Add(partition, table, options.Policy);
                if (leads(partition))
                {
                    _led.Add(partition, table, options.Policy);
                }
            }
        }

        ledger.Cost = cost;

        // Far from where sums overflow.
        long bound = options.BytesMax is > 0 and < long.MaxValue / 4 ? options.BytesMax : long.MaxValue / 4;
        long room = bound - _held.Bytes;
        bool othersCanEvict = _held.Candidates > _led.Candidates;
        Margin = Math.Min(MarginMax, bound / MarginDivisor);
        Room = othersCanEvict ? room + (bound / ToleranceDivisor) : room;
        _isOwnersTurn = othersCanEvict && _led.Candidates > 0 && Room >= Margin;
        if (_isOwnersTurn)
        {
            long share = (long)((double)bound * _led.Partitions.Count / _held.Partitions.Count);
            Room = Math.Min(Room, Math.Max(room, share - _led.Bytes));
        }
    }
}

/// <summary>Some partitions, and what the ledger has of them together.</summary>
internal sealed class PartitionSums
{
    public List<ushort> Partitions { get; } = [];

    public long Bytes { get; private set; }

    public long Keys { get; private set; }

    /// <summary>Keys that the policy may evict.</summary>
    public long Candidates { get; private set; }

    /// <summary>Those of them that have no ledger row.</summary>
    public long UnlistedCandidates { get; private set; }

    public void Add(ushort partition, PartitionLedger table, EvictionPolicy policy)
    {
        Partitions.Add(partition);
        Bytes += table.Bytes;
        Keys += table.Rows + table.UnlistedCount;
        long unlisted = table.CountUnlistedCandidates(policy);
        Candidates += table.CountCandidates(policy) + unlisted;
        UnlistedCandidates += unlisted;
    }

    public void Clear()
    {
        Partitions.Clear();
        Bytes = Keys = Candidates = UnlistedCandidates = 0;
    }
}
