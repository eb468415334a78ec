using System.Numerics;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The causal context of this node: which writes are applied here, in every partition, and which every other replica
/// has. It decides what a record may forget, what a write has seen, and whether something that is absent was deleted or
/// has not come yet.
/// </summary>
internal sealed class CausalContext
{
    private readonly KeyspaceData _data;
    private readonly TimeProvider _time;
    private readonly long _skewMax;

    /// <summary>The shards whose <see cref="Shard.StampInFlight"/> is valid, as a mask.</summary>
    private ulong _writing;

    /// <param name="data">The data.</param>
    /// <param name="time">The time of day.</param>
    /// <param name="clock">The node's clock.</param>
    /// <param name="times">Says what has expired.</param>
    /// <param name="origin">Under which number this node writes.</param>
    /// <param name="applied">What is applied of every origin.</param>
    /// <param name="clears">Deletes that something may still arrive for.</param>
    /// <param name="presence">Says what is here.</param>
    /// <param name="cluster">Says what others have.</param>
    /// <param name="skewMax">How far ahead of this node's clock a peer may stamp what it writes.</param>
    public CausalContext(
        KeyspaceData data, TimeProvider time, HybridClock clock, DeadlineClock times, Origin origin,
        AppliedTable applied, PendingClears clears, Presence presence, ClusterKnowledge cluster, TimeSpan skewMax)
    {
        _data = data;
        _time = time;
        _skewMax = (long)skewMax.TotalMilliseconds;
        Clock = clock;
        Times = times;
        Origin = origin;
        Applied = applied;
        Clears = clears;
        Presence = presence;
        Cluster = cluster;
        Horizon = new WriteHorizon(applied);
        Counters = new CounterHistory(data, cluster);
        Backpressure = new TombstoneBackpressure(data, this);
        PurgeRule = new PurgeRule(this);
    }

    /// <summary>The node's clock.</summary>
    public HybridClock Clock { get; }

    /// <summary>Says what has expired.</summary>
    public DeadlineClock Times { get; }

    /// <summary>Under which number this node writes.</summary>
    public Origin Origin { get; set; }

    /// <summary>What is applied of every origin.</summary>
    public AppliedTable Applied { get; }

    /// <summary>Deletes that something may still arrive for.</summary>
    public PendingClears Clears { get; }

    /// <inheritdoc cref="Limits.PendingDeleteBytesMax"/>
    public int PendingDeleteBytesMax { get; set; } = Limits.PendingDeleteBytesMax;

    /// <summary>The writes that a blind write made here replaces.</summary>
    public WriteHorizon Horizon { get; }

    /// <summary>Recent totals of counters, for the blind writes of peers.</summary>
    public CounterHistory Counters { get; }

    /// <summary>Limits the tombstones that streams leave.</summary>
    public TombstoneBackpressure Backpressure { get; }

    /// <summary>Says which tombstones may be purged.</summary>
    public PurgeRule PurgeRule { get; }

    /// <summary>Whether the node had peers when it stopped.</summary>
    public bool HadPeers { get; set; }

    /// <summary>Whether the node has peers, as far as it knows. The cluster answers only after the replay.</summary>
    public bool HasPeers => Cluster.HasAnswered ? !Cluster.IsAlone : HadPeers;

    /// <summary>Whose writes this node has heard of.</summary>
    public KnownOrigins Origins { get; } = new();

    /// <summary>Which multi-key writes are visible in each key; maintained only in a sharded cluster.</summary>
    public TransactionStamps Transactions { get; } = new();

    /// <summary>The other nodes' entries that this node can relay.</summary>
    public RelayIndex Relayable { get; } = new();

    /// <summary>Says what is here, and what may go.</summary>
    public Presence Presence { get; }

    /// <summary>Says what other nodes have.</summary>
    public ClusterKnowledge Cluster { get; }

    /// <summary>Whether the node is being opened: entries of its own journal are taken in.</summary>
    public bool IsReplaying { get; set; } = true;

    /// <summary>A journal position after every entry whose join has failed halfway. A replay must not skip such an entry.</summary>
    public long HalfAppliedBefore { get; set; }

    /// <summary>Mistakes that a test plants.</summary>
    public ReplicationFault Faults { get; set; }

