using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The keys that one run of a call has used in a sharded cluster, and the coordination that they require:
/// <code>
/// blind write to a cached key        a write permit
/// read of several keys               validation, and a snapshot if that fails
/// stream read                        a barrier
/// read-modify-write, except on one partition at its coordinator      an exclusive lock
/// </code>
/// </summary>
internal sealed class CallFootprint
{
    private const string Streams = "stream";

    private readonly CausalContext _context;
    private readonly bool[] _isUsed = new bool[Limits.Partitions];
    private readonly List<ushort> _partitions = [];
    private CallTicket? _ticket;
    private int _keysWithPermit;
    private bool _writes;
    private bool _runsCommands;
    private bool _reads;
    private bool _hasCachedKey;
    private bool _usesStreams;
    private bool _reliesOnArrivals;
    private bool _flushes;
    private bool _meetsLock;
    private bool _lacksPermit;
    private bool _exceedsOwnLock;
    private bool _exceedsSnapshot;

    public CallFootprint(CausalContext context) => (_context, Cut) = (context, new ReadCut(context, Keys));

    public IReadOnlyList<ushort> Partitions => _partitions;

    public UsedKeys Keys { get; } = new();

    public ReadCut Cut { get; }

    /// <summary>Whether this is a client's call. The node's own calls, such as expiry, are not tracked.</summary>
    public bool IsFollowing => _ticket is not null;

    /// <summary>The writes that cached keys must include for this call.</summary>
    public CausalToken? Token => _ticket?.Peers?.Token ?? _ticket?.Token;

    /// <summary>The snapshot that the call reads instead of the live keys, if any.</summary>
    public IReadSnapshot? Snapshot => _ticket?.Peers?.Snapshot;

    public bool CanForward => _ticket is { CanForward: true };

    /// <summary>The keys to name in a lock request; null for all keys of the partitions.</summary>
    public KeyName[]? KeysToLock => _flushes || Keys.Count > Limits.LockedKeysMax ? null : Keys.ToArray();

    /// <summary>A stream's consumers take no write permit, so that they do not wait for each other. The holder of a lock must not
    /// insist on one: it is withheld while a competing request waits for that very lock.</summary>
    public KeyAccess Access => _lacksPermit ? KeyAccess.Write : _usesStreams ? KeyAccess.ReadOnly : KeyAccess.Read;

    /// <summary>Null if the cluster provider does not validate reads, which then take a shared lock.</summary>
    public IReadValidation? Validation => _context.Cluster.Fences?.Validation;

    /// <summary>A run begins.</summary>
    /// <param name="ticket">The call's.</param>
    /// <param name="writes">Whether it may write.</param>
    /// <param name="runsCommands">Whether it is a transaction or a script.</param>
    /// <param name="reads">Whether it may act on any reply, as a script does.</param>
    public void Begin(CallTicket ticket, bool writes, bool runsCommands, bool reads)
    {
        foreach (ushort partition in _partitions)
        {
            _isUsed[partition] = false;
        }

        _partitions.Clear();
        Keys.Clear();
        Cut.Clear();
        (_ticket, _writes, _runsCommands, _reads, _keysWithPermit) = (ticket, writes, runsCommands, reads, 0);
        _hasCachedKey = _usesStreams = _reliesOnArrivals = _flushes = _meetsLock = _lacksPermit = _exceedsOwnLock = _exceedsSnapshot = false;
    }

    /// <summary>A handler is about to run: tracking ends unless it belongs to the call that began.</summary>
    public void KeepTo(CallTicket? ticket)
    {
        if (_ticket != ticket || !_context.Cluster.UsesFences)
        {
            _ticket = null;
        }
    }

    /// <summary>The call uses a key. Its shard is locked.</summary>
    public void Add(scoped in KeyIdentity key)
    {
        if (Keys.Add(key))
        {
            AddPartition(key.Partition);
            _exceedsOwnLock |= _ticket!.Peers?.Covers(key) != true;
            _exceedsSnapshot |= Snapshot is { } snapshot && snapshot.Find(key) is null;
        }
    }

