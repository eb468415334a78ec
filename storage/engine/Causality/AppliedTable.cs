using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What this node has applied of every origin, partition by partition.
/// <para>
/// Nearly always one vector says it for all partitions that are attached to it: the streams of peers raise it
/// (<c>base</c>). Anti-entropy raises a single partition (<c>ahead</c>). When a stream goes on behind a hole, everything
/// it brings lies above the hole (<c>gaps</c>) and counts in a partition once anti-entropy has closed the hole there.
/// Partitions that streams do not bring, or did not for a while, are detached (see <see cref="DetachedPartitions"/>).
/// </para>
/// <code>
/// attached: applied(p, o) = a   where a = max(base[o], ahead[p][o]); when o has a gap and a >= its floor: max(a, through)
/// </code>
/// <para>
/// Beside that it remembers what was heard of beyond the vector (<c>above</c>): writes that came out of order, and
/// removals of what has not arrived. While there is any, nobody may adopt the partition's vector.
/// </para>
/// </summary>
internal sealed class AppliedTable
{
    private const int CeilingSlots = 64;

    /// <summary>The slots of <see cref="_ceilings"/> are a cache line apart.</summary>
    private const int CeilingStride = 8;

    private readonly Lock _lock = new();

    /// <summary>For the nodes that share a slot, a timestamp that no partition's vector exceeds. A new write is recognized by it
    /// without the lock, for which the threads that apply writes would otherwise compete.</summary>
    private readonly ulong[] _ceilings = new ulong[CeilingSlots * CeilingStride];
    private readonly VersionVector _base = new();
    private readonly VersionVector _streamed = new();
    private readonly Dictionary<Origin, StreamGap> _gaps = [];
    private readonly DetachedPartitions _detached;

    /// <summary>What was known in partitions before they were dropped: copies may have it still.</summary>
    private readonly PartitionVectors _former = new();
    private PartitionVectors _ahead = new();
    private PartitionVectors _above = new();
    private PartitionSet _partitions = PartitionSet.All;
    private volatile int _detachedCount;
    private volatile int _version;
    private volatile PartitionSet? _attached = PartitionSet.All;

    public AppliedTable() => _detached = new DetachedPartitions(Streamed);

    /// <summary>See <see cref="IEntryRelay.Version"/>. It changes only while the <see cref="ApplyLock"/> is held exclusively.</summary>
    public int Version => _version;

    /// <summary>Whether some attached partition's vector differs from the others'.</summary>
    public bool IsUneven
    {
        get
        {
            lock (_lock)
            {
                return _ahead.Count > 0 || _gaps.Count > 0;
            }
        }
    }

    /// <inheritdoc cref="IPartitionStore.Gaps"/>
    public VersionVector? Gaps
    {
        get
        {
            lock (_lock)
            {
                VersionVector? floors = null;
                foreach ((Origin origin, StreamGap gap) in _gaps)
                {
                    (floors ??= new VersionVector()).Raise(origin, gap.Floor);
                }

                return floors;
            }
        }
    }

    /// <summary>The newest stamp in it.</summary>
    public Stamp Newest
    {
        get
        {
            lock (_lock)
            {
                IEnumerable<Stamp> detached = _detached.All
                    .SelectMany(p => _detached.OriginsOf(p).Select(origin => _detached.Of(p, origin)));
                return _gaps.Values.Select(gap => gap.Through)
                    .Concat(_ahead.All.Concat(_above.All).Select(of => of.Vector.Newest))
                    .Concat(detached)
                    .Append(_base.Newest).Max();
            }
        }
    }

    /// <summary>What is applied in every attached partition.</summary>
    public VersionVector Base
    {
        get
        {
            lock (_lock)
            {
                return _base.Clone();
            }
        }
    }

    /// <summary>The origins it speaks of.</summary>
    public IEnumerable<Origin> Origins
    {
        get
        {
            lock (_lock)
            {
                return [.. _base.Entries.Select(entry => entry.Key)
                    .Concat(_gaps.Keys)
                    .Concat(_ahead.All.Concat(_above.All).SelectMany(of => of.Vector.Entries).Select(entry => entry.Key))
                    .Concat(_detached.All.SelectMany(_detached.OriginsOf))
                    .Distinct()];
            }
        }
    }

    /// <summary>The partitions whose vector is the common one.</summary>
    public PartitionSet Attached
    {
        get
        {
            lock (_lock)
            {
                return _attached ??= _partitions.Except(PartitionSet.Of(_detached.All));
            }
        }
    }

    /// <summary>No other partitions than these will ever have keys.</summary>
    public void Confine(PartitionSet partitions) => (_partitions, _attached) = (partitions, null);

