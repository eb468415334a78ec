using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Storage.Engine.Causality;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>
/// The partitions that a run of a call has used, where nodes keep a part of the data, and whether it needs a
/// <see cref="Fence"/> for them. Each copy is told of changes by its own owner, in its own time, and each partition has
/// its own place where commands look before they write: only a fence makes one moment of several.
/// </summary>
internal sealed class CallReach(CausalContext context)
{
    private readonly bool[] _isUsed = new bool[Limits.Partitions];
    private readonly List<ushort> _partitions = [];
    private CallTicket? _ticket;
    private ulong _firstKey;
    private bool _writes;
    private bool _runsCommands;
    private bool _looks;
    private bool _hasSeveralKeys;
    private bool _hasCopy;
    private bool _reliesOnArrivals;
    private bool _meetsFence;
    private bool _leavesOwnFence;

    public IReadOnlyList<ushort> Partitions => _partitions;

    /// <summary>Whether a call of a client is being followed.</summary>
    public bool IsFollowing => _ticket is not null;

    /// <summary>The writes that copies must have for this call.</summary>
    public long Mark => _ticket?.Mark ?? 0;

    /// <summary>A run begins.</summary>
    /// <param name="ticket">The call's.</param>
    /// <param name="writes">Whether it may write.</param>
    /// <param name="runsCommands">Whether it is a transaction or a script.</param>
    /// <param name="looks">Whether it may act on any reply, as a script does.</param>
    public void Begin(CallTicket ticket, bool writes, bool runsCommands, bool looks)
    {
        foreach (ushort partition in _partitions)
        {
            _isUsed[partition] = false;
        }

        _partitions.Clear();
        (_ticket, _writes, _runsCommands, _looks) = (ticket, writes, runsCommands, looks);
        _hasSeveralKeys = _hasCopy = _reliesOnArrivals = _meetsFence = _leavesOwnFence = false;
    }

    /// <summary>A handler is about to run: what the node does by itself, such as expiry, is not followed.</summary>
    public void KeepTo(CallTicket? ticket)
    {
        if (_ticket != ticket || !context.Cluster.UsesFences)
        {
            _ticket = null;
        }
    }

    /// <summary>The call uses a key; the lock of its shard is held.</summary>
    public void Add(ushort partition, ulong key)
    {
        _firstKey = _partitions.Count == 0 ? key : _firstKey;
        _hasSeveralKeys |= key != _firstKey;
        if (_isUsed[partition])
        {
            return;
        }

        _isUsed[partition] = true;
        _partitions.Add(partition);
        _hasCopy |= !context.Presence.IsHere(partition);
        _meetsFence |= (_writes || _ticket!.IsRouted) && context.Cluster.Fences!.IsFenced(partition);
        _leavesOwnFence |= _ticket!.Peers?.IsFencedIn(partition) != true;
    }

    /// <summary>The call deletes by the vector of what streams have brought, in all partitions; clients may have seen more
    /// than that of keys held elsewhere.</summary>
    public void AddFlush()
    {
        RelyOnArrivals();
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            Add(partition, key: 0);
        }
    }

    /// <summary>What the call does depends on what it finds.</summary>
    public void Look() => _looks = true;

    /// <summary>The call takes for granted that its keys have what the streams of other nodes have brought here.</summary>
    public void RelyOnArrivals() => _reliesOnArrivals = true;

    /// <summary>The call runs a command.</summary>
    public void Add(CommandSpec command, CommandArgs args)
    {
        if (_runsCommands)
        {
            _looks = _looks || command.Has(CommandFlags.ReadOnly) || command.Routing?.AppliesTo(args) == true;
        }
        else if (_partitions.Count > 1)
        {
            // Who takes from the first of many keys that has something uses one of them.
            _looks = !ReferenceEquals(command.Routing, CommandRouting.FirstWithSome) &&
                command.Routing?.AppliesTo(args) == true;
        }

        if (_hasCopy && _hasSeveralKeys && context.Cluster.ReadsWhole)
        {
            // MGET, SINTERSTORE and their like read all keys behind the first.
            _looks |= command.Has(CommandFlags.ReadOnly) ||
                (command.Routing is null && command.Has(CommandFlags.Write) && command.UseOf(1).HasFlag(KeyUse.RO));
        }
    }

    /// <summary>The fence that the call has to have, and has not; null when it may go on.</summary>
    public FenceKind? FindMissing()
    {
        FenceKind? needed = NeedsOneMoment() ? (_writes ? FenceKind.Exclusive : FenceKind.Shared)
            : _meetsFence ? FenceKind.Passage
            : null;
        return needed is null || (!_leavesOwnFence && _ticket!.Peers!.Fence!.Kind >= needed) ? null : needed;
    }

    private bool NeedsOneMoment()
    {
        if (_hasCopy && (_ticket!.IsRouted || _reliesOnArrivals))
        {
            // It has waited for streams, which bring nothing to copies.
            return true;
        }

        if (!_looks || _partitions.Count == 0)
        {
            return false;
        }

        // Streams bring a transaction to all partitions that are held at once.
        return _writes
            ? _partitions.Count > 1 || _hasCopy || !(_ticket!.IsRouted || context.Cluster.Leads(_partitions[0]))
            : _hasCopy && _hasSeveralKeys;
    }
}