    /// <summary>A flush deletes by the vector of the replication streams, and clients may have seen more in cached keys.</summary>
    public void AddFlush()
    {
        _flushes = true;
        _exceedsOwnLock |= _ticket!.Peers is not { CoversEverything: true };
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            AddPartition(partition);
        }
    }

    /// <summary>The call's effect depends on what it reads.</summary>
    public void AddRead() => _reads = true;

    /// <summary>The call runs a command, which may find nothing and block.</summary>
    public void AddGroupOf(CommandSpec command) => _usesStreams |= !_writes && command.Group == Streams;

    /// <summary>The call runs a command.</summary>
    public void Add(CommandSpec command, CommandArgs args)
    {
        if (_runsCommands)
        {
            _reads = _reads || command.Has(CommandFlags.ReadOnly) || command.Routing?.AppliesTo(args) == true;
        }
        else if (_partitions.Count > 1)
        {
            // A pop from the first non-empty key uses only that one.
            _reads = !ReferenceEquals(command.Routing, CommandRouting.FirstWithSome) && command.Routing?.AppliesTo(args) == true;
        }

        if (_hasCachedKey && Keys.Count > 1 && _context.Cluster.ReadsWhole)
        {
            // SINTERSTORE and similar commands read all keys after the first.
            _reads |= command.Has(CommandFlags.ReadOnly) ||
                (command.Routing is null && command.Has(CommandFlags.Write) && command.UseOf(1).HasFlag(KeyUse.RO));
        }
    }

    /// <summary>The time up to which the keys have all writes, in Unix milliseconds.</summary>
    /// <param name="streamed">That time for the replication streams, which do not reach cached keys.</param>
    public long ArrivedThrough(long streamed)
    {
        _reliesOnArrivals = true;
        if (_ticket?.Peers?.Fence is not { Kind: FenceKind.Barrier } barrier)
        {
            return streamed;
        }

        // The next write may have the same millisecond.
        long closed = barrier.ClosedThrough.UnixMilliseconds - 1;
        return _hasCachedKey ? closed : Math.Max(closed, streamed);
    }

    /// <summary>See <see cref="Abstractions.Records.KeyspaceCall.ProgressOfRegions"/>. Cached keys are only as far as their replicas,
    /// which a barrier asks.</summary>
    public Dot[] ProgressOfRegions(IReadOnlyList<Origin> writers)
    {
        if (_context.Cluster.AwaitedRegions is not { } regions ||
            writers.All(writer => regions.AreInOneRegion(writer.Node, _context.Origin.Node)))
        {
            return [];
        }

        _reliesOnArrivals = true;
        IReadOnlyList<Dot> replicas = _hasCachedKey && _ticket?.Peers?.Fence is { } fence ? fence.RegionProgress : [];
        return [.. regions.Read().Concat(replicas).Where(node => writers.Any(writer => regions.AreInOneRegion(writer.Node, node.Origin.Node)))];
    }

    /// <summary>Notes the coordination that the call still lacks.</summary>
    public void FindMissing(ColdNeeds needs)
    {
        FenceKind? needed = !_context.Cluster.UsesLocks ? null : _writes ? FindForWrite(needs) : FindForRead();
        if (needed is not null ? !Holds(needed.Value) : _meetsLock && !Holds(FenceKind.Passage))
        {
            needs.Fence = needed ?? FenceKind.Passage;
        }
        else if (!_writes && ReadsSeveralReplicas && _context.Cluster.UsesLocks && !Holds(FenceKind.Shared))
        {
            needs.IsFractured = Snapshot is not null ? _exceedsSnapshot : Validation is not { } validation || !Cut.IsAtomic(validation);
        }
    }

    /// <summary>Local partitions need no validation: a replication stream applies a transaction to all of them at once.</summary>
    private bool ReadsSeveralReplicas => Snapshot is not null || (_reads && _hasCachedKey && Keys.Count > 1);

    private bool Holds(FenceKind kind) => !_exceedsOwnLock && _ticket!.Peers?.Fence?.Satisfies(kind) == true;

    private FenceKind? FindForRead()
    {
        // A forwarded call has waited for its client's writes in the replication streams only.
        bool needsBarrier = (_hasCachedKey && (_ticket!.IsRouted || _reliesOnArrivals)) || (_reliesOnArrivals && _ticket!.WantsBarrier);
        bool needsLock = Validation is null || _ticket!.Peers is { HasExhaustedSnapshots: true };
        return needsLock && (needsBarrier || ReadsSeveralReplicas) ? FenceKind.Shared : needsBarrier ? FenceKind.Barrier : null;
    }

    private FenceKind? FindForWrite(ColdNeeds needs)
    {
        bool isCoordinated = _partitions.Count == 0 || !_reads || !_context.Cluster.LocksWrites ||
            (_partitions.Count == 1 && !_hasCachedKey && (_ticket!.IsRouted || _context.Cluster.Leads(_partitions[0])));
        return !isCoordinated || (_hasCachedKey && (_flushes || _ticket!.IsRouted || !TryRequirePermits(needs))) ? FenceKind.Exclusive : null;
    }

    /// <returns>False if the owners withhold a permit because its key is locked: the call then queues for the lock itself.</returns>
    private bool TryRequirePermits(ColdNeeds needs)
    {
        for (; _keysWithPermit < Keys.Count; _keysWithPermit++)
        {
            KeyIdentity key = Keys[_keysWithPermit];
            if (_context.Presence.IsHere(key.Partition) || _ticket!.Glances?.Permits(key) == true ||
                _context.Cluster.Leases!.MayWrite(key.Name, _context.Clock.Last))
            {
                continue;
            }

            if (_ticket.Peers is { HasAskedForPermit: true } or { Fence.Kind: FenceKind.Exclusive })
            {
                return false;
            }

            _lacksPermit = true;
            needs.Add(new KeyName(key.Partition, key.Name.ToArray()));
        }

        return true;
    }

    private void AddPartition(ushort partition)
    {
        if (!_isUsed[partition])
        {
            _isUsed[partition] = true;
            _partitions.Add(partition);
            _hasCachedKey |= !_context.Presence.IsHere(partition);
            _meetsLock |= (_writes || _ticket!.IsRouted) && _context.Cluster.Fences!.IsFenced(partition);
        }
    }
}