    public Stamp BaseOf(Origin origin)
    {
        lock (_lock)
        {
            return _base[origin];
        }
    }

    /// <inheritdoc cref="Streamed"/>
    public Stamp StreamedOf(Origin origin)
    {
        lock (_lock)
        {
            return Streamed(origin);
        }
    }

    /// <summary>Finds the partitions in which <see cref="RaiseStream"/> counts for an origin, and a timestamp that they have all reached.</summary>
    /// <returns>No partitions if the origin has a gap.</returns>
    public (Stamp After, PartitionSet Partitions) FindMissing(Origin origin)
    {
        lock (_lock)
        {
            PartitionSet subscribed = PartitionSet.Of(_detached.SubscribedTo(origin));
            Stamp after = subscribed.Count > 0 ? Stamp.Min(_base[origin], Streamed(origin)) : _base[origin];
            return (after, _gaps.ContainsKey(origin) ? PartitionSet.None : Attached.Union(subscribed));
        }
    }

    /// <summary>Raises a vector to how far each stream has got, whatever gaps it has left.</summary>
    public void JoinStreamedInto(VersionVector vector)
    {
        lock (_lock)
        {
            vector.Join(_streamed);
        }
    }

    public bool IsAttached(ushort partition)
    {
        if (_detachedCount == 0)
        {
            return true;
        }

        lock (_lock)
        {
            return !_detached.Contains(partition);
        }
    }

    /// <summary>Whether anything is claimed of what others wrote in a partition, or their streams bring it.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="self">This node.</param>
    public bool HasOthers(ushort partition, ushort self)
    {
        lock (_lock)
        {
            return !_detached.Contains(partition) || _detached.HasOthers(partition, self);
        }
    }

    /// <summary>Whether a dot is applied in a partition.</summary>
    public bool Covers(ushort partition, Dot dot)
    {
        if (dot.Stamp.Value > Volatile.Read(ref CeilingOf(dot.Origin)))
        {
            return false;
        }

        lock (_lock)
        {
            return dot.Stamp <= Of(partition, dot.Origin);
        }
    }

    /// <summary>What is applied in a partition.</summary>
    public VersionVector In(ushort partition)
    {
        lock (_lock)
        {
            return VectorOf(partition);
        }
    }

    /// <summary>What is applied of one origin in a partition.</summary>
    public Stamp In(ushort partition, Origin origin)
    {
        lock (_lock)
        {
            return Of(partition, origin);
        }
    }

    /// <remarks>It needs no lock: a partition gets its own vector only while the <see cref="ApplyLock"/> is held exclusively.</remarks>
    public bool HasOwnVector(ushort partition) => _ahead.Contains(partition) || _gaps.Count > 0 || _detached.Contains(partition);

    /// <summary>Whether everything that the stream of an origin brings counts in a partition, and those of some others.
    /// </summary>
    public bool IsContinuous(ushort partition, Origin origin, ReadOnlySpan<Origin> others = default)
    {
        if (_detachedCount == 0 && _gaps.Count == 0)
        {
            return true;
        }

        lock (_lock)
        {
            foreach (Origin other in others)
            {
                if (!Counts(partition, other))
                {
                    return false;
                }
            }

            return Counts(partition, origin);
        }
    }

    /// <summary>A stream has brought everything of an origin up to a stamp.</summary>
    public void RaiseStream(Origin origin, Stamp closed)
    {
        lock (_lock)
        {
            RaiseCeiling(origin, closed);
            _streamed.Raise(origin, closed);
            if (_gaps.TryGetValue(origin, out StreamGap gap))
            {
                _gaps[origin] = gap with { Through = Stamp.Max(gap.Through, closed) };
            }
            else
            {
                _base.Raise(origin, closed);
            }
        }
    }

    /// <summary>A stream goes on behind a hole that reaches up to a stamp.</summary>
    public void OpenGap(Origin origin, Stamp floor)
    {
        lock (_lock)
        {
            // A lower floor, as of a refused entry, would let partitions count the writes that the open gap has left out.
            if (floor <= _base[origin] || floor < _gaps.GetValueOrDefault(origin).Floor)
            {
                return;
            }

            if (_gaps.ContainsKey(origin))
            {
                // Where the hole before was closed, what came above it stays applied; it is not contiguous with what
                // comes now.
                KeepApart(origin);
            }

            _gaps[origin] = new StreamGap(floor, floor);
        }
    }

