using System.Runtime.InteropServices;
using Marekvs.Abstractions.Sketches;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// The one lattice for everything mutable: a dotted cell with counter slots and a time-to-live register.
/// <para>
/// Dots: per origin the newest write, live or dead; the join keeps the larger stamp, at equal stamps dead, or what was
/// said of one sketch or of one patched value together. Visible is
/// the live dot with the largest (stamp, origin), unless all live dots carry the same mark or one dot is a final
/// removal. One entry per origin is exact, not an approximation: an origin always sees its own past, so whoever saw its newest dot saw all before.
/// </para>
/// <para>
/// Expiry: a value has no deadline unless its origin has an entry with that dot or a later one. The entries make up
/// the cell's <see cref="Life"/>, and what belongs to an earlier life is hidden.
/// </para>
/// </summary>
/// <remarks>A record is the whole lattice element: value, counter and time to live of a string or of an element travel
/// and are merged together. The usual record is 13 bytes long and needs no object. Its bytes: <see cref="CellCodec"/>.
/// What writes add: <see cref="CellDelta"/>.</remarks>
public sealed partial class Cell
{
    /// <summary>No time to live.</summary>
    public const long NoDeadline = long.MaxValue;

    /// <summary>A register entry that a later write replaced.</summary>
    public const long DeadDeadline = long.MinValue;

    private readonly List<CellDot> _dots = [];
    private readonly List<CounterSlot> _slots = [];
    private readonly List<CellDeadline> _deadlines = [];
    private Stamp _previousEnd;

    /// <summary>The dots, sorted by origin.</summary>
    public IReadOnlyList<CellDot> Dots => _dots;

    /// <summary>The counter slots, sorted by origin.</summary>
    public IReadOnlyList<CounterSlot> Slots => _slots;

    /// <summary>The expiry entries, sorted by origin; a set one precedes a carried one.</summary>
    public IReadOnlyList<CellDeadline> Deadlines => _deadlines;

    /// <summary>The lists themselves, for the codec and the causal join: who changes them keeps them sorted.</summary>
    internal List<CellDot> DotList => _dots;

    /// <inheritdoc cref="DotList"/>
    internal List<CounterSlot> SlotList => _slots;

    /// <inheritdoc cref="DotList"/>
    internal List<CellDeadline> DeadlineList => _deadlines;

    /// <summary>The newest operation joined in while slots are held: a fully reset slot may be forgotten once every
    /// replica has seen this.</summary>
    public Stamp Version { get; internal set; }

    /// <summary>Hides what is stamped up to here, for a reason outside the record: its key has begun another life, or
    /// it has expired and is retained. It is stored, but is neither joined nor part of the digest.</summary>
    public Stamp HiddenThrough { get; set; }

    /// <summary>Where the previous life ended, or zero. It stands for that life's entries, which later ones replace, and
    /// counts while it hides content; in a cell without any, while there is an entry. It is joined by maximum, and is not part of the digest.</summary>
    public Stamp PreviousEnd
    {
        get => _previousEnd != Stamp.Zero && (Newest == Stamp.Zero
            ? _deadlines.Exists(static entry => entry.IsLive)
            : HoldsBetween(Stamp.Zero, _previousEnd)) ? _previousEnd : Stamp.Zero;
        set => _previousEnd = value;
    }

    /// <summary>Its current life.</summary>
    public Life Life => _deadlines.Count > 0 && IsOfFormat3 && HiddenThrough == Stamp.Zero ? LongestLife() : Life.Of(this);

    /// <summary>See <see cref="Life.Cut"/>.</summary>
    public Stamp Cut => _deadlines.Count == 0 && PreviousEnd == Stamp.Zero ? HiddenThrough : Life.Cut;

