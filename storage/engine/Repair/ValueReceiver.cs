using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Puts a large value together from the records of a <see cref="ValueSender"/>, during repair and in a replay. The key is locked.</summary>
internal sealed class ValueReceiver(KeyspaceData data, CallEffects effects)
{
    /// <summary>Whether a part continues what has arrived of its value.</summary>
    public bool Continues(KeyEntry? entry, ValuePart part) => part.From <= (FindIncoming(entry, part.Dot)?.Length ?? 0);

    /// <summary>Whether adding a part may read pages.</summary>
    public bool Overlaps(KeyEntry entry, ValuePart part) => part.From < FindIncoming(entry, part.Dot)?.Length;

    /// <summary>Adds a part that <see cref="Continues"/> to the key's <see cref="IncomingValues"/>.</summary>
    public void Add(KeyEntry entry, ValuePart part)
    {
        IncomingValues incoming = entry.Incoming = IncomingOf(entry) ?? new IncomingValues(data.Unswept.LatestFlush);
        if (!incoming.Values.TryGetValue(part.Dot, out PagedValue? value))
        {
            value = incoming.Values[part.Dot] = data.ValuePages.Create(entry);
        }

        effects.Touch(entry);
        data.Tombstones.Add(new Tombstone(entry, Tombstones.Incoming));
        incoming.IdleSince = null;
        part.AddTo(value);
    }

    /// <summary>Replays a part. The store may be ahead of the journal, and have the whole value or something newer.</summary>
    public void Replay(KeyEntry entry, ValuePart part)
    {
        if (!entry.Value.TryGetLive(part.Dot, out CellDot live))
        {
            if (Continues(entry, part))
            {
                Add(entry, part);
            }
        }
        else if (part.ToPatch()?.MissingFrom(live) is { } patch)
        {
            effects.PatchValue(entry, data.Types.Single!.Kind.Tag, live, patch);
        }
    }

    /// <summary>The omitted dots of a record whose values are neither in the key nor have arrived in full.</summary>
    public Dot[] FindMissing(KeyEntry? entry, ReadOnlySpan<byte> record)
    {
        ReadOnlySpan<byte> bytes = LargeValueRecord.CellIn(record, out Dictionary<Dot, int> omitted);
        if (omitted.Count > 0 && entry?.Value.Cell is { Folded: not null } mine && CellCodec.Read(bytes) is var theirs)
        {
            // The join drops these payloads for the fold that is here.
            IEnumerable<CellDot> folded = mine.Dots.Where(dot => dot.IsLive && mine.IsFolded(dot.Dot));
            foreach (CellDot dot in mine.IsFoldedBeyond(theirs) ? folded.Append(theirs.Folded!.Value) : folded)
            {
                omitted.Remove(dot.Dot);
            }
        }

        return [.. omitted.Keys.Where(dot => entry?.Value.TryGetLive(dot, out _) != true && !(FindIncoming(entry, dot)?.Length >= omitted[dot]))];
    }

    /// <summary>Decodes a record that is no part, and gives its omitted dots their values. It leaves out those that are missing.</summary>
    public Cell Resolve(KeyEntry? entry, ReadOnlySpan<byte> record)
    {
        Cell cell = CellCodec.Read(LargeValueRecord.CellIn(record, out Dictionary<Dot, int> omitted));
        Dot[] missing = FindMissing(entry, record);
        if (cell.Folded is { } folded && missing.Contains(folded.Dot))
        {
            cell.DropFold();
        }

        cell.DropApplied(dot => Array.IndexOf(missing, dot) >= 0);
        return cell.WithDots(dot => omitted.ContainsKey(dot.Dot) ? Resolve(entry!, dot) : dot);
    }

    private CellDot Resolve(KeyEntry entry, CellDot stub)
    {
        if (entry.Value.TryGetLive(stub.Dot, out CellDot live))
        {
            return live with { State = stub.State };
        }

        if (FindIncoming(entry, stub.Dot) is not { } value)
        {
            return stub;
        }

        // Patches that have overtaken the value are applied in place, or the join would load all of it.
        if (entry.Value.Cell?.Dots.FirstOrDefault(dot => dot.Dot == stub.Dot).Patch is { } waiting)
        {
            value.Apply(waiting);
        }

        return stub with { Paged = value };
    }

    private PagedValue? FindIncoming(KeyEntry? entry, Dot dot) => IncomingOf(entry)?.Values.GetValueOrDefault(dot);

    private IncomingValues? IncomingOf(KeyEntry? entry) => entry?.Incoming?.UnlessFlushed(data.Unswept.LatestFlush);
}