    /// <summary>A stream begins; it brings all attached partitions, and some others. In those a hole before it counts
    /// whatever the common vector says, and also where they have not heard of its origin yet.</summary>
    public void Begin(Origin origin, StreamFilter filter, PartitionSet before, Stamp floor = default)
    {
        lock (_lock)
        {
            _version += _detachedCount > 0 ? 1 : 0;
            _detached.Begin(origin, filter, before);
            if (floor > Stamp.Zero)
            {
                _detached.RaiseFloors(origin, floor);
            }
        }
    }

    /// <summary>What <see cref="OpenGap"/> is for attached partitions, for the detached ones.</summary>
    public void RaiseFloors(Origin origin, Stamp floor)
    {
        lock (_lock)
        {
            _detached.RaiseFloors(origin, floor);
        }
    }

    /// <summary>This node writes under an origin. In detached partitions only what it wrote later than a stamp is surely
    /// here.</summary>
    public void BeginOwn(Origin origin, Stamp floor)
    {
        lock (_lock)
        {
            _detached.BeginOwn(origin, floor);
        }
    }

    /// <summary>Gives a partition a vector of its own: what is applied there now.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="own">Up to where this node's own writes are complete.</param>
    public void Detach(ushort partition, Dot own)
    {
        lock (_lock)
        {
            if (_detached.Contains(partition))
            {
                return;
            }

            VersionVector vector = VectorOf(partition);
            RaiseCeiling(own.Origin, own.Stamp);
            vector.Raise(own.Origin, own.Stamp);
            _ahead.Remove(partition);
            _detached.Add(partition, vector);
            _detached.SetFloor(partition, own.Origin, own.Stamp);
            NoteDetached();
        }
    }

    /// <summary>A detached partition is as if it had never been here.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="own">This node's own writes up to here may be missing from now on.</param>
    public void Reset(ushort partition, Dot own)
    {
        lock (_lock)
        {
            _former.Join(partition, VectorOf(partition), except: own.Origin);
            _former.Join(partition, _above[partition], except: own.Origin);
            _ahead.Remove(partition);
            _detached.Add(partition, new VersionVector());
            _detached.SetFloor(partition, own.Origin, own.Stamp);
            _above.Remove(partition);
            NoteDetached();
        }
    }

    /// <summary>No key has outlasted the drop of a partition.</summary>
    public void ForgetFormer(ushort partition)
    {
        lock (_lock)
        {
            _former.Remove(partition);
        }
    }

    /// <summary>A partition is held again: what was known there before counts as heard of, until its vector covers that.</summary>
    public void MentionFormer(ushort partition)
    {
        lock (_lock)
        {
            _above.Join(partition, _former[partition]);
            _former.Remove(partition);
        }
    }

    /// <summary>Something that this node wrote in a detached partition of which nothing is applied, up to a dot, is no
    /// longer here. What was heard of stays noted.</summary>
    public void ForgetOwn(ushort partition, Dot own)
    {
        lock (_lock)
        {
            if (_detached.Contains(partition))
            {
                _detached.Add(partition, new VersionVector());
                _detached.SetFloor(partition, own.Origin, own.Stamp);
            }
        }
    }

    /// <summary>Makes a partition's vector the common one, if it says at least as much.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="self">The origin of this node.</param>
    /// <param name="nodes">Whose streams must count in it: all that may still bring something.</param>
    /// <returns>Whether it is attached now.</returns>
    public bool TryAttach(ushort partition, Origin self, ReadOnlySpan<ushort> nodes)
    {
        lock (_lock)
        {
            if (!_detached.Contains(partition))
            {
                return true;
            }

            if (!_detached.IsContinuous(partition, self) || !_detached.Counts(partition, nodes) ||
                !ReachesBase(partition, self))
            {
                return false;
            }

            VersionVector vector = VectorOf(partition);
            _detached.Remove(partition);
            NoteDetached();
            foreach ((Origin origin, Stamp stamp) in vector.Entries)
            {
                if (stamp > _base[origin] && origin != self)
                {
                    _ahead.Raise(partition, origin, stamp);
                }
            }

            return true;
        }
    }

    /// <summary>Anti-entropy has brought a partition as far as a peer.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="vector">The peer's.</param>
    /// <param name="self">The origin of this node, all of whose writes are in attached partitions anyway.</param>
    public void RaisePartition(ushort partition, VersionVector vector, Origin self = default)
    {
        lock (_lock)
        {
            bool isDetached = _detached.Contains(partition);
            foreach ((Origin origin, Stamp stamp) in vector.Entries)
            {
                if (stamp <= Of(partition, origin) || (origin == self && !isDetached))
                {
                    continue;
                }

                RaiseCeiling(origin, stamp);
                if (isDetached)
                {
                    _detached.Raise(partition, origin, stamp);
                }
                else
                {
                    _ahead.Raise(partition, origin, stamp);
                }
            }
        }
    }