    /// <summary>The oldest write that its content continues, hidden or not. A node that knows it may renew the cell.
    /// </summary>
    public Stamp Oldest
    {
        get
        {
            Stamp oldest = ContentAfter(Stamp.Zero).Oldest;
            foreach (CellDot dot in _dots.Where(static dot => dot.IsUpdate))
            {
                oldest = Stamp.Min(oldest, dot.Root.Stamp);
            }

            return _deadlines.Where(static entry => entry.IsLive).Aggregate(oldest, static (least, entry) => Stamp.Min(least, entry.Since));
        }
    }

    /// <summary>The newest stamp of its values and increments; zero if it has none.</summary>
    public Stamp Newest => ContentAfter(Stamp.Zero).Newest;

    /// <summary>The number of its parts, which tells whether something was dropped.</summary>
    public int Size => _dots.Count + _deadlines.Count + _slots.Sum(static slot => slot.HasEarlier ? 2 : 1) +
        PendingEdits + (Folded is null ? 0 : 1);

    /// <summary>Whether one origin has written its only value or counter and its TTL. The entries then follow from the
    /// deadline and its stamp; see <see cref="AddOwnDeadline"/>.</summary>
    public bool HasOwnDeadlineOnly => HiddenThrough == Stamp.Zero && PreviousEnd == Stamp.Zero && Edits is null &&
        _deadlines is [{ IsLive: true, IsCarried: false, KeptFrom.Value: 0 } set, ..] && (_dots, _slots) switch
        {
            ([{ IsLive: true } dot], []) => dot.Origin == set.Origin && _deadlines.Count == 1,
            ([], [{ IsPresent: true, HasEarlier: false } slot]) =>
                slot.Origin == set.Origin && slot.Generation <= set.End &&
                (_deadlines.Count == 1 || (_deadlines is [_, var carried] && IsOfIncrement(carried))),
            _ => false,
        };

    /// <summary>Whether it is unchanged since data format 3 stored it. Its longest deadline still counts then, as it
    /// does in the stored indexes.</summary>
    internal bool IsOfFormat3 { get; set; }

    /// <summary>Whether it holds something of an ended life.</summary>
    public bool IsHiding => Cut != Stamp.Zero;

    /// <summary>Whether nothing at all is held, not even a tombstone.</summary>
    public bool IsEmpty => _dots.Count == 0 && _slots.Count == 0 && _deadlines.Count == 0 && Edits is null;

    /// <summary>Whether a reader sees the element (deadlines aside).</summary>
    public bool IsVisible
    {
        get
        {
            (bool isLive, Stamp cut) = (false, Cut);
            foreach (CellDot dot in _dots)
            {
                if (dot.State == DotState.Final)
                {
                    return HasCounter;
                }

                isLive |= Shows(dot, cut);
            }

            return isLive || HasCounter || EditsAfter(cut).Newest != Stamp.Zero;
        }
    }

    /// <summary>Whether something is held that only says what was removed.</summary>
    public bool HasMarkers => _dots.Exists(dot => !dot.IsLive) || _slots.Exists(slot => !slot.IsPresent) ||
        _deadlines.Exists(entry => !entry.IsLive && FindDot(entry.Origin) < 0);

