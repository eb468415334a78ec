using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Joins deltas into what is resident: those of the journal after a start, and those of peers. The locks of the keys are
/// held; who calls settles the keys touched.
/// </summary>
/// <remarks>With <c>snapshotDigests</c> it works on the private keys of a <see cref="ReadSnapshot"/> and changes nothing else.</remarks>
internal sealed class RecordJoins(
    KeyspaceData data, CausalContext context, ColdReader reader, Tombstones tombstones, ChangeCommit changes,
    PartitionTable? snapshotDigests = null)
{
    private readonly RecordWriter _suffix = new(64);
    private readonly KeyRange _ranges = new(data, reader);
    private readonly ReplayedExpiry _replayed = new(context, reader);
    private readonly FlushCommit _flushes = new(data, context, changes);
    private readonly RangeJoins _trims = new(data, context);
    private readonly ConflictFinder? _conflicts = snapshotDigests is null ? changes.Conflicts : null;
    private OverwriteJoins? _overwrites;
    private Dot _writer;
    private bool _isReplay;
    private bool _isOfComparison;

    // The time of a writer of data format 3, if its stamps were ahead of that.
    private Stamp _moment = Stamp.Latest;

    /// <summary>What the joins of one entry changed.</summary>
    public CallEffects Effects { get; } = new(data, tombstones, snapshotDigests);

    public KeyLives Lives { get; } = new(data, context, reader);

    /// <summary>The deletes that filter what is joined.</summary>
    public PendingClears Clears { get; } = snapshotDigests is null ? context.Clears : new PendingClears();

    /// <summary>The records of another entry follow.</summary>
    /// <param name="isOfComparison">Whether they are what came of a comparison, and not what somebody wrote.</param>
    /// <param name="writer">The dot of a peer's streamed entry.</param>
    public void BeginEntry(bool isOfComparison = false, Dot writer = default) =>
        (_moment, _isOfComparison, _writer) = (Stamp.Latest, isOfComparison, writer);

    /// <summary>Joins one record of an entry.</summary>
    /// <param name="entry">Its key, resident.</param>
    /// <param name="record">The record.</param>
    /// <param name="stamp">The newest stamp of the entry.</param>
    /// <param name="isReplay">Whether the entry comes from this node's own journal, where what deletes something always
    /// follows it; from a peer, what is applied already may be deleted here and must not come back.</param>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public void Join(KeyEntry entry, in JournalEntry.RecordEnumerator record, Stamp stamp, bool isReplay)
    {
        if (JournalEntry.IsMoment(record, out long moment))
        {
            _moment = moment < 0 ? _moment : Stamp.FromUnixMilliseconds(Math.Max(1, moment));
            return;
        }

        if (snapshotDigests is null)
        {
            // In a replay, or after a flush in the same entry.
            data.Unswept.Sweep(entry);
        }

        if (record.Tag == RangeTombstone.Tag)
        {
            _trims.Join(PendingClear.OfRange(entry.Partition, entry.Name, RangeTombstone.Read(record), stamp), entry, Effects);
            return;
        }

        _isReplay = isReplay;
        bool isValue = record.Tag == data.Types.Single?.Kind.Tag;
        bool isElement = !isValue && data.Types.KindOf(record.Tag) is not null;
        if ((isValue || isElement) && entry.FirstDeadline <= stamp.UnixMilliseconds)
        {
            // A value that carries the key's deadline was written within its life, whatever its stamp.
            RecordState delta = RecordState.Read(record.Delta);
            bool carries = isValue && entry.Value.IsVisible && delta.Deadline == entry.Deadline;
            EndLifeBefore(entry, record.Tag, carries ? Stamp.Zero : delta.Newest);
        }

        LifeBounds before = isElement ? default : KeyLives.BoundsOf(entry);
        if (OverwriteRecord.Is(record.Tag, record.Element))
        {
            (_overwrites ??= new OverwriteJoins(data, context, reader, this)).Join(entry, new OverwriteRecord(record.Element));
        }
        else if (record.Tag == LargeValueRecord.Tag)
        {
            ReplayLargeValue(entry, record.Delta);
        }
        else if (!CellCodec.IsPatch(record.Delta) || !TryPatch(entry, record.Tag, CellCodec.Read(record.Delta).Dots[0]))
        {
            Join(entry, record.Tag, record.Element, record.Delta, stamp);
        }

        if (!isElement)
        {
            Lives.Review(entry, before, newest: Stamp.Zero, Effects);
        }
    }

    /// <summary>Where a record of an entry, which is no delete, has its place in the key.</summary>
    public byte[] SuffixOf(in JournalEntry.RecordEnumerator record)
    {
        if (record.Tag == StorageKeys.RegisterTag || record.Tag == data.Types.Single?.Kind.Tag)
        {
            return [record.Tag];
        }

        RecordKind kind = data.Types.KindOf(record.Tag) ?? throw new RecordFormatException(
            $"no loaded module knows record kind {record.Tag}");
        ElementSuffix.Write(_suffix, kind, record.Element);
        return _suffix.ToArray();
    }

    /// <summary>Data that was read for the next joins before the locks were taken.</summary>
    public Preload Preload => field ??= new Preload(data, reader);

    public ValueReceiver LargeValues => field ??= new ValueReceiver(data, Effects);

    /// <summary>Whether Redis replicas are sent the effect of each join.</summary>
    public bool HasReplicas => changes.Propagate is not null;

    /// <summary>Whether a record may give its key a deadline that has passed, so that the key is searched for later elements.</summary>
    public bool MayExpireKey(in JournalEntry.RecordEnumerator record) => record.Tag == data.Types.Single?.Kind.Tag ||
        (record.Tag == StorageKeys.RegisterTag && CellCodec.Read(record.Delta).Deadlines
            .Any(entry => !entry.IsLive || entry.Deadline <= context.LatestAcceptable.UnixMilliseconds));

    /// <summary>Whether joining an element into a paged collection may read others: the key is about to expire, or a Redis replica
    /// has to be sent the effect.</summary>
    public bool MayScan(KeyEntry entry) => changes.Propagate is not null || entry.Elements is { HasEndedLife: true } || !entry.HasContent ||
        entry.IsExpired(context.LatestAcceptable.UnixMilliseconds);

    /// <summary>Notes what an entry says that lies beyond the applied vector.</summary>
    /// <param name="record">A record of the entry.</param>
    /// <param name="dot">The entry's newest stamp, and who wrote it; nobody when anti-entropy brought it.</param>
    /// <param name="isOpen">Whether the entry comes before all that its origin wrote earlier.</param>
    public void Mention(in JournalEntry.RecordEnumerator record, Dot dot, bool isOpen)
    {
        ushort partition = record.Partition;
        if (dot.Origin != default && (isOpen || context.Applied.HasOwnVector(partition)))
        {
            context.Applied.Mention(partition, dot);
        }

        if (record.Tag is JournalEntry.ClearTag or RangeTombstone.Tag or PublishRecord.Tag or JournalEntry.LegacyRenameTag)
        {
            foreach ((Origin origin, Stamp stamp) in VersionVector.Read(record.Delta, out _).Entries)
            {
                if (origin != dot.Origin)
                {
                    context.Mention(partition, new Dot(stamp, origin));
                }
            }
        }
        else if (record.Tag == LargeValueRecord.Tag)
        {
            if (!LargeValueRecord.IsPart(record.Delta))
            {
                context.Mention(partition, CellCodec.Read(LargeValueRecord.CellIn(record.Delta)), dot.Origin);
            }
        }
        else if (!CellCodec.TryReadSimple(record.Delta, out Dot written, out _, out _))
        {
            context.Mention(partition, CellCodec.Read(record.Delta), dot.Origin);
        }
        else if (written.Origin != dot.Origin)
        {
            context.Mention(partition, written);
        }
    }

    /// <summary>Puts a joined record in place.</summary>
    public void Put(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState state)
    {
        if (Anchors.Of(data.Types.KindOf(suffix[0]), state) is { } anchor &&
            Clears.RemovesAnchor(entry.Partition, entry.Name, anchor))
        {
            _conflicts?.ReportDropped(entry, suffix, state, remover: default);
            Effects.Set(entry, suffix, state.Tombstones);
            return;
        }

        RecordState joined = Clears.MayHaveRanges ? _trims.Filter(Clears, entry, suffix, state) : state;
        bool isElement = suffix[0] != StorageKeys.RegisterTag && suffix[0] != data.Types.Single?.Kind.Tag;
        Effects.Set(entry, suffix, joined.Hiding(isElement ? entry.Cut : Stamp.Zero));
        entry.Incoming = entry.Incoming?.Without(entry.Value);
    }

    /// <summary>Publishes a result. The delete of the key's old content has been joined.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed, and nothing has changed.</exception>
    public void Publish(PublishRecord record, KeyEntry result, KeyEntry key)
    {
        new Publication(data, context, reader, record, result, key).Apply(Effects);
        Lives.Review(key, LifeBounds.None, newest: Stamp.Zero, Effects);
    }

    /// <summary>Joins a delete of a key or of everything; a key that there is is resident.</summary>
    public void Clear(PendingClear clear)
    {
        if (clear.IsOfEverything)
        {
            ClearEverything(clear.Vector, clear.Stamp);
            return;
        }

        _conflicts?.NoteRepair(clear.Partition);
        Shard shard = data.ShardOf(clear.Partition);
        if (clear.Range is { } range)
        {
            context.Mention(clear.Partition, range.Vector);
            _trims.Join(clear, shard.Find(data.HashOf(clear.Name), clear.Name), Effects);
            return;
        }

        context.Remember(clear);
        if (shard.Find(data.HashOf(clear.Name), clear.Name) is { } entry)
        {
            LifeBounds before = KeyLives.BoundsOf(entry);
            ClearKey(entry, clear.Vector.Common);
            RemoveAnchored(entry, clear.Vector);
            Lives.Review(entry, before, newest: Stamp.Zero, Effects);
        }
    }

    /// <summary>A flush: what the vectors cover goes, wherever it is; what came after stays. All locks are held.</summary>
    public void ClearEverything(ClearVector clear, Stamp stamp, bool isOwn = false)
    {
        // The rest of the entry relies on its keys staying in memory.
        changes.Conclude(Effects, ChangeCause.Peer, mayEvict: false);
        changes.ConcludeFlush(_flushes.Apply(new PendingClear(JournalEntry.EveryPartition, [], clear, stamp), isOwn));
    }

    /// <summary>Ends the process when a join fails halfway. It is in the journal and cannot be undone, and a checkpoint
    /// would make the half permanent; replay completes it.</summary>
    public static void Abort(OutOfMemoryException failure) =>
        Environment.FailFast("Out of memory while applying a write that is in the journal.", failure);

    /// <summary>Joins a patch without copying any value. It makes nothing new that an old deadline could attach to, and
    /// its writer may know of a longer life than this node.</summary>
    /// <returns>False when its value may have yet to arrive: it has to wait in the record.</returns>
    private bool TryPatch(KeyEntry entry, byte tag, in CellDot added)
    {
        if (!entry.Value.TryGetLive(added.Dot, out CellDot value))
        {
            return context.IsSettled(entry.Partition, added.Dot);
        }

        Effects.PatchValue(entry, tag, value, added.Patch!);
        return true;
    }

    /// <summary>Content that was written after a deadline is about to be joined. What that has ended is purged if it may be,
    /// and otherwise hidden.</summary>
    private void EndLifeBefore(KeyEntry entry, byte tag, Stamp written)
    {
        bool isValue = tag == data.Types.Single?.Kind.Tag;
        if (!isValue && entry is { Elements: not null, Value.IsVisible: false } && data.Types.TypeOf(tag) != data.Types.TypeOf(entry) &&
            _replayed.AreAllDue(entry, Stamp.Min(written, _moment).UnixMilliseconds))
        {
            // The writer has purged the expired elements of another type, or would have deleted them.
            Effects.EmptyElements(entry);
        }

        if (_isReplay && !_isOfComparison)
        {
            _replayed.PurgeBefore(entry, isValue, Stamp.Min(written, _moment), Effects);
        }
        else if (written > entry.Life.End && snapshotDigests is null && context.PurgeRule.MayPurge(entry))
        {
            context.NoteReaped(entry.Partition);
            Effects.Vanish(entry);
        }

        if (!isValue)
        {
            Lives.Review(entry, KeyLives.BoundsOf(entry), written, Effects);
        }
    }

    private void ReplayLargeValue(KeyEntry entry, ReadOnlySpan<byte> record)
    {
        if (LargeValueRecord.IsPart(record))
        {
            LargeValues.Replay(entry, LargeValueRecord.ReadPart(record));
            return;
        }

        Cell brought = LargeValues.Resolve(entry, record);
        RecordKind kind = data.Types.Single!.Kind;
        Put(entry, [kind.Tag], Joined(entry.Value.Unhidden(), brought, kind, entry, element: default));
    }

    private void Join(KeyEntry entry, byte tag, ReadOnlySpan<byte> element, ReadOnlySpan<byte> delta, Stamp stamp)
    {
        if (tag == JournalEntry.ClearTag)
        {
            ClearVector delete = ClearVector.ReadOfKey(delta);
            VersionVector clear = delete.Common;
            if (!context.Faults.HasFlag(ReplicationFault.ForgetClear))
            {
                Clears.Add(new PendingClear(entry.Partition, entry.Name, delete, stamp));
            }

            if (context.Faults.HasFlag(ReplicationFault.AdoptClears))
            {
                Adopt(clear.Entries);
            }

            ClearKey(entry, clear, _writer);
            RemoveAnchored(entry, delete);
            return;
        }

        if (tag == StorageKeys.RegisterTag)
        {
            RecordState register = Joined((entry.Elements?.Register ?? default).Unhidden(), delta, kind: null, entry, element);
            Effects.Set(entry, [tag], register);
            return;
        }

        RecordKind kind = data.Types.KindOf(tag) ?? throw new RecordFormatException(
            $"no loaded module knows record kind {tag}");
        if (ReferenceEquals(kind, data.Types.Single?.Kind))
        {
            if (IsNext(entry.Value, delta, kind, entry.Partition, out Dot dot, out long deadline, out ReadOnlySpan<byte> payload))
            {
                // Written into the old one's bytes where it fits, as by a client of this node: nothing to collect.
                Effects.SetValue(entry, tag, dot, payload, deadline);
                return;
            }

            RecordState value = Joined(WithResets(entry, [tag], entry.Value.Unhidden(), delta), delta, kind, entry, element);
            context.Counters.Note(entry, element, entry.Value, value);
            Put(entry, [tag], value);
            return;
        }

        ElementSuffix.Write(_suffix, kind, element);
        if (entry.Elements?.Knows(_suffix.Written) == false)
        {
            reader.LoadElement(entry, _suffix.ToArray());
        }

        RecordState old = (entry.Elements?.Get(_suffix.Written) ?? default).Unhidden();
        RecordState joined = IsNext(old, delta, kind, entry.Partition, out _, out _, out _)
            ? RecordState.Read(delta)
            : Joined(WithResets(entry, _suffix.Written, old, delta), delta, kind, entry, element);
        if (!joined.IsEmpty || !old.IsEmpty)
        {
            context.Counters.Note(entry, element, old, joined);
            Put(entry, _suffix.Written, joined);
        }
        else
        {
            _conflicts?.ReviewLateDelta(RecordAddress.Of(entry, kind, element), delta, _writer);
        }
    }

    private void RemoveAnchored(KeyEntry entry, ClearVector delete)
    {
        foreach ((byte[] suffix, RecordState state) in Anchors.FindDeleted(data.Types, entry, delete))
        {
            _conflicts?.ReportDropped(entry, suffix, state, _writer);
            Effects.SetElement(entry, suffix, state.Tombstones);
        }
    }

    /// <summary>Adds the stored resets that a delta has to meet. A snapshot is joined without locks, and does without them.</summary>
    private RecordState WithResets(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState old, ReadOnlySpan<byte> delta) =>
        snapshotDigests is null && data.StoredTombstones.MayAffect(entry.Partition, entry.NameSpan, delta)
            ? data.StoredTombstones.WithResets(old, entry.Partition, entry.NameSpan, suffix, CellCodec.Read(delta))
            : old;

    /// <summary>Whether a delta is the commonest of all: a plain value that takes the place of nothing, or of the plain one
    /// that its origin wrote before.</summary>
    private bool IsNext(
        in RecordState old, ReadOnlySpan<byte> delta, RecordKind kind, ushort partition, out Dot dot, out long deadline,
        out ReadOnlySpan<byte> payload)
    {
        if (!CellCodec.TryReadSimple(delta, out dot, out deadline, out payload) || !old.IsPlain ||
            kind.Merge is not null || kind.IsAmendment is not null || !Clears.Spares(dot))
        {
            return false;
        }

        bool follows = old.IsEmpty || (dot.Origin == old.Origin && dot.Stamp > Stamp.Max(old.Stamp, old.DeadlineStamp) &&
            (deadline != Cell.NoDeadline || old.Deadline == Cell.NoDeadline));
        return follows && (_isReplay || !IsKnown(partition, dot));
    }

    private RecordState Joined(in RecordState old, ReadOnlySpan<byte> delta, RecordKind? kind, KeyEntry entry, ReadOnlySpan<byte> element)
    {
        ushort partition = entry.Partition;
        if (kind?.IsAmendment is { } isAmendment &&
            CellCodec.TryReadSimple(delta, out Dot dot, out _, out ReadOnlySpan<byte> said) && isAmendment(said))
        {
            return Amended(old, dot, said, kind, partition);
        }

        if (old.IsEmpty && Clears.IsEmpty)
        {
            RecordState fresh = RecordState.Read(delta);
            if (fresh.Cell is null && (_isReplay || !(IsKnown(partition, fresh.Dot) ||
                (fresh.Deadline != Cell.NoDeadline && IsKnown(partition, new Dot(fresh.DeadlineStamp, fresh.Origin))))))
            {
                return fresh;
            }
        }

        return Joined(old, CellCodec.Read(delta), kind, entry, element);
    }

    private RecordState Joined(in RecordState old, Cell brought, RecordKind? kind, KeyEntry entry, ReadOnlySpan<byte> element)
    {
        ushort partition = entry.Partition;
        if (!_isReplay && (context.Faults & (ReplicationFault.ApplyTwice | ReplicationFault.ShipMerged)) == 0)
        {
            brought.DropApplied(dot => context.IsApplied(partition, dot));
        }

        var peer = PeerChange.Of(_writer, brought);
        Clears.Filter(partition, entry.NameSpan, brought, isValue: kind is not null && ReferenceEquals(kind, data.Types.Single?.Kind));
        Cell cell = old.ToCell();
        if (peer.Update.IsUpdate)
        {
            CellRoots.RemoveRootless(brought, cell, root => context.IsApplied(partition, root));
        }

        if (!_isReplay)
        {
            brought.DropPurgedTotals(cell, dot => context.IsApplied(partition, dot));
        }

        foreach (CellDeadline given in _moment == Stamp.Latest ? [] : brought.Deadlines.ToArray())
        {
            brought.AddDeadline(given with { Since = Stamp.Min(given.Since, _moment) });
        }

        cell.Join(brought);
        if (snapshotDigests is null)
        {
            context.PurgeRule.Prune(cell, partition);
        }

        RecordState state = RecordState.From(cell);
        if (kind is not null && (state.Cell is not null || old.Cell is not null || peer.Update.IsUpdate))
        {
            _conflicts?.Review(RecordAddress.Of(entry, kind, element), old, state, peer);
        }

        return kind?.Merge is not null && old.Payload is not null && state.Payload is not null &&
            brought.TryGetVisible(out CellDot theirs) &&
            (_isOfComparison ? MergedPayloads.IsLeft(old.ToCell(), cell) : (old.Stamp > entry.Cut) == (theirs.Stamp > entry.Cut))
            ? state.Amended(MergedPayloads.Of(kind, old.Visible, theirs.Payload.Span))
            : state;
    }

    /// <summary>Joins an amendment. Where the dot it is for is dead, or was applied and is no longer there, it comes too
    /// late; where the dot has yet to arrive, it stands for the element until then.</summary>
    private RecordState Amended(
        in RecordState old, Dot dot, ReadOnlySpan<byte> said, RecordKind kind, ushort partition)
    {
        if (!old.IsEmpty)
        {
            return old.Payload is not null && old.Dot == dot ? MergedPayloads.Amend(kind, old, said) : old;
        }

        if (context.IsApplied(partition, dot))
        {
            return old;
        }

        context.Mention(partition, dot);
        byte[] payload = MergedPayloads.Of(kind, default, said);
        return new RecordState { Payload = payload, Length = payload.Length, Origin = dot.Origin, Stamp = dot.Stamp };
    }

    /// <summary>A mistake that tests plant: writes that were only heard of count as applied.</summary>
    public void Adopt(IEnumerable<KeyValuePair<Origin, Stamp>> heardOf)
    {
        foreach ((Origin origin, Stamp stamp) in heardOf)
        {
            context.Applied.RaiseStream(origin, stamp);
        }
    }

    private bool IsKnown(ushort partition, Dot dot) =>
        !context.Faults.HasFlag(ReplicationFault.ApplyTwice) && context.IsApplied(partition, dot);

    /// <summary>Takes out of a collection what a clear vector covers, element by element where much stays. </summary>
    /// <param name="entry">The key.</param>
    /// <param name="clear">The vector.</param>
    /// <param name="deleter">The peer's delete, if the vector is all that it has seen. Only then does the vector reveal conflicts.</param>
    public void ClearKey(KeyEntry entry, VersionVector clear, Dot deleter = default)
    {
        if (entry.IsDamaged)
        {
            Effects.EmptyElements(entry);
        }

        if (entry.Elements is not { IsBlank: false } elements || TryEmpty(entry, clear, deleter))
        {
            return;
        }

        foreach ((byte[] suffix, RecordState state) in reader.ElementsOf(entry))
        {
            RecordState left = Cleared(entry, suffix, state, clear, deleter);
            if (IsSame(left, state))
            {
                continue;
            }

            if (!elements.Knows(suffix))
            {
                elements.Load(suffix, state);
            }

            Effects.SetElement(entry, suffix, left);
        }

        Effects.SetRegister(entry, elements.Register.Cleared(clear));
    }

    /// <summary>Nearly always a delete leaves nothing, or the little that was written beside it. Then the collection goes in one step,
    /// without bringing a paged one in, and that little is put back.</summary>
    private bool TryEmpty(KeyEntry entry, VersionVector clear, Dot deleter)
    {
        List<StoredElement> spared = [];
        DeleteScan? scan = Preload.FindScan(entry);
        IEnumerable<StoredElement>? candidates = scan?.FindCandidates(clear);
        long covered = candidates is null ? 0 : scan!.Covered;
        foreach ((byte[] suffix, RecordState state) in candidates ?? _ranges.ElementsOf(entry))
        {
            RecordState left = Cleared(entry, suffix, state, clear, deleter);
            if (left.IsEmpty)
            {
                covered++;
            }
            else if (spared.Count < data.ResidentElementsMax)
            {
                spared.Add(new StoredElement(suffix, IsSame(left, state) ? state : left));
            }
            else
            {
                return false;
            }
        }

        if (entry.Elements!.Register.Cleared(clear) is { IsEmpty: false } register)
        {
            spared.Add(new StoredElement([StorageKeys.RegisterTag], register));
        }

        if (spared.Count > 0 && covered <= data.NamedRemovalsMax && !data.NeedsPaging(covered, covered * entry.Elements.AverageBytes))
        {
            return false;
        }

        Effects.EmptyElements(entry);
        spared.ForEach(record => Effects.Set(entry, record.Suffix, record.State));
        return true;
    }

    private RecordState Cleared(KeyEntry entry, byte[] suffix, in RecordState state, VersionVector clear, Dot deleter)
    {
        RecordState left = state.Cleared(clear);
        if (state.Cell is not null && deleter != default)
        {
            _conflicts?.Review(entry.Partition, entry.Name, suffix, state, left, PeerChange.Of(deleter, record: null, clear));
        }

        return left;
    }

    /// <summary>Whether a clear vector took nothing away; it can do nothing else.</summary>
    public static bool IsSame(in RecordState left, in RecordState before) => left.ToCell().Size == before.ToCell().Size;
}
