using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a call does to the elements of a key. Of a paged collection an element may be in the store alone: it is noted
/// as missing and treated as absent, for the call will be taken back and run again.
/// </summary>
internal sealed class ElementVerbs(
    EngineCall call, CallDeltas deltas, CallEffects effects, KeyTypeCatalog types, CollectionDeletes deletes,
    KeyRange ranges)
{
    /// <summary>Draws of elements past their deadline until those within theirs are looked for.</summary>
    private const int DrawsMax = 32;

    private readonly RecordWriter _suffix = new(64);
    private readonly RecordWriter _merged = new(64);
    private readonly TreeCursors _cursors = new(call);

    /// <summary>Whether the command that runs may still look at values that it has read: none is overwritten then.
    /// </summary>
    public bool AreValuesRead { get; set; }

    /// <summary>The call is over, and with it all walks.</summary>
    public void End() => _cursors.Release();

    public bool TryGet(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        if (call.Direct.IsActive && TryGetDirectly(entry, kind, element, out value) is bool isSeen)
        {
            return isSeen;
        }

        value = default;
        ElementTree.Position at = Find(entry, Suffix(kind, element));
        if (!at.IsValid || !call.IsSeen(at))
        {
            return false;
        }

        AreValuesRead = true;
        value = at.ToValue();
        return true;
    }

    public IReadOnlyList<CellDot> DotsOf(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element)
    {
        AreValuesRead = true;
        RecordState state = Read(entry, Suffix(kind, element));
        return state.Cell is { } cell ? cell.Dots
            : state.Payload is { } payload
                ? [new CellDot(state.Origin, state.Stamp, DotState.Live, payload.AsMemory(0, state.Length))]
                : [];
    }

    public RecordState StateOf(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element) =>
        entry.Elements is null ? default : Read(entry, Suffix(kind, element));

    /// <summary>The timestamp of the newest value or increment of an element.</summary>
    public Stamp LastWriteOf(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element)
    {
        RecordState state = Read(entry, Suffix(kind, element));
        return Stamp.Max(state.Stamp, state.Cell?.Version ?? Stamp.Zero);
    }

    /// <returns>True when the element was not seen before.</returns>
    public bool Put(
        KeyEntry entry,
        RecordKind kind,
        ReadOnlySpan<byte> element,
        ReadOnlySpan<byte> payload,
        in PutOptions options)
    {
        ReadOnlySpan<byte> suffix = Suffix(kind, element);
        if (options.IsNew)
        {
            PutNew(entry, kind, element, suffix, payload, options.Deadline);
            return true;
        }

        ElementTree.Position at = Find(entry, suffix);
        return !(at.IsValid && TryOverwrite(entry, kind, element, suffix, at, payload, options)) && PutAt(entry, kind, element, suffix, at, payload, options);
    }

    public void Increment(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount)
    {
        ReadOnlySpan<byte> suffix = Suffix(kind, element);
        ElementTree.Position at = Find(entry, suffix);
        RecordState old = GetForWrite(entry, kind, element, suffix, ref at, isReplaced: false);
        deltas.RenewStamp(old);
        RecordState counted = deltas.Increment(entry, kind, element, old, amount);
        bool isOverwritten = old.IsCounter && counted.IsCounter && at.IsPacked && kind.Index is null &&
            effects.TryOverwriteElement(entry, suffix, at, old, default, counted, default);
        if (!isOverwritten)
        {
            effects.SetElement(entry, suffix, at, old, counted);
        }
    }

    /// <returns>True when the element was seen.</returns>
    public bool Remove(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, Stamp? finalSince = null)
    {
        ReadOnlySpan<byte> suffix = Suffix(kind, element);
        ElementTree.Position at = Find(entry, suffix);
        RecordState old = effects.Payloads.Read(at);
        if (!old.IsVisible)
        {
            return false;
        }

        effects.SetElement(
            entry,
            suffix,
            at,
            old,
            finalSince is { } since
                ? deltas.RemoveFinally(entry, kind, element, old, since)
                : deltas.Remove(entry, kind, element, old));
        if (!call.IsSeen(old))
        {
            return false;
        }

        ClearIfEmptied(entry);
        return true;
    }

    /// <summary>Removes the element a walk stands on. What the walk has read of it need not be read again.</summary>
    public void RemoveAt(KeyEntry entry, RecordKind kind, RecordCursor walk)
    {
        Collection elements = entry.Elements!;
        ReadOnlySpan<byte> suffix = walk.SuffixBytes;
        ElementTree.Position at = elements.Tree.Find(suffix);
        RecordState old = at.IsValid && !elements.IsPaged ? effects.Payloads.Read(at) : walk.State;
        if (!elements.Knows(at, suffix))
        {
            at = elements.Load(suffix, old);
        }

        RecordState removed = deltas.Remove(entry, kind, ElementSuffix.NameIn(kind, suffix), old);
        effects.SetElement(entry, suffix, at, old, removed);
        ClearIfEmptied(entry);
        walk.Resume(suffix);
    }

    /// <returns>True when the element is seen.</returns>
    public bool Amend(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload)
    {
        Invariant.That(kind.Merge is not null && kind.IsAmendment is not null, "elements of the kind can be amended");
        ReadOnlySpan<byte> suffix = Suffix(kind, element);
        RecordState old = Get(entry, suffix, out ElementTree.Position at);
        if (!old.IsVisible || !call.IsSeen(old))
        {
            return false;
        }

        effects.SetElement(entry, suffix, at, old, deltas.Amend(entry, kind, element, old, payload));
        return true;
    }

    public void Expire(KeyEntry entry, long deadline) => effects.SetRegister(
        entry, deltas.Expire(entry, StorageKeys.RegisterTag, default, entry.Elements!.Register, deadline));

    /// <returns>True when the element is seen.</returns>
    public bool Expire(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, long deadline)
    {
        ReadOnlySpan<byte> suffix = Suffix(kind, element);
        RecordState old = Get(entry, suffix, out ElementTree.Position at);
        if (!old.IsVisible || !call.IsSeen(old))
        {
            return false;
        }

        effects.SetElement(entry, suffix, at, old, deltas.Expire(entry, kind.Tag, element, old, deadline));
        return true;
    }

    /// <summary>Deletes the collection, with the hidden elements that cursors skip.</summary>
    /// <returns>The vector of the delete.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public VersionVector Clear(KeyEntry entry, bool isTrim = false) => deletes.Delete(
        entry, entry.IsDamaged ? [] : entry.Elements!.MayHide ? ranges.ElementsOf(entry) : ElementsOf(entry), isTrim);

    /// <summary>Resets counter slots that a delete has seen, whatever the element holds by now.</summary>
    public void Reset(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, IEnumerable<CounterSlot> slots)
    {
        ReadOnlySpan<byte> suffix = Suffix(kind, element);
        RecordState old = Get(entry, suffix, out ElementTree.Position at);
        effects.SetElement(entry, suffix, at, old, deltas.Reset(entry, kind, element, old, slots));
    }

    /// <summary>Replaces the final removals of an emptied key that would hide an element of its successor, as writing that
    /// element does. A replica may get such a removal only after the successor.</summary>
    public void ReplaceFinalRemovals(KeyEntry entry, KeyEntry successor)
    {
        foreach ((byte[] suffix, RecordState removal) in successor.Elements is null ? [] : effects.TombstonesOf(entry))
        {
            if (types.KindOf(suffix[0]) is { } kind && removal.ToCell().Dots.Any(static dot => dot.State == DotState.Final) &&
                TryGet(successor, kind, ElementSuffix.NameIn(kind, suffix), out _))
            {
                effects.SetElement(entry, suffix, deltas.Remove(entry, kind, ElementSuffix.NameIn(kind, suffix), removal));
            }
        }
    }

    /// <summary>See <see cref="CollectionDeletes.ClearBeyond"/>.</summary>
    public void ClearBeyond(KeyEntry entry, VersionVector beyond) => deletes.ClearBeyond(entry, beyond);

    /// <summary>Removes elements whose own deadline has passed, the key with the last of them. Those that an absent
    /// member may renew are hidden instead.</summary>
    /// <returns>The tag of one that was removed, 0 when none was.</returns>
    public byte ReapDue(KeyEntry entry, long now, int atMost)
    {
        Collection elements = entry.Elements!;
        List<byte[]> due = FindDue(entry, now, atMost, out long next);
        byte tag = 0;
        foreach (byte[] derived in due)
        {
            ReadOnlySpan<byte> suffix = StorageKeys.ElementIn(derived);
            ElementTree.Position at = Find(entry, suffix);
            if (!at.IsValid)
            {
                continue;
            }

            Invariant.That(
                at.IsVisible && at.State.Deadline == StorageKeys.DeadlineIn(derived),
                "the list of deadlines agrees with the elements");
            tag = suffix[0];
            RecordState state = at.State;
            effects.SetElement(entry, suffix, call.Expiry.MayPurge(entry, state) ? state.Tombstones : state.Hiding(state.Life.End));
            if (!elements.IsVisible)
            {
                // A peer that still has the elements would apply the key's TTL to the next ones, unless a write removes it.
                if (!elements.MayHide && !elements.HasEndedLife && (call.IsAlone || elements.Register.Deadline == Cell.NoDeadline))
                {
                    effects.EmptyElements(entry);
                }

                return tag;
            }
        }

        if (elements.IsPaged && call.Needs.IsEmpty)
        {
            elements.RaiseNextDeadline(next);
        }

        return tag;
    }

    /// <summary>The names of the elements that <see cref="ReapDue"/> would remove.</summary>
    public List<byte[]> NamesDue(KeyEntry entry, long now, int atMost) => FindDue(entry, now, atMost, out _).ConvertAll(derived =>
    {
        ReadOnlySpan<byte> suffix = StorageKeys.ElementIn(derived);
        return ElementSuffix.NameIn(types.KindOf(suffix[0])!, suffix).ToArray();
    });

    /// <summary>How many elements are past their own deadline.</summary>
    public int CountDue(KeyEntry entry, Moment now) =>
        entry.Elements!.NextDeadline > now.Now ? 0
        : !entry.Elements.IsPaged ? entry.Elements.CountDue(now)
        : CountDueOfPaged(entry, now);

    /// <summary>Whether all elements of a paged collection are: each has a deadline, and the latest has passed.</summary>
    public bool IsPagedAllDue(KeyEntry entry, Moment now)
    {
        const byte Tag = StorageKeys.ElementDeadlineTag;
        Collection elements = entry.Elements!;
        if (elements.NextDeadline > now.Now || 2 * elements.CountOf(Tag) != elements.Counts.Total)
        {
            return false;
        }

        RecordCursor last = Open(entry, Tag, [Tag], reverse: true, fromEnd: true);
        long latest = last.StepCounted() ? StorageKeys.DeadlineIn(last.Suffix) : Cell.NoDeadline;
        return latest <= now.Passed || (now.IsPast(latest) && CountDueOfPaged(entry, now) == elements.CountOf(Tag));
    }

    private int CountDueOfPaged(KeyEntry entry, Moment now) => (int)(CountDeadlines(entry, now.Passed) +
        (now.Spared < now.Now ? CountDeadlines(entry, now.Now) - CountDeadlines(entry, now.Spared) : 0));

    /// <summary>Counts the deadlines of a paged collection up to a time: from the end if few are later, or else by rank.</summary>
    private long CountDeadlines(KeyEntry entry, long through)
    {
        const byte Tag = StorageKeys.ElementDeadlineTag;
        const int LaterMax = 32;
        if (entry.Elements!.NextDeadline > through)
        {
            return 0;
        }

        RecordCursor walk = Open(entry, Tag, [Tag], reverse: true, fromEnd: true);
        for (int later = 0; later < LaterMax; later++)
        {
            if (!walk.StepCounted() || StorageKeys.DeadlineIn(walk.Suffix) <= through)
            {
                return entry.Elements.CountOf(Tag) - later;
            }
        }

        return ElementRanks.RankOf(call, entry, Tag, StorageKeys.ElementDeadline(through + 1, []));
    }

    /// <summary>Derived records of elements whose deadline has passed, oldest first.</summary>
    private List<byte[]> FindDue(KeyEntry entry, long now, int atMost, out long next)
    {
        ReadOnlySpan<byte> first = [StorageKeys.ElementDeadlineTag];
        RecordCursor walk = Open(entry, StorageKeys.ElementDeadlineTag, first, reverse: false, fromEnd: false);
        var due = new List<byte[]>();
        next = Cell.NoDeadline;
        while (next == Cell.NoDeadline && walk.StepCounted())
        {
            long deadline = StorageKeys.DeadlineIn(walk.Suffix);
            if (deadline > now || due.Count == atMost)
            {
                next = deadline;
            }
            else
            {
                due.Add(walk.Suffix);
            }
        }

        return due;
    }

    /// <summary>Walks from an element on, or before which it would be; from the beginning or the end without one.
    /// </summary>
    public RecordCursor Scan(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> from, bool reverse)
    {
        return from.IsEmpty
            ? Open(entry, kind.Tag, [kind.Tag], reverse, fromEnd: true)
            : Open(entry, kind.Tag, Suffix(kind, from), reverse, fromEnd: false);
    }

    /// <summary>See <see cref="Key.ScanInserted"/>.</summary>
    public RecordCursor? ScanInserted(KeyEntry entry, RecordKind kind)
    {
        if (entry.Elements!.CountOf(kind.Tag) > kind.InsertionOrderMax)
        {
            return null;
        }

        AreValuesRead = true;
        if (!entry.Elements.IsPaged)
        {
            return _cursors.ForInsertionOrder().Open(kind, entry.Elements.Tree);
        }

        RecordCursor walk = Scan(entry, kind, default, reverse: false);
        walk.Expect(long.MaxValue);
        return SortedCopies.Read(call, kind, () => walk.StepCounted() ? new StoredElement(walk.Suffix, walk.State) : null);
    }

    /// <summary>Walks from a suffix on.</summary>
    public RecordCursor ScanFrom(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> suffix, bool reverse = false) =>
        Open(entry, kind.Tag, suffix, reverse, fromEnd: false);

    /// <summary>Finds the element of an index entry.</summary>
    public StoredElement Resolve(KeyEntry entry, RecordKind kind, byte[] indexed)
    {
        byte[] suffix = Suffix(kind, indexed.AsSpan(1 + kind.Index!.NameOffset!.Value)).ToArray();
        return new StoredElement(suffix, Get(entry, suffix, out _));
    }

    /// <summary>Walks from a position on.</summary>
    public ElementCursor ScanAt(KeyEntry entry, RecordKind kind, long index)
    {
        Collection elements = entry.Elements!;
        long count = elements.CountOf(kind.Tag);
        if (index < 0 || index >= count)
        {
            return NoElements.Cursor;
        }

        AreValuesRead = true;
        if (!elements.IsPaged)
        {
            int first = (int)elements.Counts.Before(kind.Tag);
            return _cursors.Open(elements, kind.Tag, elements.Tree.Select(first + (int)index), reverse: false);
        }

        return (ElementCursor?)ElementRanks.WalkAt(call, entry, kind.Tag, index) ?? NoElements.Cursor;
    }

    /// <summary>Draws an element. One past its own deadline counts until it is removed: then another is drawn, and after
    /// many such draws one of those within theirs.</summary>
    public RecordCursor? Draw(KeyEntry entry, RecordKind kind, Random random)
    {
        if (entry.Elements!.IsPaged && kind.Order == ElementOrder.ByHash)
        {
            return ElementDraw.From(call, entry, kind, random);
        }

        long count = entry.Elements.CountOf(kind.Tag);
        for (int i = 0; i < DrawsMax && count > 0; i++)
        {
            ElementCursor drawn = ScanAt(entry, kind, random.NextInt64(count));
            if (drawn is RecordCursor record && record.Step() && record.IsSeen)
            {
                return record;
            }
        }

        return count > 0 ? DrawSeen(entry, kind, random) : null;
    }

    /// <summary>Counts the elements before one.</summary>
    public long RankOf(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element)
    {
        Collection elements = entry.Elements!;
        if (!elements.IsPaged)
        {
            return elements.Tree.Rank(Suffix(kind, element)) - elements.Counts.Before(kind.Tag);
        }

        return ElementRanks.RankOf(call, entry, kind.Tag, Suffix(kind, element).ToArray());
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private RecordCursor Open(KeyEntry entry, byte tag, ReadOnlySpan<byte> suffix, bool reverse, bool fromEnd)
    {
        AreValuesRead = true;
        Collection elements = entry.Elements!;
        if (elements.IsPaged)
        {
            return PagedCursor.Open(call, entry, tag, suffix, reverse, fromEnd);
        }

        ElementTree tree = elements.Tree;
        ElementTree.Position first = (fromEnd, reverse) switch
        {
            (true, false) => tree.FirstOf(tag),
            (true, true) => tree.LastOf(tag),
            (false, false) => tree.Seek(suffix),
            (false, true) => tree.SeekBefore(suffix, inclusive: true),
        };
        return _cursors.Open(elements, tag, first, reverse);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool PutAt(
        KeyEntry entry,
        RecordKind kind,
        ReadOnlySpan<byte> element,
        ReadOnlySpan<byte> suffix,
        ElementTree.Position at,
        ReadOnlySpan<byte> payload,
        in PutOptions options)
    {
        RecordState old = GetForWrite(entry, kind, element, suffix, ref at, isReplaced: true);
        long deadline = old.DeadlineAfter(options);
        if (options.IfChanged && entry.Elements?.Hidden is null && deltas.IsUnchanged(entry, kind, old, payload, deadline))
        {
            return false;
        }

        deltas.RenewStamp(old);
        payload = MergedPayloads.Over(kind, old, payload, _merged);
        bool added = !old.IsVisible;
        RecordState state;
        if (deltas.IsPlain(old, options))
        {
            Stamp inserted = deltas.TakeInserted(entry, kind, old);
            deltas.PutPlain(entry, kind, element, payload, deadline, inserted);
            state = deltas.Plain(deadline, inserted);
            effects.Payloads.Fill(ref state, suffix, payload);
        }
        else
        {
            state = deltas.Put(entry, kind, element, old, payload, options, deadline);
        }

        effects.SetElement(entry, suffix, at, old, state);
        return added;
    }

    /// <summary>The way of a value that takes the place of one about as long: nothing is allocated.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryOverwrite(
        KeyEntry entry,
        RecordKind kind,
        ReadOnlySpan<byte> element,
        ReadOnlySpan<byte> suffix,
        ElementTree.Position at,
        ReadOnlySpan<byte> payload,
        in PutOptions options)
    {
        if (!at.IsPacked || AreValuesRead || kind is not { Merge: null, Index: null } ||
            (options.Deadline != Cell.NoDeadline && !options.KeepDeadline))
        {
            return false;
        }

        RecordState old = at.ReadHead(out ReadOnlySpan<byte> value);
        if (!deltas.IsPlain(old, options) || payload.Overlaps(value) ||
            (options.IfChanged && value.SequenceEqual(payload)))
        {
            return false;
        }

        deltas.RenewStamp(old);
        RecordState head = deltas.Plain(Cell.NoDeadline, deltas.TakeInserted(entry, kind, old));
        if (!effects.TryOverwriteElement(entry, suffix, at, old, value, head, payload))
        {
            return false;
        }

        deltas.PutPlain(entry, kind, element, payload, Cell.NoDeadline, head.Generation);
        return true;
    }

    /// <summary>Puts an element whose name nobody has used, so that nothing needs to be looked up.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void PutNew(
        KeyEntry entry,
        RecordKind kind,
        ReadOnlySpan<byte> element,
        ReadOnlySpan<byte> suffix,
        ReadOnlySpan<byte> payload,
        long deadline)
    {
        deltas.RenewStamp();
        deltas.PutPlain(entry, kind, element, payload, deadline);
        RecordState state = deltas.Plain(deadline);
        effects.Payloads.Fill(ref state, suffix, payload);
        effects.AddElement(entry, suffix, state);
    }

    /// <summary>The key goes with its last element, and its time to live with it, unless that hides an ended life.</summary>
    private void ClearIfEmptied(KeyEntry entry)
    {
        if (entry.Elements is { HasContent: false, Register.IsEmpty: false, HasEndedLife: false })
        {
            Clear(entry);
        }
    }

    /// <summary>Draws one of the elements that readers see, by looking at all.</summary>
    private RecordCursor? DrawSeen(KeyEntry entry, RecordKind kind, Random random)
    {
        byte[]? chosen = null;
        RecordCursor walk = Scan(entry, kind, default, reverse: false);
        for (long seen = 1; walk.MoveNext(); seen++)
        {
            chosen = random.NextInt64(seen) == 0 ? walk.Suffix : chosen;
        }

        if (chosen is null)
        {
            return null;
        }

        RecordCursor drawn = ScanFrom(entry, kind, chosen);
        drawn.Step();
        return drawn;
    }

    private IEnumerable<StoredElement> ElementsOf(KeyEntry entry)
    {
        foreach (RecordKind kind in types.ElementKinds.Where(kind => entry.Elements!.CountOf(kind.Tag) > 0))
        {
            for (RecordCursor walk = Scan(entry, kind, default, reverse: false); walk.Step();)
            {
                yield return new StoredElement(walk.Suffix, walk.State);
            }
        }
    }

    /// <returns>Null if memory knows the element.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool? TryGetDirectly(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        bool isRead = call.Direct.TryReadElement(entry, Suffix(kind, element), out RecordState stored);
        value = call.IsSeen(stored) ? stored.ToValue() : default;
        return isRead ? call.IsSeen(stored) : null;
    }

    /// <summary>A record that is only read. It must be found whenever <see cref="TryGet"/> finds it.</summary>
    private RecordState Read(KeyEntry entry, ReadOnlySpan<byte> suffix) =>
        call.Direct.IsActive && call.Direct.TryReadElement(entry, suffix, out RecordState stored) ? stored : Get(entry, suffix, out _);

    private RecordState Get(KeyEntry entry, ReadOnlySpan<byte> suffix, out ElementTree.Position at)
    {
        at = Find(entry, suffix);
        return at.IsValid ? at.State : default;
    }

    /// <summary>The element's record before a write. One past its own deadline is removed or hidden first, so that an
    /// old value or time to live cannot attach to the new one.</summary>
    private RecordState GetForWrite(
        KeyEntry entry,
        RecordKind kind,
        ReadOnlySpan<byte> element,
        ReadOnlySpan<byte> suffix,
        ref ElementTree.Position at,
        bool isReplaced)
    {
        RecordState old = effects.Payloads.Read(at);
        return !old.IsVisible || call.IsSeen(old) ? old : EndExpired(entry, kind, element, suffix, ref at, old, isReplaced);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private RecordState EndExpired(
        KeyEntry entry,
        RecordKind kind,
        ReadOnlySpan<byte> element,
        ReadOnlySpan<byte> suffix,
        ref ElementTree.Position at,
        in RecordState old,
        bool isReplaced)
    {
        RecordState removed = isReplaced || call.Expiry.MayPurge(entry, old)
            ? deltas.Remove(entry, kind, element, old)
            : old.Hiding(old.Life.End);
        effects.SetElement(entry, suffix, at, old, removed);
        at = entry.Elements!.Tree.Find(suffix);
        return removed;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ElementTree.Position Find(KeyEntry entry, ReadOnlySpan<byte> suffix)
    {
        if (entry.Elements is not { } elements)
        {
            return default;
        }

        ElementTree.Position at = elements.Tree.Find(suffix);
        if (!at.IsValid)
        {
            if (elements.IsPaged && !elements.IsSurelyAbsent(suffix) && !elements.IsInResidentRange(suffix) && call.Pages.TryLoad(entry, suffix))
            {
                at = elements.Tree.Find(suffix);
            }
        }
        else
        {
            // Only a tree unloads single elements.
            at.Leaf?.MarksAt(at.Index) |= ElementMarks.Used;
        }

        return at;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ReadOnlySpan<byte> Suffix(RecordKind kind, ReadOnlySpan<byte> element)
    {
        ElementSuffix.Write(_suffix, kind, element);
        return _suffix.Written;
    }
}
