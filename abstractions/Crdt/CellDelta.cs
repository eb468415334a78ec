using Marekvs.Abstractions.Sketches;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// What a write adds to a <see cref="Cell"/>: the least lattice element that joined onto what the writer sees gives the
/// state after the write. It is journaled, shipped to the peers and joined there like any other state; it may carry as
/// live only the writer's own dot.
/// <para>See Almeida et al., "Delta State Replicated Data Types" (arXiv 1603.01529), for dotted deltas.</para>
/// </summary>
public static class CellDelta
{
    /// <summary>
    /// The delta of a write: the writer's own live dot, and "dead" for every other live dot it saw. A plain write
    /// also resets the counter slots it saw and covers the register. Of a dense sketch to which was added it is what was
    /// added, under the dot that the sketch has: a delete elsewhere that has seen that dot takes it along.
    /// </summary>
    /// <param name="current">What the writer sees, or null.</param>
    /// <param name="dot">The write.</param>
    /// <param name="payload">The value; kept by reference.</param>
    /// <param name="state">A live state, or <see cref="DotState.Final"/>, which has no payload.</param>
    /// <param name="deadline">The deadline that comes with the value, or <see cref="Cell.NoDeadline"/>.</param>
    public static Cell Put(
        Cell? current,
        Dot dot,
        ReadOnlyMemory<byte> payload,
        DotState state = DotState.Live,
        long deadline = Cell.NoDeadline)
    {
        Invariant.That(state is not (DotState.Dead or DotState.Added), "a put leaves a dot of its own");
        if (state == DotState.LiveUnion && current is { HasEdits: false } && deadline == current.EffectiveDeadline &&
            FindAdded(current, payload.Span) is { } added)
        {
            return added;
        }

        Cell delta = Remove(current, dot);
        if (delta.FindDot(dot.Origin) is int own and >= 0)
        {
            delta.DotList.RemoveAt(own);
        }

        if (delta.FindDeadline(dot.Origin) is int ownDeadline and >= 0)
        {
            delta.DeadlineList.RemoveAt(ownDeadline);
        }

        delta.AddDot(new CellDot(dot.Origin, dot.Stamp, state, payload));
        if (deadline != Cell.NoDeadline)
        {
            delta.AddDeadline(new CellDeadline(dot.Origin, dot.Stamp, deadline));
        }

        return delta;
    }

    /// <summary>Says in the delta of a write that it keeps the TTL of the value that it replaces, or the lack of one.
    /// A concurrent <c>EXPIRE</c> then applies to it.</summary>
    /// <param name="delta">The result of <see cref="Put"/>; changed in place.</param>
    /// <param name="current">What the writer sees.</param>
    /// <param name="dot">The write.</param>
    public static void KeepDeadline(Cell delta, Cell current, Dot dot)
    {
        ArgumentNullException.ThrowIfNull(delta);
        ArgumentNullException.ThrowIfNull(current);
        if (delta.DotList.Exists(written => written.IsLive && written.Dot == dot))
        {
            Life life = current.Life;
            Stamp source = current.DeadlineList.Where(entry => entry is { IsLive: true, IsCarried: false } && entry.Deadline == life.Deadline)
                .Select(static entry => entry.KeptFrom == Stamp.Zero ? entry.Stamp : entry.KeptFrom).Append(life.Since).Max();
            delta.DeadlineList.RemoveAll(entry => entry.Origin == dot.Origin);
            delta.AddDeadline(life.EntryOf(dot, life.Deadline) with { KeptFrom = source });
        }
    }

    /// <summary>Sets <see cref="CellDot.Inserted"/> in the delta of a write.</summary>
    /// <param name="delta">The result of <see cref="Put"/>; changed in place.</param>
    /// <param name="inserted">When the element was inserted.</param>
    public static void SetInserted(Cell delta, Stamp inserted)
    {
        ArgumentNullException.ThrowIfNull(delta);
        if (delta.DotList.FindIndex(static dot => dot.IsLive || dot.State == DotState.Final) is int own and >= 0)
        {
            delta.DotList[own] = delta.DotList[own] with { Inserted = inserted };
        }
    }

    /// <summary>The delta of a removal: dead for every dot and live register entry seen, reset for every slot seen.
    /// </summary>
    /// <param name="current">What the writer sees, or null.</param>
    /// <param name="dot">The write; it leaves no dot of its own.</param>
    public static Cell Remove(Cell? current, Dot dot)
    {
        var delta = new Cell();
        if (current is null)
        {
            return delta;
        }

        foreach (CellDot seen in current.DotList)
        {
            if (seen.State is not (DotState.Dead or DotState.Added))
            {
                delta.DotList.Add(new CellDot(seen.Origin, seen.Stamp, DotState.Dead, default));
            }
        }

        foreach (CellDeadline seen in current.DeadlineList)
        {
            // An entry that was replaced before its value arrived: the value would have no TTL.
            if (!seen.IsLive && current.FindDot(seen.Origin) < 0 && (current.DotList.Count > 0 || current.HasEdits))
            {
                delta.AddDot(new CellDot(seen.Origin, seen.Stamp, DotState.Dead, default));
            }
            else if (seen.IsLive)
            {
                delta.AddDeadline(seen with { Deadline = Cell.DeadDeadline });
            }
        }

        CellRoots.AddTombstones(delta, current);
        current.AddEditTombstones(delta);
        foreach (CounterSlot seen in current.SlotList)
        {
            if (seen.IsPresent)
            {
                delta.AddSlot(seen.Reset(), dot.Stamp);
            }
        }

        return delta;
    }