    /// <summary>Whether some increment is not reset.</summary>
    public bool HasCounter
    {
        get
        {
            Stamp cut = _slots.Count == 0 ? default : Cut;
            foreach (ref readonly CounterSlot slot in CollectionsMarshal.AsSpan(_slots))
            {
                if (Shows(slot, cut))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>What the slots add to the base value, summed in origin order so that it is bit-identical everywhere.
    /// </summary>
    public CounterSum CounterWorth
    {
        get
        {
            (CounterSum sum, Stamp cut) = (default, Cut);
            foreach (ref readonly CounterSlot slot in CollectionsMarshal.AsSpan(_slots))
            {
                if (Shows(slot, cut))
                {
                    sum += slot.EarlierSince > cut ? slot.Earlier + slot.Worth : slot.Worth;
                }
            }

            return sum;
        }
    }

    /// <summary>The deadline of its life in unix milliseconds, or <see cref="NoDeadline"/>.</summary>
    public long EffectiveDeadline => _deadlines.Count == 0 ? NoDeadline : Life.Deadline;

    /// <summary>The earliest insertion among the values and counter slots that are shown.</summary>
    public Stamp Inserted
    {
        get
        {
            (Stamp first, Stamp cut) = (Stamp.Latest, Cut);
            foreach (ref readonly CellDot dot in CollectionsMarshal.AsSpan(_dots))
            {
                first = Shows(dot, cut) ? Stamp.Min(first, dot.Inserted == Stamp.Zero ? dot.Stamp : dot.Inserted) : first;
            }

            foreach (ref readonly CounterSlot slot in CollectionsMarshal.AsSpan(_slots))
            {
                first = Shows(slot, cut) ? Stamp.Min(first, slot.Generation) : first;
            }

            return first;
        }
    }

    /// <summary>The dot whose payload a reader sees.</summary>
    /// <param name="visible">The dot.</param>
    /// <returns>False when no dot is live; a counter may still be visible.</returns>
    public bool TryGetVisible(out CellDot visible)
    {
        Stamp cut = Cut;
        bool isFound = TryFindWinner(cut, out CellDot winner);
        bool isUnion = isFound && winner.State == DotState.LiveUnion &&
            !_dots.Exists(dot => Shows(dot, cut) && dot.State != DotState.LiveUnion);
        visible = isUnion ? winner with { Payload = UnionOr(winner.Payload) } : winner;
        return isFound;
    }

    /// <summary>The dot that wins among those after a cut.</summary>
    internal bool TryFindWinner(Stamp cut, out CellDot visible)
    {
        visible = default;
        bool any = false;
        bool uniform = true;
        foreach (CellDot dot in _dots)
        {
            if (dot.State == DotState.Final)
            {
                visible = default;
                return false;
            }

            if (!Shows(dot, cut))
            {
                continue;
            }

            uniform &= !any || dot.State == visible.State;
            if (!any || Outranks(dot, visible))
            {
                visible = dot;
            }

            any = true;
        }

        if (!any || !uniform || visible.State is DotState.Live or DotState.LiveUnion)
        {
            return any;
        }

        foreach (CellDot dot in _dots)
        {
            if (Shows(dot, cut) && PreferMarked(dot, visible))
            {
                visible = dot;
            }
        }

        return true;
    }

    /// <summary>The slot of an origin.</summary>
    /// <param name="origin">The origin.</param>
    /// <returns>The slot, or null.</returns>
    public CounterSlot? FindSlot(Origin origin)
    {
        foreach (CounterSlot slot in _slots)
        {
            if (slot.Origin == origin)
            {
                return slot;
            }
        }

        return null;
    }

    /// <summary>Whether a reader may see a dot.</summary>
    internal bool Shows(in CellDot dot) => Shows(dot, Cut);

    /// <summary>Whether a reader may see what a slot counts.</summary>
    internal bool Shows(in CounterSlot slot) => Shows(slot, Cut);

    /// <summary>The oldest and the newest stamp of the values, edits and increments after a cut.</summary>
    internal (Stamp Oldest, Stamp Newest) ContentAfter(Stamp cut)
    {
        (Stamp oldest, Stamp newest) = EditsAfter(cut);
        foreach (ref readonly CellDot dot in CollectionsMarshal.AsSpan(_dots))
        {
            if (Shows(dot, cut))
            {
                (oldest, newest) = (Stamp.Min(oldest, dot.Stamp), Stamp.Max(newest, dot.Stamp));
            }
        }

        foreach (ref readonly CounterSlot slot in CollectionsMarshal.AsSpan(_slots))
        {
            if (Shows(slot, cut))
            {
                oldest = Stamp.Min(oldest, slot.EarlierSince > cut ? slot.EarlierSince : slot.Generation);
                newest = Stamp.Max(newest, slot.Updated);
            }
        }

        return (oldest, newest);
    }

    /// <summary>Whether an entry is the one that the last increment of its origin has carried.</summary>
    internal bool IsOfIncrement(in CellDeadline entry) => entry.IsCarried && FindSlot(entry.Origin)?.Updated == entry.Stamp;

    internal bool HasFinal => _dots.Exists(dot => dot.State == DotState.Final);

    /// <summary>Joins in a dot.</summary>
    /// <param name="dot">The dot. Its payload is kept by reference.</param>
    public void AddDot(in CellDot dot)
    {
        JoinDot(CellRoots.Meet(this, dot));
        ApplyDotsToEdits();
    }

    private void JoinDot(in CellDot dot)
    {
        int at = FindDot(dot.Origin);
        if (at < 0)
        {
            MakeRoom(_dots);
            _dots.Insert(~at, dot);
        }
        else if (dot.Stamp > _dots[at].Stamp || (dot.Stamp == _dots[at].Stamp && dot.State == DotState.Dead))
        {
            _dots[at] = dot;
        }
        else if (dot.Stamp == _dots[at].Stamp && _dots[at].HasPayload && (dot.HasPatches || _dots[at].HasPatches))
        {
            _dots[at] = PatchedValue.Join(_dots[at], dot);
        }
        else if (dot.Stamp == _dots[at].Stamp && IsPartOfSketch(dot) && IsPartOfSketch(_dots[at]))
        {
            bool isWhole = dot.IsLive || _dots[at].IsLive;
            _dots[at] = new CellDot(
                dot.Origin, dot.Stamp, isWhole ? DotState.LiveUnion : DotState.Added,
                HyperLogLogUnion.Join(_dots[at].Payload, dot.Payload));
        }

        DropSuperseded(dot.Origin);
    }

    /// <summary>Joins in a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="version">The stamp of the operation that touched it.</param>
    public void AddSlot(in CounterSlot slot, Stamp version)
    {
        Version = Stamp.Max(Version, version);
        for (int i = 0; i < _slots.Count; i++)
        {
            if (_slots[i].Origin == slot.Origin)
            {
                _slots[i] = CounterSlot.Join(_slots[i], slot);
                return;
            }

            if (_slots[i].Origin > slot.Origin)
            {
                _slots.Insert(i, slot);
                return;
            }
        }

        MakeRoom(_slots);
        _slots.Add(slot);
    }

    /// <summary>Replaces the slot of an origin that is held: the increment of its own writer, or the taking back of
    /// one that was not committed.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="version">The version that goes with it.</param>
    public void ReplaceSlot(in CounterSlot slot, Stamp version)
    {
        foreach (ref CounterSlot held in CollectionsMarshal.AsSpan(_slots))
        {
            if (held.Origin == slot.Origin)
            {
                held = slot;
            }
        }

        Version = version;
    }

    /// <summary>Lets the dot that a reader sees say something else: what it said, merged with what others did.</summary>
    /// <param name="payload">The value; kept by reference.</param>
    public void AmendVisible(ReadOnlyMemory<byte> payload)
    {
        if (TryGetVisible(out CellDot visible))
        {
            int at = FindDot(visible.Origin);
            _dots[at] = _dots[at] with { Payload = payload };
        }
    }

    /// <summary>Joins in an expiry entry.</summary>
    /// <param name="entry">The entry.</param>
    public void AddDeadline(in CellDeadline entry)
    {
        CellDeadline added = entry.IsLive ? entry : new CellDeadline(entry.Origin, entry.Stamp, DeadDeadline);
        foreach (CellDeadline own in CollectionsMarshal.AsSpan(_deadlines))
        {
            // Its writer may have purged the previous life, which is still here.
            _previousEnd = own.Origin == added.Origin ? Stamp.Max(_previousEnd, own.EndBefore(added)) : _previousEnd;
        }

        int at = FindDeadline(added.Origin, added.IsCarried);
        if (at < 0)
        {
            MakeRoom(_deadlines);
            _deadlines.Insert(~at, added);
        }
        else
        {
            _deadlines[at] = CellDeadline.Join(_deadlines[at], added);
        }

        DropSuperseded(entry.Origin);
    }

    /// <summary>Gives the only value or counter a TTL of its own origin. The life began with that content, and a later
    /// increment has carried it.</summary>
    /// <param name="given">When the TTL was set.</param>
    /// <param name="deadline">Unix milliseconds.</param>
    public void AddOwnDeadline(Dot given, long deadline)
    {
        (Stamp oldest, Stamp newest) = ContentAfter(Stamp.Zero);
        var life = new Life(Stamp.Zero, oldest, Stamp.Latest, deadline);
        AddDeadline(life.EntryOf(given, deadline));
        if (_slots.Count > 0 && newest > given.Stamp && deadline != NoDeadline)
        {
            AddDeadline(life.EntryOf(new Dot(newest, given.Origin), deadline) with { IsCarried = true });
        }
    }

    /// <summary>Joins another state or a delta of the same element into this one.</summary>
    /// <param name="other">The other state; not changed, payloads are shared.</param>
    public void Join(Cell other)
    {
        ArgumentNullException.ThrowIfNull(other);
        IsOfFormat3 = false;
        Stamp previousEnd = Stamp.Max(PreviousEnd, other.PreviousEnd);
        foreach (CellDeadline entry in other._deadlines)
        {
            AddDeadline(entry);
        }

        foreach (CellDot dot in other._dots)
        {
            // The edits meet all dots at once, below: a fold's tombstones would not know of an update that follows.
            JoinDot(CellRoots.Meet(this, dot));
        }

        foreach (CounterSlot slot in other._slots)
        {
            AddSlot(slot, other.Version);
        }

        JoinEdits(other.Edits);
        _previousEnd = Stamp.Max(_previousEnd, previousEnd);
    }

    /// <summary>A copy that shares payloads.</summary>
    public Cell Clone()
    {
        var copy = new Cell { Version = Version, IsOfFormat3 = IsOfFormat3, Edits = Edits };
        (copy.HiddenThrough, copy.PreviousEnd) = (HiddenThrough, PreviousEnd);
        MakeRoom(copy._dots, _dots.Count);
        copy._dots.AddRange(_dots);
        MakeRoom(copy._slots, _slots.Count);
        copy._slots.AddRange(_slots);
        MakeRoom(copy._deadlines, _deadlines.Count);
        copy._deadlines.AddRange(_deadlines);
        return copy;
    }

    /// <summary>A copy whose dots hold their payloads in another form.</summary>
    /// <param name="change">Replaces a dot with one of the same origin, stamp and state.</param>
    public Cell WithDots(Func<CellDot, CellDot> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        Cell copy = Clone();
        for (int i = 0; i < _dots.Count; i++)
        {
            copy._dots[i] = change(_dots[i]);
        }

        copy.ChangeFold(change);

        return copy;
    }

    /// <summary>
    /// Forgets what the applied vector already says: a dead entry whose dot is covered, what was added to one that was
    /// removed, and, once every replica has seen them, a fully reset slot, and a final removal with what it hides. This
    /// changes the representation, not the lattice element.
    /// </summary>
    /// <param name="isCovered">Whether the local applied vector covers a dot.</param>
    /// <param name="stableThrough">Everything up to here is applied on every active replica.</param>
    /// <param name="isActive">Whether an origin writes among the active replicas; null when all do. The reset slot of
    /// one that was cut off stays until it is back: it may still be adding to what was reset.</param>
    /// <param name="absentKnowThrough">Absent replicas know no later write; zero if there are none. Resets and final
    /// removals of what they can know stay.</param>
    public void Prune(
        Func<Dot, bool> isCovered, Stamp stableThrough, Func<Origin, bool>? isActive = null, Stamp absentKnowThrough = default)
    {
        ArgumentNullException.ThrowIfNull(isCovered);
        KillFinal(stableThrough, absentKnowThrough);
        _dots.RemoveAll(dot => dot.State is DotState.Dead or DotState.Added && isCovered(dot.Dot));

        // A dead register entry hides the implicit "no deadline" of a live dot, so it lives as long as that dot.
        _deadlines.RemoveAll(entry => !entry.IsLive && FindDot(entry.Origin) < 0
            && isCovered(new Dot(entry.Stamp, entry.Origin)));
        if (Version <= stableThrough)
        {
            _slots.RemoveAll(slot => !slot.IsPresent && (isActive is null || isActive(slot.Origin)) &&
                (absentKnowThrough == Stamp.Zero || slot.Generation > absentKnowThrough));
        }

        if (_slots.Count == 0)
        {
            Version = Stamp.Zero;
        }
    }

    /// <summary>Drops what a clear vector covers: everything the deleter of the whole key had seen. A counter slot with a later
    /// increment stays whole until its reset arrives. A final removal goes on hiding what the deleter had not seen either.</summary>
    /// <param name="clear">The clear vector.</param>
    /// <param name="withCounters">Also drop slots whose generation began within the vector, increments it has not
    /// seen included: the rule of FLUSHALL.</param>
    public void Clear(VersionVector clear, bool withCounters = false)
    {
        ArgumentNullException.ThrowIfNull(clear);
        DropEdits(clear.Covers);
        _slots.RemoveAll(slot => withCounters
            ? clear.Covers(new Dot(slot.Generation, slot.Origin))
            : slot.IsPresent && clear.Covers(new Dot(slot.Updated, slot.Origin)));

        CellRoots.Clear(this, clear);

        // A dead dot may stand for a final removal that has yet to arrive, and that the vector would let pass.
        _dots.RemoveAll(dot => dot.State is not (DotState.Final or DotState.Dead) && clear.Covers(dot.Dot));
        _deadlines.RemoveAll(entry => clear.Covers(new Dot(entry.Stamp, entry.Origin)));
        DropEarlier(slot => clear.Covers(new Dot(slot.EarlierSince, slot.Origin)));
    }

    /// <summary>Takes out of a delta what is applied already: joined again, it would bring back what was removed and
    /// forgotten since. Removals and what is added to a dot stay; they bring nothing back.</summary>
    /// <param name="isApplied">Whether the local applied vector covers a dot.</param>
    public void DropApplied(Func<Dot, bool> isApplied)
    {
        ArgumentNullException.ThrowIfNull(isApplied);
        Edits = Edits?.Without(isApplied) is { IsEmpty: false } left ? left : null;
        _deadlines.RemoveAll(entry => entry.IsLive && isApplied(new Dot(entry.Stamp, entry.Origin)));
        _dots.RemoveAll(dot => dot.State is not (DotState.Dead or DotState.Added) && isApplied(dot.Dot));
        _slots.RemoveAll(slot => slot.IsPresent && isApplied(new Dot(slot.Updated, slot.Origin)));
    }

    /// <summary>Drops everything that is not a tombstone.</summary>
    public void KeepMarkers()
    {
        Edits = null;
        _dots.RemoveAll(dot => dot.IsLive);
        _deadlines.RemoveAll(entry => entry.IsLive);
        _slots.RemoveAll(slot => slot.IsPresent);
        HiddenThrough = Stamp.Zero;
    }

    /// <summary>Whether a value, an edit, an increment or a live entry is stamped within a range.</summary>
    /// <param name="after">The stamp before the range.</param>
    /// <param name="through">Its last stamp.</param>
    public bool HoldsBetween(Stamp after, Stamp through)
    {
        bool isWithin(Stamp stamp) => stamp > after && stamp <= through;
        return _dots.Exists(dot => dot.IsLive && isWithin(dot.Stamp)) || Edits?.HoldsBetween(after, through) == true ||
            _slots.Exists(slot => slot.IsPresent && (isWithin(slot.Updated) || isWithin(slot.EarlierSince))) ||
            _deadlines.Exists(entry => entry.IsLive && isWithin(entry.Stamp));
    }

    /// <summary>Drops what belongs to ended lives, and the marker of the next one unless it overrides a TTL.</summary>
    public void Purge()
    {
        Stamp cut = Cut;
        bool needsMarker = Life.Deadline == NoDeadline &&
            _deadlines.Exists(entry => entry.IsLive && entry.Deadline != NoDeadline && entry.Reach > cut);
        PurgeEdits(cut);
        _dots.RemoveAll(dot => dot.IsLive && !Shows(dot, cut));
        _slots.RemoveAll(slot => slot.IsPresent && !Shows(slot, cut));
        DropEarlier(slot => slot.EarlierSince <= cut);

        _deadlines.RemoveAll(entry => entry.IsLive && (entry.Reach <= cut || entry.Stamp <= HiddenThrough ||
            (entry.IsCarried && entry.Stamp <= cut) || (entry.IsMarker && !needsMarker)));
        (HiddenThrough, PreviousEnd) = (Stamp.Zero, Stamp.Zero);
    }

    /// <summary>Drops each <see cref="CounterSlot.Earlier"/> that another replica has applied and no longer has.
    /// </summary>
    /// <param name="other">Its state.</param>
    /// <param name="isApplied">Whether its applied vector covers a dot.</param>
    public void DropPurgedTotals(Cell other, Func<Dot, bool> isApplied) => DropEarlier(slot =>
        other.FindSlot(slot.Origin) is var theirs && theirs?.EarlierSince != slot.EarlierSince &&
        theirs?.Generation != slot.EarlierSince && isApplied(new Dot(slot.EarlierSince, slot.Origin)));

    private void DropEarlier(Predicate<CounterSlot> isGone)
    {
        foreach (ref CounterSlot slot in CollectionsMarshal.AsSpan(_slots))
        {
            slot = slot.HasEarlier && isGone(slot) ? slot.WithoutEarlier() : slot;
        }
    }

    private static bool Shows(in CellDot dot, Stamp cut) => dot.IsLive && dot.Stamp > cut;

    private static bool Shows(in CounterSlot slot, Stamp cut) => slot.IsPresent && slot.Updated > cut;

    /// <summary>See <see cref="IsOfFormat3"/>.</summary>
    private Life LongestLife()
    {
        CellDeadline longest = _deadlines.MaxBy(static entry => entry.Deadline);
        Stamp since = longest.Since;
        return !longest.IsLive || (!HasFinal && _dots.Exists(dot => dot.IsLive && FindDeadline(dot.Origin) < 0))
            ? new Life(Stamp.Zero, since, Stamp.Latest, NoDeadline)
            : new Life(Stamp.Zero, since, Stamp.Max(longest.End, Newest), longest.Deadline);
    }

    /// <summary>The union of the live payloads, or the newest of them when it stands alone or one is no sketch.</summary>
    private ReadOnlyMemory<byte> UnionOr(ReadOnlyMemory<byte> newest)
    {
        CellDot[] live = [.. _dots.Where(dot => Shows(dot))];
        return live.Length == 1 ? newest : HyperLogLogUnion.TryUnite(live.Select(dot => dot.Payload)) ?? newest;
    }

    /// <summary>Most cells hold one of a kind, and a list would begin with room for four: half a kilobyte for slots.
    /// </summary>
    private static void MakeRoom<T>(List<T> list, int count = 1)
    {
        if (list.Capacity == 0)
        {
            list.Capacity = count;
        }
    }

    private static bool IsPartOfSketch(in CellDot dot) => dot.State is DotState.LiveUnion or DotState.Added;

    /// <summary>The later dot wins, except that NX loses to any other write, as in both serial orders.</summary>
    private static bool Outranks(in CellDot candidate, in CellDot visible) =>
        (candidate.State == DotState.LiveIfFirst) == (visible.State == DotState.LiveIfFirst)
            ? candidate.Dot > visible.Dot
            : visible.State == DotState.LiveIfFirst;

    private static bool PreferMarked(in CellDot candidate, in CellDot visible) => visible.State switch
    {
        DotState.LiveIfFirst => candidate.Dot < visible.Dot,
        DotState.LiveGreatest => Compare(candidate, visible) > 0,
        DotState.LiveLeast => Compare(candidate, visible) < 0,
        _ => false,
    };

    private static int Compare(in CellDot left, in CellDot right) =>
        left.Payload.Span.SequenceCompareTo(right.Payload.Span);

    /// <summary>A final removal that every replica has seen, together with all it hides, is a removal like others.
    /// </summary>
    private void KillFinal(Stamp stableThrough, Stamp absentKnowThrough)
    {
        if (HasFinal && _dots.TrueForAll(dot => dot.Stamp <= stableThrough &&
            (dot.State != DotState.Final || absentKnowThrough == Stamp.Zero || dot.Inserted > absentKnowThrough)))
        {
            for (int i = 0; i < _dots.Count; i++)
            {
                _dots[i] = new CellDot(_dots[i].Origin, _dots[i].Stamp, DotState.Dead, default);
            }
        }
    }

    /// <summary>Where the entry of an origin is, or the complement of where it belongs.</summary>
    internal int FindDot(Origin origin) => CollectionsMarshal.AsSpan(_dots).BinarySearch(new OriginOf(origin));

    /// <inheritdoc cref="FindDot"/>
    internal int FindDeadline(Origin origin, bool isCarried = false) =>
        CollectionsMarshal.AsSpan(_deadlines).BinarySearch(new OriginOf(origin, isCarried));

    /// <summary>A value replaces its origin's earlier entries, and a set or dead entry its carried one.</summary>
    private void DropSuperseded(Origin origin)
    {
        int dot = FindDot(origin);
        int entry = FindDeadline(origin);
        if (FindDeadline(origin, isCarried: true) is >= 0 and int carried && _deadlines[carried].Stamp <=
            Stamp.Max(dot < 0 ? default : _dots[dot].Stamp, entry < 0 ? default : _deadlines[entry].Stamp))
        {
            _deadlines.RemoveAt(carried);
        }

        if (dot >= 0 && entry >= 0 &&
            (_deadlines[entry].Stamp < _dots[dot].Stamp || IsImplied(_deadlines[entry], _dots[dot])))
        {
            CellDeadline implied = new(origin, _dots[dot].Stamp, _dots[dot].IsLive ? NoDeadline : DeadDeadline);
            _previousEnd = Stamp.Max(_previousEnd, _deadlines[entry].EndBefore(implied));
            _deadlines.RemoveAt(entry);
        }
    }

    /// <summary>Whether an entry says only what its dot says without it.</summary>
    internal static bool IsImplied(in CellDeadline entry, in CellDot dot) =>
        entry is { Deadline: NoDeadline, KeptFrom.Value: 0 } && entry.Stamp == dot.Stamp;

    /// <summary>Finds entries by their origin.</summary>
    private readonly struct OriginOf(Origin origin, bool isCarried = false) : IComparable<CellDot>, IComparable<CellDeadline>
    {
        public int CompareTo(CellDot other) => origin.CompareTo(other.Origin);

        public int CompareTo(CellDeadline other) =>
            origin == other.Origin ? isCarried.CompareTo(other.IsCarried) : origin.CompareTo(other.Origin);
    }
}