    /// <summary>What is stamped later is refused: a clock is wrong.</summary>
    public Stamp LatestAcceptable =>
        Stamp.FromUnixMilliseconds(_time.GetUtcNow().ToUnixTimeMilliseconds() + _skewMax);

    /// <summary>Timestamps a write under the lock of its first shard. The timestamp is not closed before <see cref="EndWrite"/>.</summary>
    public Dot BeginWrite(Shard first, long now)
    {
        // Published before the tick, so that a closed stamp computed meanwhile stays below it.
        Volatile.Write(ref first.StampInFlight, Clock.Last.Value + 1);
        Interlocked.Or(ref _writing, 1UL << first.Index);
        return new Dot(Clock.Tick(now), Origin);
    }

    /// <summary>The write is in the journal, or rolled back.</summary>
    public void EndWrite(Shard first) => Interlocked.And(ref _writing, ~(1UL << first.Index));

    /// <summary>Every own write stamped up to here is in the journal before whatever is appended next.</summary>
    /// <remarks>It visits only the shards with a running write. Each entry carries one, since a write that a peer's vector does not
    /// cover at once needs a tombstone there when it is deleted.</remarks>
    public Stamp ClosedStamp(Shard? entered = null)
    {
        ulong closed = Clock.Last.Value;
        for (ulong others = Volatile.Read(ref _writing) & ~(entered is null ? 0 : 1UL << entered.Index); others != 0; others &= others - 1)
        {
            closed = Math.Min(closed, Volatile.Read(ref _data.Shards[BitOperations.TrailingZeroCount(others)].StampInFlight) - 1);
        }

        return new Stamp(closed);
    }

    /// <summary>Whether a dot is applied in a partition, or in all of them. A partition that is not stored here has an empty vector.
    /// That of an incoming one counts before it is held, or a late stream would bring back what repair has removed.</summary>
    public bool IsApplied(ushort partition, Dot dot) =>
        partition == JournalEntry.EveryPartition
            ? dot.Origin == Origin || dot.Stamp <= Applied.BaseOf(dot.Origin)
            : Applied.Covers(partition, dot) || IsJoinedInRun(partition, dot) ||
                (dot.Origin == Origin && Presence.IsHere(partition) && Applied.IsContinuous(partition, Origin));

    /// <summary>Whether the applied vector will go on saying that a dot is applied, so that its removal need not be
    /// remembered: that of a partition which is not held is forgotten one day.</summary>
    public bool IsSettled(ushort partition, Dot dot) => Presence.IsHeld(partition) && IsApplied(partition, dot);

    /// <summary>The applied vector of a partition.</summary>
    public VersionVector AppliedIn(ushort partition)
    {
        // Read before the vector: whatever it covers is in memory then.
        Stamp closed = ClosedStamp();
        bool isOwnWhole = HasVector(partition) && Applied.IsContinuous(partition, Origin);
        return AppliedWith(partition, new Dot(isOwnWhole ? closed : Stamp.Zero, Origin));
    }

    /// <summary>The applied vector of a partition, or of all, with this node's own entry at least at a dot.</summary>
    public VersionVector AppliedWith(ushort partition, Dot dot)
    {
        VersionVector vector = partition == JournalEntry.EveryPartition ? Applied.Base
            : HasVector(partition) ? Applied.In(partition)
            : new VersionVector();
        vector.Raise(dot.Origin, dot.Stamp);
        return vector;
    }

    /// <summary>The vector of a flush at a dot. It covers every record here, also those that arrived out of order,
    /// and so the earlier writes of their origins in those partitions.</summary>
    /// <remarks>Not optimized, or the JIT would recompile its loop while all shards are locked.</remarks>
    [MethodImpl(MethodImplOptions.NoOptimization)]
    public ClearVector AppliedEverywhere(Dot dot)
    {
        VersionVector common = AppliedWith(JournalEntry.EveryPartition, dot);
        if (Cluster.Leases is { } leases)
        {
            // A gap in a stream holds the base vector back, but says nothing about the partitions that are stored elsewhere.
            Applied.JoinStreamedInto(common);
            common.Join(leases.AppliedElsewhere);
        }

        var all = new ClearVector(common);
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            if (Applied.SeenIn(partition) is { } vector && !ClearVector.Includes(common, vector))
            {
                vector.Join(common);
                all.Put(partition, vector);
            }
        }