    /// <summary>The delta of a write that begins a life where nothing is visible. It removes the expiry entries that have
    /// outlived their content, or they would apply to it. Those that hide an ended life stay.</summary>
    /// <param name="current">What the writer holds.</param>
    public static Cell RemoveLeftovers(Cell current)
    {
        ArgumentNullException.ThrowIfNull(current);
        (var delta, Stamp cut) = (new Cell(), current.Cut);
        foreach (CellDeadline entry in current.DeadlineList.Where(entry => entry.IsLive && entry.Stamp > cut))
        {
            delta.AddDeadline(entry with { Deadline = Cell.DeadDeadline });
        }

        return delta;
    }

    /// <summary>The delta of an increment: the writer's own slot, and the TTL that it carries. If that slot belongs to an
    /// ended life, a new generation begins.</summary>
    /// <param name="current">What the writer sees, or null.</param>
    /// <param name="dot">The write.</param>
    /// <param name="amount">What is added.</param>
    public static Cell Increment(Cell? current, Dot dot, CounterSum amount)
    {
        Cell delta = current is { IsVisible: false } ? RemoveLeftovers(current) : new Cell();
        delta.AddSlot(
            current?.FindSlot(dot.Origin) is { IsPresent: true } own && !current.Shows(own)
                ? own.Restart(dot, amount)
                : CounterSlot.Add(current?.FindSlot(dot.Origin), dot, amount),
            dot.Stamp);
        CarryDeadline(delta, current, dot);
        return delta;
    }

    /// <summary>The delta of an edit of a string: the edit, and the TTL that it carries.</summary>
    /// <param name="current">What the writer sees, or null.</param>
    /// <param name="dot">The write. No other edit or value of the record may have it.</param>
    /// <param name="edit">The edit; copied.</param>
    public static Cell Edit(Cell? current, Dot dot, scoped in StringEdit edit)
    {
        Cell delta = current is { IsVisible: false } ? RemoveLeftovers(current) : new Cell();
        delta.SetEdits(EditLog.Empty.Add(new LoggedEdit(dot, edit.Encode())));
        CarryDeadline(delta, current, dot);
        return delta;
    }

    /// <summary>The delta of EXPIRE or PERSIST: the writer's own entry, and "dead" for every other live one it saw,
    /// implicit ones included.</summary>
    /// <remarks>It repeats the dead entries of live dots. Digests omit them, so repair would not bring them to a replica that has
    /// missed the earlier write, and the value would have no TTL there.</remarks>
    /// <param name="current">What the writer sees, or null.</param>
    /// <param name="dot">The write.</param>
    /// <param name="deadline">Unix milliseconds, or <see cref="Cell.NoDeadline"/>.</param>
    public static Cell Expire(Cell? current, Dot dot, long deadline) => Expire(current, dot, deadline, Stamp.Latest);

    /// <summary>The same for the register of a collection, whose content is in other records.</summary>
    /// <param name="current">What the writer sees, or null.</param>
    /// <param name="dot">The write.</param>
    /// <param name="deadline">Unix milliseconds, or <see cref="Cell.NoDeadline"/>.</param>
    /// <param name="oldest">The stamp of the oldest content.</param>
    public static Cell Expire(Cell? current, Dot dot, long deadline, Stamp oldest)
    {
        var delta = new Cell();
        if (current is not null)
        {
            foreach (CellDot seen in current.DotList)
            {
                if (seen.IsLive && seen.Origin != dot.Origin)
                {
                    Stamp given = current.FindDeadline(seen.Origin) is >= 0 and int at ? current.DeadlineList[at].Stamp : seen.Stamp;
                    delta.AddDeadline(new CellDeadline(seen.Origin, given, Cell.DeadDeadline));
                }
            }

            foreach (CellDeadline seen in current.DeadlineList)
            {
                // A counter keeps what it carries: a delete that has seen only this write could not reset it.
                if (seen.IsLive && seen.Origin != dot.Origin && !current.IsOfIncrement(seen))
                {
                    delta.AddDeadline(seen with { Deadline = Cell.DeadDeadline });
                }
            }
        }

        Life life = (current ?? new Cell()).Life;
        delta.AddDeadline((life with { Since = Stamp.Min(life.Since, oldest) }).EntryOf(dot, deadline));
        delta.PreviousEnd = life.Cut;
        return delta;
    }

    /// <summary>What has to be joined into the newest dense sketch of a record so that a reader sees a larger one. Nobody
    /// covers a dense sketch by adding to it, or what others add to it meanwhile would be lost.</summary>
    /// <returns>The delta, or null when the record is not made of sketches, one of them dense.</returns>
    private static Cell? FindAdded(Cell current, ReadOnlySpan<byte> after)
    {
        CellDot newest = default;
        foreach (CellDot seen in current.DotList)
        {
            if (seen.IsLive && seen.State != DotState.LiveUnion)
            {
                return null;
            }

            newest = seen.IsLive && seen.Dot > newest.Dot && HyperLogLogUnion.IsDense(seen.Payload.Span) ? seen : newest;
        }

        if (newest.State != DotState.LiveUnion || current.HasCounter || !current.TryGetVisible(out CellDot visible) ||
            HyperLogLogUnion.TryFindAdded(visible.Payload.Span, after) is not byte[] added)
        {
            return null;
        }

        var delta = new Cell();
        delta.DotList.Add(newest with { State = DotState.Added, Payload = added });
        return delta;
    }

    private static void CarryDeadline(Cell delta, Cell? current, Dot dot)
    {
        if (current is { Deadlines.Count: > 0, IsVisible: true, Life: { Deadline: not Cell.NoDeadline } life })
        {
            delta.AddDeadline(life.EntryOf(dot, life.Deadline) with { IsCarried = true });
        }
    }
}
