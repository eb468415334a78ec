using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Writes the deltas of a call into the entry to be, under the call's stamp, and tells what a record is once a delta
/// has been joined into it.
/// </summary>
internal sealed class CallDeltas(CausalContext context, CallEffects effects)
{
    private bool _hasRemoved;

    // Slots updated from here on may yet be rolled back, and stay out of the counter history.
    private Stamp _began;

    // The insertion timestamp of the element that the call added last.
    private Stamp _inserted;

    /// <summary>The newest stamp the call has taken.</summary>
    public Dot Dot { get; private set; }

    /// <summary>Whether the call has made a write to one of the keys that it has locked.</summary>
    public bool HasWritten(Dot write) => write.Origin == Dot.Origin && write.Stamp >= _began;

    public void Begin(Dot dot)
    {
        (Dot, _began, _inserted) = (dot, dot.Stamp, Stamp.Zero);
        _hasRemoved = false;
    }

    /// <summary>Takes a new stamp for a record that this call has already written or may have removed: under one stamp
    /// the first of two writes would win wherever they are joined, and a removal over either.</summary>
    public void RenewStamp(in RecordState old)
    {
        if (_hasRemoved || old.IsWrittenBy(Dot))
        {
            Renew();
        }
    }

    /// <summary>The same for a record that does not exist.</summary>
    public void RenewStamp()
    {
        if (_hasRemoved)
        {
            Renew();
        }
    }

    /// <summary>Takes a new stamp.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Renew()
    {
        Dot = new Dot(context.Clock.Tick(Dot.Stamp.UnixMilliseconds), Dot.Origin);
        _hasRemoved = false;
    }

    /// <summary>Takes a new stamp for the next command of a transaction.</summary>
    public void NextCommand()
    {
        if (Dot != default)
        {
            Renew();
        }
    }

    /// <summary>Chooses <see cref="CellDot.Inserted"/> for a write over a record. The elements of a command share one dot, so that
    /// they win or lose together against a concurrent write, but each new one takes its own insertion timestamp.</summary>
    public Stamp TakeInserted(KeyEntry entry, RecordKind kind, in RecordState old)
    {
        if (!KeepsOrder(entry, kind))
        {
            return Stamp.Zero;
        }

        Stamp inserted = old.IsVisible
            ? old.Inserted
            : _inserted = _inserted < Dot.Stamp ? Dot.Stamp : context.Clock.Tick(Dot.Stamp.UnixMilliseconds);
        return inserted == Dot.Stamp ? Stamp.Zero : inserted;
    }

    /// <summary>Raises the call's stamp to its insertions, so that a node that has applied the call inserts after them.</summary>
    public void PassInsertions() => Dot = new Dot(Stamp.Max(Dot.Stamp, _inserted), Dot.Origin);

    /// <summary>Whether a record holds something that the vector of a delete would not cover, or not for good.</summary>
    public bool IsBeyondVector(KeyEntry entry, in RecordState state) =>
        !state.LiveDots().All(dot => context.IsSettled(entry.Partition, dot));

    /// <summary>Whether the vector of a delete covers all there is in a key's partition. A copy's holds next to nothing,
    /// and that of a detached partition may lack what this node wrote there before a start.</summary>
    public bool IsTidy(KeyEntry entry) =>
        context.Presence.IsHere(entry.Partition) && context.Applied.IsAttached(entry.Partition) && context.IsTidy(entry.Partition);

    /// <summary>Whether a write over a record needs to say nothing of what it replaces.</summary>
    public bool IsPlain(in RecordState old, in PutOptions options, bool isValue = false) =>
        old.IsPlain && (old.IsEmpty || old.Origin == Dot.Origin) && options.State == DotState.Live &&
        !IsUpdate(options) && !KeepsDeadline(old, options, isValue);