        return all;
    }

    /// <summary>Whether this node knows of nothing in a partition that its applied vector does not cover.</summary>
    public bool IsTidy(ushort partition) => HasVector(partition) && Applied.IsTidy(partition) &&
        (Clears.IsEmpty || !Clears.IsAwaited(partition, IsApplied));

    /// <summary>Notes a write that was heard of; also where the partition has no vector yet, and may get one that lacks it.</summary>
    public void Mention(ushort partition, Dot dot)
    {
        if (dot.Origin != Origin)
        {
            Applied.Mention(partition, dot);
        }
    }

    /// <summary>Notes the writes that a vector speaks of.</summary>
    public void Mention(ushort partition, VersionVector vector)
    {
        foreach ((Origin origin, Stamp stamp) in vector.Entries)
        {
            Mention(partition, new Dot(stamp, origin));
        }
    }

    /// <summary>Notes the writes that a record speaks of.</summary>
    public void Mention(ushort partition, Cell cell, Origin except)
    {
        foreach (CellDot dot in cell.Dots)
        {
            if (dot.Origin != except)
            {
                Mention(partition, dot.Dot);
            }
        }

        foreach (Dot edit in cell.EditDots)
        {
            if (edit.Origin != except)
            {
                Mention(partition, edit);
            }
        }

        foreach (CellDeadline entry in cell.Deadlines)
        {
            if (entry.Origin != except)
            {
                Mention(partition, new Dot(entry.Stamp, entry.Origin));
            }
        }

        foreach (CounterSlot slot in cell.Slots)
        {
            if (slot.Origin != except)
            {
                Mention(partition, new Dot(slot.Updated, slot.Origin));
            }
        }
    }

    /// <summary>Keeps the delete of a key for what may still arrive, and notes the writes that it speaks of.</summary>
    public void Remember(PendingClear clear)
    {
        Clears.Add(clear);
        Mention(clear.Partition, clear.Vector.Common);
    }

    /// <summary>Whether an origin writes among the active replicas of a partition, or of all: one that was cut off may
    /// still be adding to counters that were reset.</summary>
    public bool IsActive(ushort partition, Origin origin) =>
        Faults.HasFlag(ReplicationFault.DropRetired) || Cluster.IsActive(partition, origin);

    /// <summary>Whether some node may have writes that <see cref="StableIn"/> does not wait for.</summary>
    public bool IsAnyNodeAway => AbsentKnowThrough != Stamp.Zero ||
        !Applied.Base.Entries.All(entry => IsActive(JournalEntry.EveryPartition, entry.Key));

    /// <inheritdoc cref="Abstractions.Cluster.ICluster.AbsentKnowThrough"/>
    public Stamp AbsentKnowThrough => IsReplaying ? Stamp.Latest
        : (Faults & (ReplicationFault.DropRetired | ReplicationFault.ForgetResets)) != 0 ? Stamp.Zero
        : Cluster.AbsentKnowThrough();

    /// <summary>Up to where every active replica of a partition has applied everything.</summary>
    public Stamp StableIn(ushort partition)
    {
        Stamp now = Stamp.Max(Clock.Last, Stamp.FromUnixMilliseconds(Clock.NowMilliseconds));
        return IsReplaying ? Stamp.Zero
            : Faults.HasFlag(ReplicationFault.ForgetResets) ? now
            : Cluster.StableThrough(partition, now);
    }

    /// <summary>Up to where every member has all writes to a partition, and this node has all that were concurrent
    /// with them. It is zero while a member is away.</summary>
    /// <remarks>That is checked twice, since a member may leave or return between the reads.</remarks>
    public Stamp CompleteThrough(ushort partition) =>
        !IsAnyNodeAway && StableIn(partition) is var stable && Presence.IsHeld(partition) &&
        Applied.IsEven(partition, Origin) && !IsAnyNodeAway
            ? stable
            : Stamp.Zero;

    /// <summary>Forgets what waited only for others to know of it.</summary>
    /// <returns>Whether so many deletes remain that a checkpoint has to move them to the store.</returns>
    public bool Forget()
    {
        Applied.Fold();
        return ForgetClears();
    }

    /// <inheritdoc cref="Forget"/>
    public bool ForgetClears()
    {
        // A flush may name partitions that are not held, whose own vectors do not advance.
        bool isApplied(ushort partition, Dot dot) =>
            IsApplied(partition != JournalEntry.EveryPartition && Presence.IsHeld(partition) ? partition : JournalEntry.EveryPartition, dot);
        Clears.Forget(
            Presence.IsHeld, isApplied, PurgeRule.FlushesThrough, IsActive, _data.Unswept, PurgeRule.IsRetained);
        foreach (ushort partition in Clears.Partitions)
        {
            lock (_data.ShardOf(partition).Lock)
            {
                if (!Presence.IsWhole(partition))
                {
                    Clears.Drop(partition, Presence.TryLetGo);
                }
            }
        }

        return Clears.SpillBeyond(Math.Min(PendingDeleteBytesMax, _data.Memory.WorkingBytes));
    }

    /// <summary>See <see cref="Abstractions.Records.KeyspaceCall.ArrivedThrough"/>.</summary>
    public long ArrivedThrough
    {
        get
        {
            Stamp least = Stamp.Latest;
            foreach (Origin writer in Cluster.AwaitedWriters?.Invoke() ?? [])
            {
                Stamp applied = Applied.BaseOf(writer);
                least = applied < least ? applied : least;
            }

            // What comes next may be of the same millisecond.
            return least == Stamp.Latest ? long.MaxValue : Math.Max(0, new Stamp(least.Value + 1).UnixMilliseconds - 1);
        }
    }

    /// <summary>Whether a master is followed, which may have prolonged any life unheard, and deletes what has ended.
    /// </summary>
    public bool HasMaster { get; set; }

    /// <summary>Every connected member has passed this time, and its writes up to then are here: unix milliseconds.
    /// Absent members are not waited for; see <see cref="PurgeRule.MayPurge(Stamp, long)"/>.</summary>
    public long ReapedThrough => HasMaster ? 0 : Math.Min(
        Times.Read().Passed - Cluster.ClocksBehind(),
        StableIn(JournalEntry.EveryPartition).UnixMilliseconds);

    /// <summary>The same for one key. A copy may be all that can tell the owners of its deadline. A partition that comes or
    /// goes may lack what has prolonged a life everywhere else, and its vector would tell the owners that the key was deleted.
    /// How far that vector reaches says nothing of deadlines, since stamps may be ahead of the clock.</summary>
    public long ReapedThroughOf(KeyEntry entry)
    {
        // Read first: the common vector may grow meanwhile.
        long through = _data.Unswept.IsStale(entry) ? 0 : ReapedThrough;

        // A partition that was taken over from an absent member may lack its last writes. What they
        // concern is retained.
        bool isCurrent = Presence.IsWhole(entry.Partition)
            ? Applied.IsEven(entry.Partition, Origin, except: AbsentKnowThrough)
            : Presence.IsSeen(entry);
        return isCurrent ? through : 0;
    }

    /// <summary>Something expired is removed. A copy may have missed that its life was prolonged, so what this node
    /// wrote there must not count as deleted for being gone.</summary>
    public void NoteReaped(ushort partition)
    {
        if (!Presence.IsWhole(partition))
        {
            Applied.ForgetOwn(partition, new Dot(ClosedStamp(), Origin));
        }
    }

    /// <summary>A <see cref="ParallelRun"/> raises the vector at its end. Its joins see it as it would be after each entry.</summary>
    private bool IsJoinedInRun(ushort partition, Dot dot) => _data.ShardOf(partition) is var shard && dot.Stamp <= shard.JoinedInRun.Stamp &&
        dot.Origin == shard.JoinedInRun.Origin && shard.Lock.IsHeldByCurrentThread && Applied.IsContinuous(partition, dot.Origin);

    /// <summary>Whether the applied vector says anything of a partition: one that is not held has its own or none.
    /// </summary>
    private bool HasVector(ushort partition) => Presence.IsHere(partition) || !Applied.IsAttached(partition);
}