    /// <summary>Anti-entropy has brought some partitions as far as a peer.</summary>
    public void RaisePartitions(List<ushort> partitions, VersionVector vector, Origin self)
    {
        lock (_lock)
        {
            foreach (ushort partition in partitions)
            {
                RaisePartition(partition, vector, self);
            }
        }
    }

    /// <summary>What is applied or was heard of in a partition; null if that is just <see cref="Base"/>.</summary>
    public VersionVector? SeenIn(ushort partition)
    {
        lock (_lock)
        {
            if (_ahead[partition] is null && _gaps.Count == 0 && !_detached.Contains(partition) && _above[partition] is null)
            {
                return null;
            }

            VersionVector seen = VectorOf(partition);
            if (_above[partition] is { } above)
            {
                seen.Join(above);
            }

            return seen;
        }
    }

    /// <summary>Whether a vector says more of a partition than is applied there.</summary>
    public bool IsBehind(ushort partition, VersionVector vector, Origin self)
    {
        lock (_lock)
        {
            bool isOwnWhole = !_detached.Contains(partition) || _detached.IsContinuous(partition, self);
            foreach ((Origin origin, Stamp stamp) in vector.Entries)
            {
                if ((origin != self || !isOwnWhole) && stamp > Of(partition, origin))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>Whether a partition has all that the common vector says of other origins than this node's.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="self">The origin of this node.</param>
    /// <param name="except">Origins that have written nothing later than this do not count.</param>
    public bool IsEven(ushort partition, Origin self, Stamp except = default)
    {
        if (_detachedCount == 0)
        {
            return true;
        }

        lock (_lock)
        {
            return !_detached.Contains(partition) || ReachesBase(partition, self, except);
        }
    }

    /// <summary>Where those earlier incarnations of this node ended of which a partition lacks something; null for none.</summary>
    public VersionVector? PastMissingIn(ushort partition, Origin self)
    {
        if (IsAttached(partition))
        {
            return null;
        }

        lock (_lock)
        {
            VersionVector past = _base.Clone();
            past.Forget(dot => dot.Origin.Node != self.Node || dot.Origin == self || dot.Stamp <= Of(partition, dot.Origin));
            return past.Count > 0 ? past : null;
        }
    }

    /// <summary>Something beyond the vector was heard of.</summary>
    public void Mention(ushort partition, Dot dot)
    {
        lock (_lock)
        {
            if (dot.Stamp > Of(partition, dot.Origin))
            {
                _above.Raise(partition, dot.Origin, dot.Stamp);
            }
        }
    }

    /// <summary>Whether nothing beyond the vector is known in a partition.</summary>
    public bool IsTidy(ushort partition)
    {
        lock (_lock)
        {
            return _above.Forget(partition, (p, dot) => dot.Stamp <= Of(p, dot.Origin));
        }
    }

    /// <summary>Moves what all attached partitions have in common into the one vector.</summary>
    public void Fold()
    {
        lock (_lock)
        {
            if (_ahead.Count == 0 && _gaps.Count == 0)
            {
                return;
            }

            // What is ahead everywhere is ahead in the first partition.
            IEnumerable<Origin> raised = Attached.Count > 0 && _ahead[Attached.Members.First()] is { } ahead
                ? ahead.Entries.Select(entry => entry.Key)
                : [];
            foreach (Origin origin in _gaps.Keys.Concat(raised).Distinct().ToArray())
            {
                FoldOrigin(origin);
            }

            _ahead.Forget((_, dot) => dot.Stamp <= _base[dot.Origin]);
        }
    }

    /// <summary>
    /// <code>
    /// base vector | n u16 x { origin u32 | floor u64 | through u64 } | n u16 x { partition u16 | ahead vector }
    /// | n u16 x { partition u16 | above vector } | n u16 x { partition u16 | vector of a detached one }
    /// </code>
    /// What was known before a drop is written as heard of.
    /// </summary>
    public void Write(RecordWriter writer, Dot own)
    {
        lock (_lock)
        {
            VersionVector all = Base;
            all.Raise(own.Origin, own.Stamp);
            all.Write(writer.Reserve(all.EncodedLength));
            writer.WriteUInt16((ushort)_gaps.Count);
            foreach ((Origin origin, StreamGap gap) in _gaps.OrderBy(pair => pair.Key))
            {
                writer.WriteUInt32(origin.Value);
                writer.WriteUInt64(gap.Floor.Value);
                writer.WriteUInt64(gap.Through.Value);
            }

            _ahead.Write(writer);
            var above = new PartitionVectors();
            foreach ((ushort partition, VersionVector vector) in _above.All.Concat(_former.All))
            {
                above.Join(partition, vector);
            }

            above.Write(writer);
            _detached.Write(writer, own);
        }
    }

    public static AppliedTable Read(ref RecordReader reader, ReadOnlySpan<byte> source)
    {
        var table = new AppliedTable();
        table._base.Join(PartitionVectors.ReadVector(ref reader, source));
        for (int n = reader.ReadUInt16(); n > 0; n--)
        {
            table._gaps[new Origin(reader.ReadUInt32())] =
                new StreamGap(new Stamp(reader.ReadUInt64()), new Stamp(reader.ReadUInt64()));
        }

        table._ahead = PartitionVectors.Read(ref reader, source);
        table._above = PartitionVectors.Read(ref reader, source);
        table._detached.Read(ref reader, source);
        table.NoteDetached();
        Array.Fill(table._ceilings, table.Newest.Value);
        return table;
    }

    private ref ulong CeilingOf(Origin origin) => ref _ceilings[origin.Node % CeilingSlots * CeilingStride];

    private void RaiseCeiling(Origin origin, Stamp stamp) => Volatile.Write(ref CeilingOf(origin), Math.Max(CeilingOf(origin), stamp.Value));

    private bool Counts(ushort partition, Origin origin) => _detached.Contains(partition)
        ? _detached.IsContinuous(partition, origin)
        : !_gaps.TryGetValue(origin, out StreamGap gap) || Of(partition, origin) >= gap.Floor;

    private bool ReachesBase(ushort partition, Origin self, Stamp except = default)
    {
        foreach ((Origin origin, Stamp stamp) in _base.Entries)
        {
            if (origin != self && stamp > except && _detached.Of(partition, origin) < stamp)
            {
                return false;
            }
        }

        return true;
    }

    private void NoteDetached() => (_detachedCount, _attached, _version) = (_detached.Count, null, _version + 1);

    /// <summary>Up to where the stream of an origin was taken in since the start. The common vector may say more: what
    /// comparisons brought to attached partitions did not come to the others.</summary>
    private Stamp Streamed(Origin origin) => _streamed[origin];

    private VersionVector VectorOf(ushort partition)
    {
        VersionVector vector;
        if (_detached.Contains(partition))
        {
            vector = new VersionVector();
            foreach (Origin origin in _detached.OriginsOf(partition))
            {
                vector.Raise(origin, _detached.Of(partition, origin));
            }

            return vector;
        }

        vector = _base.Clone();
        if (_ahead[partition] is { } ahead)
        {
            vector.Join(ahead);
        }

        if (_gaps.Count == 0)
        {
            return vector;
        }

        foreach (Origin origin in _gaps.Keys)
        {
            if (vector[origin] > Stamp.Zero)
            {
                vector.Raise(origin, Of(partition, origin));
            }
        }

        return vector;
    }

    private Stamp Of(ushort partition, Origin origin)
    {
        if (_detachedCount > 0 && _detached.Contains(partition))
        {
            return _detached.Of(partition, origin);
        }

        Stamp applied = _base[origin];
        if (_ahead[partition] is { } ahead)
        {
            applied = Stamp.Max(applied, ahead[origin]);
        }

        return _gaps.Count > 0 && _gaps.TryGetValue(origin, out StreamGap gap) && applied >= gap.Floor
            ? Stamp.Max(applied, gap.Through)
            : applied;
    }

    private void KeepApart(Origin origin)
    {
        foreach (ushort p in Attached.Members)
        {
            if (Of(p, origin) is var applied && applied > _base[origin])
            {
                _ahead.Raise(p, origin, applied);
            }
        }
    }

    private void FoldOrigin(Origin origin)
    {
        // Where no partition is attached, nothing contradicts the stream.
        Stamp least = Attached.Count == 0 ? Streamed(origin) : Stamp.Latest;
        Stamp common = _base[origin];
        foreach (ushort partition in Attached.Members)
        {
            Stamp here = Of(partition, origin);
            least = here < least ? here : least;
            if (least <= common)
            {
                break;
            }
        }

        _base.Raise(origin, least);
        if (_gaps.TryGetValue(origin, out StreamGap gap) && _base[origin] >= gap.Floor)
        {
            _gaps.Remove(origin);
        }
    }

    /// <summary>A hole in the stream of an origin.</summary>
    /// <param name="Floor">Up to where entries may be missing.</param>
    /// <param name="Through">Up to where everything above the floor has come.</param>
    private readonly record struct StreamGap(Stamp Floor, Stamp Through);
}