    /// <summary>Whether a write would leave a record as it is, but for a dot that says nothing to anybody.</summary>
    public bool IsUnchanged(
        KeyEntry entry, RecordKind kind, in RecordState old, ReadOnlySpan<byte> payload, long deadline) =>
        kind.Merge is null && old.IsPlain && old.Payload is not null && old.Origin == Dot.Origin &&
        old.Deadline == deadline && old.Visible.SequenceEqual(payload) &&
        !context.Cluster.IsSeenElsewhere(entry.Partition, old.Stamp);

    /// <summary>Writes a value that needs to say nothing of what it replaces.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void PutPlain(
        KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, long deadline, Stamp inserted = default)
    {
        int token = BeginRecord(entry, kind.Tag, element);
        CellCodec.WriteSimple(effects.Body, Dot, deadline, payload, inserted);
        EndRecord(token);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public RecordState Put(
        KeyEntry entry,
        RecordKind kind,
        ReadOnlySpan<byte> element,
        in RecordState old,
        ReadOnlySpan<byte> payload,
        in PutOptions options,
        long deadline)
    {
        Cell current = old.ToCell();
        Cell delta = CellDelta.Put(current, Dot, payload.ToArray(), options.State, deadline);
        if (IsUpdate(options))
        {
            CellRoots.MakeUpdate(delta, current);
        }

        if (KeepsDeadline(old, options, isValue: element.IsEmpty))
        {
            CellDelta.KeepDeadline(delta, current, Dot);
        }

        CellDelta.SetInserted(delta, TakeInserted(entry, kind, old));
        return Join(entry, kind, element, old, delta);
    }

    public RecordState Increment(
        KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, in RecordState old, CounterSum amount)
    {
        if (kind.InsertionOrderMax > 0)
        {
            // The insertion timestamp of a counter is that of its first increment.
            TakeInserted(entry, kind, old);
            PassInsertions();
        }

        if (context.Counters.IsKept)
        {
            NoteCounter(entry, element, old);
        }

        if (!TryCount(old, amount, out RecordState counted))
        {
            return JoinIncrement(entry, kind, element, old, amount);
        }

        int token = BeginRecord(entry, kind.Tag, element);
        if (MustCarry(old.Deadline))
        {
            IncrementOf(old, amount).Write(effects.Body);
        }
        else
        {
            CellCodec.WriteIncrement(effects.Body, counted.ToSlot());
        }

        EndRecord(token);
        return counted;
    }

    /// <summary>Advances the call's own counter slot, which the record has.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public CounterSlot Increment(KeyEntry entry, RecordKind kind, in CounterSlot current, CounterSum amount)
    {
        context.Counters.Note(entry, element: default, current, _began);
        CounterSlot next = CounterSlot.Add(current, Dot, amount);
        int token = BeginRecord(entry, kind.Tag, default);
        CellCodec.WriteIncrement(effects.Body, next);
        EndRecord(token);
        return next;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public RecordState Remove(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, in RecordState old)
    {
        _hasRemoved = true;
        Dot? deadline = old.Deadline == Cell.NoDeadline ? null : old.LastDot;
        if (!LeavesNoTombstone(entry.Partition, old, deadline))
        {
            return Join(entry, kind, element, old, CellDelta.Remove(old.ToCell(), Dot));
        }

        int token = BeginRecord(entry, kind.Tag, element);
        if (old.IsCounter)
        {
            CellCodec.WriteReset(effects.Body, old.ToSlot(), Dot.Stamp, deadline);
        }
        else
        {
            CellCodec.WriteDead(effects.Body, old.Dot, deadline);
        }

        EndRecord(token);
        return default;
    }

    /// <summary>Removes from a record what origins wrote up to a vector, here or not.</summary>
    public RecordState RemoveThrough(KeyEntry entry, RecordKind kind, in RecordState old, VersionVector through)
    {
        var delta = new Cell();
        foreach ((Origin origin, Stamp stamp) in through.Entries)
        {
            delta.AddDot(new CellDot(origin, stamp, DotState.Dead, default));
            delta.AddDeadline(new CellDeadline(origin, stamp, Cell.DeadDeadline));
        }

        _hasRemoved = true;
        return Join(entry, kind, element: default, old, delta);
    }

    /// <summary>Removes an element together with what others write to it before they know. Where nobody else writes, that
    /// is a removal like others.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public RecordState RemoveFinally(
        KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, in RecordState old, Stamp since)
    {
        if (context.Cluster.IsAlone)
        {
            return Remove(entry, kind, element, old);
        }

        RenewStamp(old);
        _hasRemoved = true;
        Cell delta = CellDelta.Put(old.ToCell(), Dot, default, DotState.Final);

        // The dot's own timestamp would be encoded as zero.
        CellDelta.SetInserted(delta, Stamp.Min(since, new Stamp(Dot.Stamp.Value - 1)));
        return Join(entry, kind, element, old, delta);
    }

    /// <summary>Writes what is to be joined into an element under the dot it has.</summary>
    public RecordState Amend(
        KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, in RecordState old, ReadOnlySpan<byte> payload)
    {
        int token = BeginRecord(entry, kind.Tag, element);
        CellCodec.WriteSimple(effects.Body, old.Dot, Cell.NoDeadline, payload);
        EndRecord(token);
        return MergedPayloads.Amend(kind, old, payload);
    }

    /// <summary>Writes an edit of a value, under a timestamp of its own.</summary>
    public RecordState Edit(KeyEntry entry, RecordKind kind, in RecordState old, scoped in StringEdit edit)
    {
        RenewStamp(old);
        return Join(entry, kind, element: default, old, CellDelta.Edit(old.Cell ?? old.WithDots(static dot => dot), Dot, edit));
    }

    /// <summary>Writes what is to be joined into a value under the dot it has.</summary>
    public void Patch(KeyEntry entry, RecordKind kind, Dot dot, Patch patch)
    {
        int token = BeginRecord(entry, kind.Tag, default);
        CellCodec.WritePatch(effects.Body, dot, patch);
        EndRecord(token);
    }

    /// <summary>Removes what is seen of a collection's time to live.</summary>
    public RecordState RemoveRegister(KeyEntry entry)
    {
        RecordState old = entry.Elements!.Register;
        Cell delta = CellDelta.Remove(old.ToCell(), Dot);
        int token = BeginRecord(entry, StorageKeys.RegisterTag, default);
        delta.Write(effects.Body);
        EndRecord(token);
        _hasRemoved = true;
        return RecordState.From(Joined(old, delta, entry.Partition));
    }

    /// <summary>Begins another life of a collection that shows nothing, or that the call has replaced.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="isMarked">Whether the register says that this life has no TTL, and where the last one ended.</param>
    public RecordState BeginLife(KeyEntry entry, bool isMarked)
    {
        Cell register = entry.Elements!.Register.ToCell();
        Cell delta = CellDelta.RemoveLeftovers(register);
        if (isMarked)
        {
            // The call may have written the first elements already.
            Stamp since = Stamp.Max(_began, new Stamp(register.Cut.Value + 1));
            Renew();
            delta.AddDeadline(new CellDeadline(Dot.Origin, Dot.Stamp, Cell.NoDeadline) { IsCarried = true, Since = since });
            delta.PreviousEnd = register.Cut;
        }

        int token = BeginRecord(entry, StorageKeys.RegisterTag, default);
        delta.Write(effects.Body);
        EndRecord(token);
        _hasRemoved = true;
        return RecordState.From(Joined(entry.Elements.Register, delta, entry.Partition));
    }

    /// <summary>Repeats the TTL of a register or value under the call's last stamp. That record comes first in the entry, so
    /// that nobody takes the others for writes after the deadline.</summary>
    public RecordState Carry(KeyEntry entry, byte tag, in RecordState old)
    {
        bool isLate = entry.Attention <= Dot.Stamp.UnixMilliseconds;
        bool isCarried = old.Cell is { } cell
            ? cell.Deadlines.Any(own => own.IsLive && new Dot(own.Stamp, own.Origin) == Dot && (own.IsCarried || !isLate))
            : old.Dot == Dot || (old.LastDot == Dot && !isLate);
        if (isCarried || (context.Cluster.IsAlone && !isLate))
        {
            return old;
        }

        CellDeadline carried = old.Life.EntryOf(Dot, old.Deadline) with { IsCarried = true };
        int from = effects.Body.Length;
        effects.EndKey();
        int token = BeginRecord(entry, tag, default);
        CellCodec.WriteExpire(effects.Body, carried);
        EndRecord(token);
        effects.PutFirst(from);
        effects.EndKey();
        if (old.IsDeadline && old.Origin == Dot.Origin && old.DeadlineStamp < Dot.Stamp)
        {
            return old with { Stamp = Dot.Stamp };
        }

        var delta = new Cell();
        delta.AddDeadline(carried);
        return RecordState.From(Joined(old, delta, entry.Partition));
    }

    public RecordState Expire(
        KeyEntry entry, byte tag, ReadOnlySpan<byte> element, in RecordState old, long deadline)
    {
        RenewStamp(old);
        int token = BeginRecord(entry, tag, element);
        RecordState state;
        Life life = old.Life;

        // A TTL covers all the elements that its writer has seen.
        bool needsOldest = tag == StorageKeys.RegisterTag && !context.Cluster.IsAlone &&
            (life.Since == Stamp.Latest || (old.IsDeadline && life.Since == old.DeadlineStamp));
        life = needsOldest ? life with { Since = Stamp.Min(life.Since, entry.Elements!.Oldest) } : life;
        if (deadline != Cell.NoDeadline && SaysAlone(old, tag))
        {
            CellDeadline given = context.Cluster.IsAlone && !MustCarry(old.Deadline)
                ? new CellDeadline(Dot.Origin, Dot.Stamp, deadline)
                : life.EntryOf(Dot, deadline);
            CellCodec.WriteExpire(effects.Body, given);
            state = old.IsVisible ? old : RecordState.Register(given);
            state.Deadline = deadline;
            state.DeadlineStamp = Dot.Stamp;
        }
        else
        {
            Cell delta = CellDelta.Expire(old.ToCell(), Dot, deadline, life.Since);
            Shipped(old, delta).Write(effects.Body);
            state = RecordState.From(Joined(old, delta, entry.Partition));

            if (old.Payload is not null)
            {
                // The value is the same, with what was computed from it.
                (state.Payload, state.Length) = (old.Payload, old.Length);
            }
        }

        EndRecord(token);
        return state;
    }

    /// <summary>Deletes a collection as one vector: everything this node has applied, up to and with this write.
    /// </summary>
    /// <param name="entry">The key.</param>
    /// <param name="beyond">What is deleted beyond that.</param>
    /// <param name="retires">See <see cref="JournalEntry.Retires"/>.</param>
    /// <param name="anchorsSince">See <see cref="ClearVector.AnchorsSince"/>.</param>
    /// <returns>The vector.</returns>
    public VersionVector Clear(
        KeyEntry entry, VersionVector? beyond = null, bool retires = false, Stamp anchorsSince = default)
    {
        VersionVector clear = context.AppliedWith(entry.Partition, Dot);
        if (beyond is not null)
        {
            clear.Join(beyond);
        }

        int token = BeginRecord(entry, JournalEntry.ClearTag, retires ? JournalEntry.Retires : default);
        new ClearVector(clear) { AnchorsSince = anchorsSince }.WriteOfKey(effects.Body);
        EndRecord(token);
        _hasRemoved = true;
        return clear;
    }

    /// <summary>Writes a range tombstone.</summary>
    public void RemoveRange(KeyEntry entry, RangeTombstone range)
    {
        int token = BeginRecord(entry, RangeTombstone.Tag, range.ToElement());
        range.Vector.Write(effects.Body.Reserve(range.Vector.EncodedLength));
        EndRecord(token);
        _hasRemoved = true;
    }

    /// <summary>Writes a <see cref="HeadMove"/>.</summary>
    public void Move(KeyEntry source, KeyEntry destination) =>
        EndRecord(effects.BeginRecord(source, JournalEntry.MoveTag, destination.Name));

    /// <summary>Writes a <see cref="ValueMove"/>.</summary>
    /// <returns>The new dot of the value.</returns>
    public Dot MoveValue(KeyEntry source, KeyEntry destination)
    {
        Renew();
        int token = effects.BeginRecord(source, JournalEntry.ValueMoveTag, destination.Name);
        CellCodec.WriteSimple(effects.Body, Dot, Cell.NoDeadline, payload: default);
        EndRecord(token);
        _hasRemoved = true;
        return Dot;
    }

    /// <summary>Writes a <see cref="PublishRecord"/>, under a new timestamp.</summary>
    public PublishRecord Publish(KeyEntry result, KeyEntry key, VersionVector deleted, ulong digest, long deadline)
    {
        Renew();
        var record = new PublishRecord(key.Partition, key.Name, result.Name, deleted, Dot, digest, deadline);
        int token = effects.BeginRecord(key, PublishRecord.Tag, result.Name);
        record.WriteDelta(effects.Body);
        EndRecord(token);
        return record;
    }

    /// <summary>Resets the slots that other nodes have in a deleted counter.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="kind">The element's kind.</param>
    /// <param name="element">Its name.</param>
    /// <param name="old">The record that the key has now.</param>
    /// <param name="slots">The slots as the delete saw them.</param>
    public RecordState Reset(
        KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, in RecordState old, IEnumerable<CounterSlot> slots)
    {
        var delta = new Cell();
        foreach (CounterSlot slot in slots)
        {
            delta.AddSlot(slot.Reset(), Dot.Stamp);
        }

        effects.EndKey();
        return Join(entry, kind, element, old, delta);
    }

    /// <summary>Writes an <see cref="OverwriteRecord"/>.</summary>
    public void Overwrite(KeyEntry entry, ReadOnlySpan<byte> element)
    {
        var none = new VersionVector();
        int token = BeginRecord(entry, JournalEntry.ClearTag, element);
        none.Write(effects.Body.Reserve(none.EncodedLength));
        EndRecord(token);
    }

    /// <summary>Deletes everything this node has applied, up to and with this write.</summary>
    /// <returns>What is to be remembered of it once it is committed.</returns>
    /// <param name="space">The one space of keys that is meant, if not all are.</param>
    public PendingClear ClearEverything(int? space = null)
    {
        ClearVector clear = context.AppliedEverywhere(Dot);
        clear.Space = space;
        effects.EndKey();
        int token = JournalEntry.BeginRecord(effects.Body, JournalEntry.EveryPartition, [], JournalEntry.ClearTag, default);
        clear.Write(effects.Body);
        EndRecord(token);
        _hasRemoved = true;
        return new PendingClear(JournalEntry.EveryPartition, [], clear, Dot.Stamp);
    }

    /// <summary>The record of a plain write, with an empty payload.</summary>
    public RecordState Plain(long deadline, Stamp inserted = default) => new()
    {
        Payload = [],
        Origin = Dot.Origin,
        Stamp = Dot.Stamp,
        Generation = inserted,
        Deadline = deadline,
        DeadlineStamp = deadline == Cell.NoDeadline ? Stamp.Zero : Dot.Stamp,
    };

    /// <summary>Whether a write has to repeat a deadline: for peers, or because stamps are ahead of the clock, so that a
    /// replay would take it for a write after that deadline.</summary>
    public bool MustCarry(long deadline) =>
        deadline != Cell.NoDeadline && (!context.Cluster.IsAlone || deadline <= Dot.Stamp.UnixMilliseconds);

    private static bool KeepsOrder(KeyEntry entry, RecordKind kind) =>
        kind.InsertionOrderMax > 0 && (entry.Elements?.CountOf(kind.Tag) ?? 0) <= kind.InsertionOrderMax;

    /// <summary>Whether a write has to say that it keeps a TTL, which another node may change meanwhile. An element says
    /// so only if it has one.</summary>
    private bool KeepsDeadline(in RecordState old, in PutOptions options, bool isValue) => options.KeepDeadline &&
        old.IsVisible && (isValue || old.Deadline != Cell.NoDeadline) && !context.Cluster.IsAlone;

    /// <summary>A standalone node has no concurrent removals, so it writes no roots.</summary>
    private bool IsUpdate(in PutOptions options) => options.IsUpdate && !context.Cluster.IsAlone;

    /// <summary>Journals a delta and joins it into a record.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private RecordState Join(
        KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, in RecordState old, Cell delta)
    {
        if (old.HoldsCounter)
        {
            // A reset may become a row with the key's name, after the commit. The size of the entry is all that limits those.
            effects.EndKey();
        }

        int token = BeginRecord(entry, kind.Tag, element);
        Shipped(old, delta).Write(effects.Body);
        EndRecord(token);
        return RecordState.From(Joined(old, delta, entry.Partition));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private RecordState JoinIncrement(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, in RecordState old, CounterSum amount) =>
        Join(entry, kind, element, old, IncrementOf(old, amount));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Cell IncrementOf(in RecordState old, CounterSum amount) => CellDelta.Increment(old.ToCell(), Dot, amount);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void NoteCounter(KeyEntry entry, ReadOnlySpan<byte> element, in RecordState old)
    {
        if (CounterHistory.SlotIn(old, Dot.Origin) is { } own)
        {
            context.Counters.Note(entry, element, own, _began);
        }
    }

    /// <summary>The way of nearly every INCR: a counter that this node alone has written and that fits the fields.
    /// </summary>
    private bool TryCount(in RecordState old, CounterSum amount, out RecordState counted)
    {
        counted = default;
        bool isOwn = old.IsEmpty || (old.IsCounter && old.Origin == Dot.Origin);
        if (!isOwn || !amount.IsInteger || !amount.TryGetInteger(out Int128 added))
        {
            return false;
        }

        Int128 total = old.Total + added;
        if (total < long.MinValue || total > long.MaxValue)
        {
            return false;
        }

        counted = RecordState.Counter(Dot, old.IsEmpty ? Dot.Stamp : old.Generation, (long)total);
        (counted.Deadline, counted.DeadlineStamp) = (old.Deadline, old.DeadlineStamp);
        return true;
    }

    /// <summary>Whether a record lies in the fields, and what its removal says would be pruned at once.</summary>
    private bool LeavesNoTombstone(ushort partition, in RecordState old, Dot? deadline) =>
        (old.IsCounter
            ? context.PurgeRule.IsDue(partition, old.Origin, old.Generation, Stamp.Max(old.Stamp, Dot.Stamp))
            : old.IsPlain && context.IsSettled(partition, old.Dot)) &&
        (deadline is not { } given || context.IsSettled(partition, given));

    /// <summary>Whether a new deadline of the call takes the place of all that a record, or the register of a
    /// collection, says of deadlines.</summary>
    private bool SaysAlone(in RecordState old, byte tag) => old.IsEmpty
        ? tag == StorageKeys.RegisterTag
        : old.Cell is null && old.Origin == Dot.Origin && old.DeadlineStamp < Dot.Stamp;

    /// <summary>What others get: the delta, and nothing that its writer only knows.</summary>
    private Cell Shipped(in RecordState old, Cell delta)
    {
        if (!context.Faults.HasFlag(ReplicationFault.ShipMerged))
        {
            return delta;
        }

        Cell all = old.ToCell();
        all.Join(delta);
        return all;
    }

    private Cell Joined(in RecordState old, Cell delta, ushort partition)
    {
        Cell cell = old.ToCell();
        cell.Join(delta);
        context.PurgeRule.Prune(cell, partition);
        return cell;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private int BeginRecord(KeyEntry entry, byte tag, ReadOnlySpan<byte> element)
    {
        if (effects.RefusalOf(tag) is { } refusal)
        {
            effects.Refusal ??= refusal;
        }

        return effects.BeginRecord(entry, tag, element);
    }

    private void EndRecord(int token)
    {
        JournalEntry.EndRecord(effects.Body, token);
        effects.Records++;
    }
}
