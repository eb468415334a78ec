using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Joins causally what a peer has of a key with what is here. What comes of it is journaled as one entry of nobody.
/// Each thread uses an instance of its own.</summary>
/// <remarks>Where this node has far more in the range of a chunk, as after a delete that it has missed, the chunk is joined in steps, with an
/// entry for each. The locks are released in between, and <c>checkpoint</c> runs if memory is short.</remarks>
internal sealed class ChunkJoins(
    KeyspaceData data, CausalContext context, ShardLocks locks, JournalLog journal, ColdReader reader, Tombstones tombstones,
    ChangeCommit commit, PartitionWatches watches, MemoryWaits waits, ApplyLock applyLock, DeleteSweep deletes)
{
    /// <summary>Where this node has more than this in the range of a peer's chunk, it reads the store under the lock.</summary>
    private const int PreloadBytesMax = 4 * 1024 * 1024;

    /// <summary>Memory pressure can invalidate a loaded range. After this many loads it is read under the lock too.</summary>
    private const int LoadsMax = 5;

    /// <summary>A step reads this much for each element that a collection may have without being paged.</summary>
    private const long StepBytesPerElement = 64;

    private static readonly List<StoredElement> Nothing = [];

    private readonly RecordJoins _joins = new(data, context, reader, tombstones, commit);
    private readonly KeyRange _ranges = new(data, reader);
    private readonly RecordWriter _scratch = new();

    // The entry to be, its newest stamp, and the records as they become and as they were.
    private readonly RecordWriter _body = new();
    private readonly List<StoredElement> _changes = [];
    private readonly List<RecordState> _replaced = [];
    private Stamp _newest;

    // Of the chunk's key, nothing newer has been deleted ahead of its arrival.
    private Stamp _cleared;

    // Whether the chunk may be joined in steps, whether this is a later one, and the chunk that is left after it.
    private bool _maySplit;
    private bool _isContinued;
    private byte[]? _rest;

    // The chunks that this step has taken, and whether they are of cached keys.
    private int _taken;
    private bool _isCached;

    /// <summary>See <see cref="IPartitionStore.JoinAdditions"/>.</summary>
    public bool AddsOnly { get; set; }

    private Preload Preload => _joins.Preload;

    private ValuePartJoins Parts => field ??= new ValuePartJoins(data, context, journal, _joins, commit, waits);

    private bool HasContext => !context.Faults.HasFlag(ReplicationFault.JoinWithoutContext);

    /// <summary>See <see cref="IPartitionStore.JoinTogether"/>.</summary>
    public ApplyOutcome? Join(ushort partition, ChunkList chunks, VersionVector theirs, Func<bool>? isWanted, bool mayWait)
    {
        // A window of repair records is small, but the values that they are joined with need not be.
        bool pausesRepair = waits.PausesStreams && !applyLock.IsHeld && context.Presence.IsWhole(partition);
        if (!mayWait && (pausesRepair || context.Clears.StoredVectorOf(partition) is not null))
        {
            return null;
        }

        if (pausesRepair || (waits.HoldsPeers && mayWait && IsCachedPart(partition, chunks)))
        {
            data.Jobs.ForcedCheckpoints.Run();
        }

        _isContinued = false;
        ApplyOutcome? outcome = JoinStep(partition, chunks, theirs, isWanted, mayWait);
        while (outcome == ApplyOutcome.Applied && _rest is { } rest)
        {
            if (waits.HoldsPeers)
            {
                data.Jobs.ForcedCheckpoints.Run();
            }

            _isContinued = true;
            chunks = chunks.Replace(_taken, rest);
            bool wasCached = _isCached;
            outcome = JoinStep(partition, chunks, theirs, () => _isCached == wasCached && isWanted?.Invoke() != false, mayWait);
        }

        return outcome;
    }

    /// <summary>Whether a chunk is a part of a remote key's value. Unlike repair, its sender does not wait for the store.</summary>
    private bool IsCachedPart(ushort partition, ChunkList chunks) =>
        !context.Presence.IsWhole(partition) && chunks.TryTake(out KeyChunk chunk) && LargeValueRecord.IsPart(LargeValueRecord.ValueIn(data.Types, chunk));

    private ApplyOutcome? JoinStep(ushort partition, ChunkList chunks, VersionVector theirs, Func<bool>? isWanted, bool mayWait)
    {
        _rest = null;
        ulong mask = Check(partition, chunks, out Stamp newest);
        if (Stamp.Max(theirs.Newest, newest) > context.LatestAcceptable)
        {
            return ApplyOutcome.TooEarly;
        }

        try
        {
            ApplyOutcome? outcome = mask == 0 ? ApplyOutcome.Applied : null;
            while (outcome is null && applyLock.TryEnterShared(mayWait))
            {
                try
                {
                    outcome = TryJoin(partition, chunks, mask, theirs, isWanted, mayWait);
                }
                finally
                {
                    applyLock.ExitShared();
                }

                if (outcome is not null || !mayWait)
                {
                    break;
                }

                Preload.Load();
                deletes.Run(Preload);
            }

            return outcome;
        }
        finally
        {
            waits.NoteLoaded(Preload.LoadedBytes);
            Preload.Release();
            _scratch.Clear();
        }
    }

    private ApplyOutcome? TryJoin(ushort partition, ChunkList chunks, ulong mask, VersionVector theirs, Func<bool>? isWanted, bool mayWait)
    {
        using var section = new ApplySection(locks, applyLock);
        if (!section.TryEnter(mask, mayWait))
        {
            return null;
        }

        data.Packing.PackRecent(mask);
        (bool mayScan, bool isLong) = (context.Clears.StoredVectorOf(partition) is not null, false);
        _isCached = !context.Presence.IsWhole(partition);
        bool isDivisible = _isCached || !chunks.HasSeveral;
        for (ChunkList rest = chunks; rest.TryTake(out KeyChunk chunk);)
        {
            mayScan |= DeclareNeeds(partition, chunk, pins: chunks.HasSeveral) || data.StoredTombstones.MayHaveResets(partition, chunk.Name);
            isLong |= isDivisible && !mayWait && MayNeedSteps(partition, chunk);
        }

        _maySplit = isDivisible && mayWait;
        if (!Preload.IsComplete || (!mayWait && (mayScan || isLong || !journal.CanAppendAtOnce(Limits.InlineApplyBytesMax))))
        {
            return null;
        }

        if (isWanted?.Invoke() == false)
        {
            return ApplyOutcome.OutOfPlace;
        }

        if (mayScan)
        {
            section.BeginScan();
        }

        for (_taken = 0; _rest is null && chunks.TryTake(out KeyChunk chunk); _taken++)
        {
            if (LacksParts(partition, chunk))
            {
                return ApplyOutcome.OutOfPlace;
            }

            if (!TryJoin(partition, chunk, theirs))
            {
                return ApplyOutcome.NoRoom;
            }
        }

        return ApplyOutcome.Applied;
    }

    /// <returns>Whether joining may read more of the store than can be preloaded.</returns>
    private bool DeclareNeeds(ushort partition, in KeyChunk chunk, bool pins)
    {
        PendingClear? clear = RemovalChunks.ClearIn(partition, chunk);
        if (clear is { IsOfEverything: true } || Preload.NeedKey(partition, chunk.Name) is not { } entry)
        {
            return clear is { IsOfEverything: true };
        }

        if (pins)
        {
            // Joining one chunk may unload the key of the next.
            Preload.Pin(entry);
        }

        if (clear?.Range is not null)
        {
            return false;
        }

        ReadOnlySpan<byte> value = LargeValueRecord.ValueIn(data.Types, chunk);
        if (LargeValueRecord.IsPart(value))
        {
            ValuePart part = LargeValueRecord.ReadPart(value);
            Preload.NeedPages(entry, part.Dot, part.ToPatch());
            return _joins.LargeValues.Overlaps(entry, part);
        }

        if (entry.Value.HasPages && NeedsWhole(entry, value))
        {
            Preload.NeedValue(entry);
        }

        if (clear is not null)
        {
            Preload.NeedSurvivors(entry, clear.Vector.Common);
        }

        // Patches that were waiting for a value read its pages.
        bool mayReadValue = clear is null && (entry.Value.HasPages || entry.Incoming is not null);
        return mayReadValue || (entry.Elements is { IsPaged: true } && (clear is not null || _isContinued || Preload.Loads >= LoadsMax ||
            !Preload.NeedRange(entry, chunk.From.ToArray(), chunk.IsLast ? null : chunk.To.ToArray(), PreloadBytesMax) ||
            chunk.Covers([StorageKeys.RegisterTag]) || (data.Types.Single is { } single && chunk.Covers([single.Kind.Tag])) ||
            _joins.MayScan(entry)));
    }

    private bool MayNeedSteps(ushort partition, in KeyChunk chunk) =>
        Find(partition, chunk.Name) is { Elements: { } elements } entry &&
        ((!elements.IsPaged && elements.Tree.Count > data.ResidentElementsMax) || (elements.HasCounters && LargeKeyLimits.ResetNameCost(entry.Name) > 0)) &&
        (chunk.IsLast || !KeyRange.IsOneRecord(chunk.From.ToArray(), chunk.To.ToArray()));

    /// <summary>Whether the peer has sent all of a value that is paged here. Replacing or deleting ours does not need its bytes.</summary>
    private static bool NeedsWhole(KeyEntry entry, ReadOnlySpan<byte> record) =>
        record.Length > KeyRows.InlineValueBytesMax && !LargeValueRecord.Is(record) &&
        CellCodec.Read(record).Values.Any(dot => dot.IsLive && entry.Value.TryGetLive(dot.Dot, out CellDot mine) && mine.Paged is not null);

    /// <summary>Whether a summary names a value that is new here, and whose parts were discarded. The next round sends them again.</summary>
    private bool LacksParts(ushort partition, in KeyChunk chunk) =>
        LargeValueRecord.ValueIn(data.Types, chunk) is var value && LargeValueRecord.Is(value) &&
        !Array.TrueForAll(_joins.LargeValues.FindMissing(Find(partition, chunk.Name), value), dot => IsMine(partition, dot));

    private KeyEntry? Find(ushort partition, ReadOnlySpan<byte> name) => data.ShardOf(partition).Find(data.HashOf(name), name);

    /// <returns>False when the journal cannot take it.</returns>
    private bool TryJoin(ushort partition, in KeyChunk chunk, VersionVector theirs)
    {
        try
        {
            if (RemovalChunks.ClearIn(partition, chunk) is { } clear)
            {
                return AddsOnly || IsKnown(clear) || TryClear(clear);
            }

            ReadOnlySpan<byte> value = LargeValueRecord.ValueIn(data.Types, chunk);
            return LargeValueRecord.IsPart(value)
                ? Parts.TryJoin(partition, chunk.Name, value)
                : Parts.TryJoinPatches(Find(partition, chunk.Name), value) &&
                    TryJoin(partition, chunk, Find(partition, chunk.Name), LargeValueRecord.IsTombstones(value) ? new VersionVector() : theirs);
        }
        catch (StorageException)
        {
            // The changes so far must not outlive the locks.
            commit.Conclude(_joins.Effects, ChangeCause.Peer);
            throw;
        }
        finally
        {
            _body.Clear();
            _changes.Clear();
            _replaced.Clear();
            _newest = Stamp.Zero;
        }
    }

    private bool IsKnown(PendingClear clear) =>
        context.Clears.Has(clear) ||
        (clear.SaysNothing(context.IsApplied, context.PurgeRule.FlushesThrough, context.IsActive) &&
            !context.PurgeRule.IsRetained(clear));

    /// <summary>The locks are held, and a key that there is is in memory.</summary>
    /// <returns>False when the journal cannot take it.</returns>
    private bool TryClear(PendingClear clear)
    {
        context.Origins.Admit(clear.Vector.Largest);
        int token = JournalEntry.BeginRecord(
            _body, clear.Partition, clear.Name, clear.Range is null ? JournalEntry.ClearTag : RangeTombstone.Tag, clear.Range?.ToElement());
        if (clear.IsOfEverything)
        {
            clear.Vector.Write(_body);
        }
        else
        {
            clear.Vector.WriteOfKey(_body);
        }

        JournalEntry.EndRecord(_body, token);
        if (journal.TryAppend(_body.Written, 1, clear.Stamp, Stamp.Zero, default, usesReserve: true) < 0)
        {
            return false;
        }

        _body.Clear();
        context.Clock.Observe(clear.Stamp);
        try
        {
            _joins.Clear(clear);
            commit.Conclude(_joins.Effects, ChangeCause.Peer);
        }
        catch (OutOfMemoryException e)
        {
            RecordJoins.Abort(e);
        }

        return true;
    }

    /// <summary>Where a peer has little left of a large collection, finds the delete that says so in one record: of all that
    /// the peer has seen, up to the oldest that it still has of each origin.</summary>
    private PendingClear? FindLargeDelete(in KeyChunk chunk, KeyEntry? entry, VersionVector theirs)
    {
        if (entry?.Elements is not { } elements || !chunk.From.IsEmpty || !chunk.IsLast || !HasContext ||
            elements.Counts.Total - chunk.Count <= data.NamedRemovalsMax)
        {
            return null;
        }

        List<Dot> left = [];
        for (KeyChunk.Records records = chunk.Walk(); records.MoveNext();)
        {
            RecordState record = RecordState.Read(
                IsLargeValue(records) ? LargeValueRecord.CellIn(records.Record) : records.Record);
            left.AddRange(record.LiveDots());

            // Any increment may be the root of an update here.
            IReadOnlyList<CounterSlot> slots = record.HasCounter ? record.ToCell().Slots : [];
            left.AddRange(slots.Select(static slot => new Dot(slot.Generation, slot.Origin)));
        }

        ILookup<Origin, ulong> before = left.ToLookup(static dot => dot.Origin, static dot => dot.Stamp.Value - 1);
        var seen = new VersionVector();
        foreach ((Origin origin, Stamp stamp) in theirs.Entries)
        {
            seen.Raise(origin, new Stamp(before[origin].Append(stamp.Value).Min()));
        }

        // No further than what is here: a delete is remembered until all that it covers has come.
        var gone = new VersionVector();
        (int count, int survivors) = (0, 0);
        foreach ((_, RecordState state) in _ranges.ElementsOf(entry))
        {
            foreach (Dot dot in state.LiveDots().Where(seen.Covers))
            {
                gone.Raise(dot.Origin, dot.Stamp);
                count++;
            }

            // If many elements survive such a delete, as counters do, it would remove all others one by one, in one step.
            bool survives = state.HasCounter || (_maySplit && Preload.NeedsScan(entry) && !state.Cleared(seen).IsEmpty);
            if (survives && ++survivors > data.ResidentElementsMax)
            {
                return null;
            }
        }

        return count > data.NamedRemovalsMax ? new PendingClear(entry.Partition, entry.Name, new ClearVector(gone), gone.Newest) : null;
    }

    /// <summary>Decodes everything before anything is done.</summary>
    /// <returns>The shards to lock; 0 if there is nothing new.</returns>
    private ulong Check(ushort partition, ChunkList chunks, out Stamp newest)
    {
        ulong mask = 0;
        newest = Stamp.Zero;
        bool isNew = false;
        while (chunks.TryTake(out KeyChunk chunk))
        {
            PendingClear? clear = RemovalChunks.ClearIn(partition, chunk);
            bool isFlush = clear is { IsOfEverything: true };
            RecordFormat.Require(isFlush || KeyspaceData.PartitionOf(chunk.Name) == partition, "a key is in the wrong partition");
            mask |= isFlush ? locks.All : 1UL << data.ShardOf(partition).Index;
            isNew |= clear is null || !IsKnown(clear);
            if (clear is not null)
            {
                clear.Range?.KindIn(data.Types);
                newest = Stamp.Max(newest, Stamp.Max(clear.Vector.Newest, clear.Stamp));
                continue;
            }

            for (KeyChunk.Records records = chunk.Walk(); records.MoveNext();)
            {
                newest = Stamp.Max(newest, IsLargeValue(records)
                    ? LargeValueRecord.Check(data, context.Origins, chunk, records.Record)
                    : RecordCheck.InChunk(data.Types, context.Origins, records, _scratch));
            }
        }

        return isNew ? mask : 0;
    }

    /// <summary>The lock of the key is held and the key, if there is one, is in memory.</summary>
    /// <returns>False when the journal cannot take it.</returns>
    private bool TryJoin(ushort partition, in KeyChunk chunk, KeyEntry? entry, VersionVector theirs)
    {
        if (!AddsOnly && FindLargeDelete(chunk, entry, theirs) is { } clear)
        {
            if (!TryClear(clear))
            {
                return false;
            }

            entry = Find(partition, chunk.Name);
        }

        byte[] from = chunk.From.ToArray();
        byte[]? to = chunk.IsLast ? null : chunk.To.ToArray();
        byte[]? next = to;
        List<StoredElement> mine = entry is null ? Nothing : _ranges.ReadToRemove(entry, from, to, StepBytes(entry), out next);
        if (next == to)
        {
            return TryJoin(partition, chunk, entry, mine, theirs);
        }

        _rest = chunk.Slice(next!, to);
        return TryJoin(partition, KeyChunk.Read(chunk.Slice(from, next)), entry, mine, theirs);
    }

    /// <summary>Readers see the steps, so a cached key is joined at once as long as that fits in memory.</summary>
    private long StepBytes(KeyEntry entry) =>
        !_maySplit ? long.MaxValue
        : !_isCached || _isContinued ? StepBytesPerElement * Math.Max(1, data.ResidentElementsMax)
        : data.IsTooLargeToCache(entry) ? Math.Min(PreloadBytesMax, Limits.WorkingBytes(data.Memory.BytesMax))
        : long.MaxValue;

    /// <summary>The same, given all that this node has in the chunk's range.</summary>
    private bool TryJoin(ushort partition, in KeyChunk chunk, KeyEntry? entry, List<StoredElement> mine, VersionVector theirs)
    {
        FindChanges(partition, chunk, mine, theirs);
        if (_changes.Count > 0 &&
            journal.TryAppend(_body.Written, _changes.Count, _newest, Stamp.Zero, default, usesReserve: MayUseReserve()) < 0)
        {
            return false;
        }

        try
        {
            watches.Join(partition, chunk, theirs, _changes);
            if (_changes.Count == 0)
            {
                return true;
            }

            context.Clock.Observe(_newest);
            context.Backpressure.NoteRepair();
            entry ??= data.Resident.GetOrAdd(partition, chunk.Name);
            (LifeBounds before, Stamp added) = (KeyLives.BoundsOf(entry), Stamp.Zero);
            bool wasExpired = entry is { HasContent: true, Deadline: not Cell.NoDeadline } && entry.IsExpired(context.Times.Read().Passed);
            for (int i = 0; i < _changes.Count; i++)
            {
                (byte[] suffix, RecordState state) = _changes[i];
                if (entry.Elements?.Knows(suffix) == false && !_ranges.IsOther(suffix))
                {
                    entry.Elements.Load(suffix, _replaced[i]);
                }

                _joins.Put(entry, suffix, state);
                added = _ranges.IsOther(suffix) ? added : Stamp.Max(added, state.Newest);
                TransactionTracking.AddRepaired(context, entry, state);
            }

            _joins.Lives.Review(entry, before, added, _joins.Effects);
            if (wasExpired && !entry.HasContent)
            {
                // The peer removed the expired key before this node did.
                commit.ConcludeExpiry(_joins.Effects, entry);
            }
            else
            {
                commit.Conclude(_joins.Effects, ChangeCause.Peer);
            }
        }
        catch (OutOfMemoryException e)
        {
            RecordJoins.Abort(e);
        }

        waits.NoteJoined(data.ShardOf(partition));
        return true;
    }

    /// <summary>Whether the changes are accepted on a full disk. Removals are, even if they update metadata too.</summary>
    private bool MayUseReserve() => (_isCached && journal.LendsReserveToCache) ||
        _changes.Count(static change => change.State.IsVisible) < _replaced.Count(static state => state.IsVisible);

    /// <summary>Walks the records of both sides in the order of their suffixes.</summary>
    private void FindChanges(ushort partition, in KeyChunk chunk, List<StoredElement> mine, VersionVector theirs)
    {
        // Only the peer's records are checked against it, and asking may read the store.
        _cleared = chunk.Count == 0 ? Stamp.Zero : context.Clears.NewestOf(partition, chunk.Name);
        KeyChunk.Records records = chunk.Walk();
        bool hasMore = records.MoveNext();
        for (int at = 0; at < mine.Count || hasMore;)
        {
            int order = at == mine.Count ? 1 : !hasMore ? -1 : mine[at].Suffix.AsSpan().SequenceCompareTo(records.Suffix);
            StoredElement left = order <= 0 ? mine[at++] : new StoredElement(records.Suffix.ToArray(), default);
            if (order < 0)
            {
                JoinRecord(partition, chunk.Name, left, right: null, theirs);
                continue;
            }

            if (IsLargeValue(records))
            {
                JoinRecord(partition, chunk.Name, left, ReadLargeValue(partition, chunk.Name, records.Record), theirs);
            }
            else if (order == 0 ? !IsSame(left.State, records.Record) : !TryTakeAsItIs(partition, chunk.Name, left.Suffix, records.Record))
            {
                JoinRecord(partition, chunk.Name, left, CellCodec.Read(records.Record), theirs);
            }

            hasMore = records.MoveNext();
        }
    }

    private bool IsLargeValue(scoped in KeyChunk.Records at) =>
        at.Suffix is [var tag] && tag == data.Types.Single?.Kind.Tag && LargeValueRecord.Is(at.Record);

    /// <summary>A value that is missing has been replaced or deleted here (<see cref="LacksParts"/>). Its dot is enough
    /// for the causal join to find out which.</summary>
    private Cell ReadLargeValue(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> record)
    {
        KeyEntry? entry = Find(partition, name);
        Cell cell = _joins.LargeValues.Resolve(entry, record);
        Dot[] missing = _joins.LargeValues.FindMissing(entry, record);
        Cell sent = CellCodec.Read(LargeValueRecord.CellIn(record));
        foreach (CellDot stub in sent.Dots.Where(dot => missing.Contains(dot.Dot)))
        {
            cell.AddDot(stub);
        }

        // A missing fold has taken its writes along, but the peer has not deleted them.
        IReadOnlyList<CellDot> mine = entry?.Value.Cell?.Dots ?? [];
        foreach (Dot root in mine.Where(static dot => dot.IsUpdate).Select(static dot => dot.Root))
        {
            if (CellRoots.Holds(sent, root) && !CellRoots.Holds(cell, root) && IsMine(partition, root))
            {
                cell.AddDot(new CellDot(root.Origin, root.Stamp, DotState.Live, default));
            }
        }

        return cell;
    }

    /// <summary>Nearly all that a new node is sent are records of one origin, without a removal, of which nothing is known here.
    /// </summary>
    /// <returns>False when the record is not so.</returns>
    private bool TryTakeAsItIs(ushort partition, ReadOnlySpan<byte> name, byte[] suffix, ReadOnlySpan<byte> record)
    {
        RecordState state = RecordState.Read(record);
        if (state.Cell is not null || state.IsEmpty || state.FirstDot.Stamp <= _cleared || IsMine(partition, state.FirstDot) ||
            (state.IsCounter && data.StoredTombstones.MayHaveResets(partition, name)))
        {
            return false;
        }

        int token = BeginRecord(partition, name, suffix);
        _body.WriteBytes(record);
        JournalEntry.EndRecord(_body, token);
        _changes.Add(new StoredElement(suffix, state));
        _replaced.Add(default);
        _newest = Stamp.Max(_newest, state.LastDot.Stamp);
        context.Mention(partition, state.LastDot);
        return true;
    }

    private void JoinRecord(ushort partition, ReadOnlySpan<byte> name, in StoredElement left, Cell? right, VersionVector theirs)
    {
        if (AddsOnly && right is null)
        {
            return;
        }

        RecordState mine = left.State.Unhidden();
        right?.HiddenThrough = Stamp.Zero;
        RecordState known = right is null ? mine : data.StoredTombstones.WithResets(mine, partition, name, left.Suffix, right);
        Cell joined = CausalJoin.Of(
            known.ToCell(), right, dot => IsMine(partition, dot), dot => HasContext && theirs.Covers(dot), context.Clock.Tick());
        bool isValue = left.Suffix[0] == data.Types.Single?.Kind.Tag;
        context.Clears.Filter(partition, name, joined, isValue);

        RecordState state = StateOf(left.Suffix, mine, right, joined, partition);
        if (AddsOnly && IsRemoval(mine, state))
        {
            return;
        }

        commit.Conflicts.Review(partition, name, left.Suffix, mine, state, PeerChange.Of(writer: default, right, theirs));
        if (IsSame(state, mine) || (known.Cell != mine.Cell && IsSame(state, known)))
        {
            return;
        }

        WriteRecord(partition, name, left.Suffix, joined);
        _changes.Add(new StoredElement(left.Suffix, state));
        _replaced.Add(left.State);
        _newest = Stamp.Max(_newest, RecordCheck.NewestOf(joined));
        context.Mention(partition, joined, except: default);
    }

    /// <summary>The TTL of a collection is never visible, but is added together with the elements.</summary>
    private static bool IsRemoval(in RecordState before, in RecordState after) => !after.IsVisible && (before.IsVisible || !after.LiveDots().Any());

    /// <summary>Paged payloads are left out: the journal or the store has them already.</summary>
    private void WriteRecord(ushort partition, ReadOnlySpan<byte> name, byte[] suffix, Cell joined)
    {
        bool isSummary = suffix.Length == 1 && joined.Values.Any(static dot => dot.Paged is not null);
        int token = isSummary ? JournalEntry.BeginRecord(_body, partition, name, LargeValueRecord.Tag, default) : BeginRecord(partition, name, suffix);
        if (isSummary)
        {
            LargeValueRecord.WriteSummary(_body, joined, joined.Values.Where(static dot => dot.Paged is not null).ToDictionary(static dot => dot.Dot, static _ => 0));
        }
        else
        {
            joined.Write(_body);
        }

        JournalEntry.EndRecord(_body, token);
    }

    /// <remarks>All records of an entry are of one key.</remarks>
    private int BeginRecord(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> suffix) => JournalEntry.BeginRecord(
        _body, partition, name, suffix[0], RecordCheck.NameIn(data.Types, suffix), repeatsKey: _body.Length > 0);

    private bool IsMine(ushort partition, Dot dot) => HasContext && context.IsApplied(partition, dot);

    private RecordState StateOf(byte[] suffix, in RecordState left, Cell? right, Cell joined, ushort partition)
    {
        Cell pruned = joined.Clone();
        context.PurgeRule.Prune(pruned, partition);
        if (_isCached && (_isContinued || _rest is not null) && right is null && !left.IsTombstone)
        {
            // These tombstones say only what the owner knows, and would pile up faster than they are swept.
            pruned.Prune(static _ => true, Stamp.Latest);
        }

        RecordState state = RecordState.From(pruned);
        if (data.Types.KindOf(suffix[0]) is { Merge: not null } kind && left.Payload is not null &&
            state.Payload is not null && right?.TryGetVisible(out CellDot theirs) == true &&
            MergedPayloads.IsLeft(left.ToCell(), joined) && MergedPayloads.IsLeft(right, joined))
        {
            state = state.Amended(MergedPayloads.Of(kind, left.Visible, theirs.Payload.Span));
            joined.AmendVisible(state.Visible.ToArray());
        }

        return state;
    }

    private bool IsSame(in RecordState left, in RecordState right)
    {
        if (left.IsEmpty || right.IsEmpty)
        {
            return left.IsEmpty == right.IsEmpty;
        }

        _scratch.Clear();
        WithoutPages(left).Write(_scratch);
        int length = _scratch.Length;
        WithoutPages(right).Write(_scratch);
        return _scratch.Written[..length].SequenceEqual(_scratch.Written[length..]);
    }

    /// <summary>A join that leaves a payload paged has not changed it, so its dot is enough to compare it.</summary>
    private static RecordState WithoutPages(in RecordState state) =>
        state.HasPages ? RecordState.From(state.WithDots(static dot => dot with { Paged = null })) : state;

    /// <summary>Whether both sides have the same record without a removal, as nearly all of a collection that differs in a few.
    /// </summary>
    private bool IsSame(in RecordState left, ReadOnlySpan<byte> right)
    {
        if (left.Cell is not null || _cleared > Stamp.Zero)
        {
            return false;
        }

        _scratch.Clear();
        left.Write(_scratch);
        return _scratch.Written.SequenceEqual(right);
    }
}
