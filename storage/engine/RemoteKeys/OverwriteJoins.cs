using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Applies an <see cref="OverwriteRecord"/>: an observed removal of what this node has within the horizon. The key's lock
/// is held.</summary>
/// <remarks>The horizon is not remembered. If owners remove different writes, anti-entropy repair removes the union.</remarks>
internal sealed class OverwriteJoins(KeyspaceData data, CausalContext context, ColdReader reader, RecordJoins joins)
{
    private readonly KeyRange _ranges = new(data, reader);
    private readonly RecordWriter _suffix = new(64);

    /// <summary>Validates a peer's record.</summary>
    /// <returns>The newest timestamp in it.</returns>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public static Stamp Check(KeyTypeCatalog types, ReadOnlySpan<byte> element)
    {
        var overwrite = new OverwriteRecord(element);
        for (var names = new RecordReader(overwrite.Elements); names.Remaining > 0; names.ReadBytes(names.ReadLength()))
        {
            ReadKind(types, ref names);
        }

        return overwrite.Stamp;
    }

    /// <summary>Reads the next of <see cref="OverwriteRecord.Elements"/>.</summary>
    public static void ReadSuffix(KeyTypeCatalog types, ref RecordReader names, RecordWriter suffix) =>
        ElementSuffix.Write(suffix, ReadKind(types, ref names), names.ReadBytes(names.ReadLength()));

    /// <summary>The part of the horizon that is applied. It needs no tombstones, so it deletes a large collection in one step.</summary>
    public static VersionVector Settled(CausalContext context, ushort partition, in OverwriteRecord overwrite)
    {
        var settled = new VersionVector();
        foreach ((Origin origin, Stamp applied) in context.Presence.IsHeld(partition) ? context.AppliedIn(partition).Entries : [])
        {
            settled.Raise(origin, Stamp.Min(applied, overwrite.HorizonOf(origin)));
        }

        return settled;
    }

    public void Join(KeyEntry entry, in OverwriteRecord overwrite)
    {
        if (overwrite.Elements.IsEmpty)
        {
            ReplaceKey(entry, overwrite);
        }

        for (var names = new RecordReader(overwrite.Elements); names.Remaining > 0 && entry.Elements is { } elements;)
        {
            ReadSuffix(data.Types, ref names, _suffix);
            if (!elements.Knows(_suffix.Written))
            {
                reader.LoadElement(entry, _suffix.ToArray());
            }

            Replace(entry, _suffix.Written, elements.Get(_suffix.Written), overwrite);
        }
    }

    /// <summary>Applies the record of a whole key to some of its elements.</summary>
    public void ReplaceElements(KeyEntry entry, IEnumerable<StoredElement> elements, in OverwriteRecord overwrite)
    {
        Stamp stamp = overwrite.Stamp;
        foreach ((byte[] suffix, RecordState state) in elements.Where(record => !IsNewer(record.State, stamp)).ToList())
        {
            if (!entry.Elements!.Knows(suffix))
            {
                entry.Elements.Load(suffix, state);
            }

            Replace(entry, suffix, state, overwrite);
        }
    }

    private static RecordKind ReadKind(KeyTypeCatalog types, ref RecordReader names) =>
        types.KindOf(names.ReadByte()) is { } kind && kind != types.Single?.Kind
            ? kind
            : throw new RecordFormatException("a blind write names an element of an unknown kind");

    private static bool IsNewer(in RecordState state, Stamp stamp) => state.Cell is null && state.FirstDot.Stamp > stamp;

    private void ReplaceKey(KeyEntry entry, in OverwriteRecord overwrite)
    {
        if (data.Types.Single is { } single)
        {
            Replace(entry, [single.Kind.Tag], entry.Value, overwrite);
        }

        if (entry.Elements is not { IsBlank: false })
        {
            return;
        }

        if (entry.Elements.HasCounters)
        {
            // First, because the vector would drop them without the resets that concurrent increments need.
            ReplaceElements(entry, _ranges.ElementsOf(entry).Where(static record => record.State.HasCounter), overwrite);
        }

        joins.ClearKey(entry, Settled(context, entry.Partition, overwrite));
        ReplaceElements(entry, _ranges.ElementsOf(entry), overwrite);
        Replace(entry, [StorageKeys.RegisterTag], entry.Elements.Register, overwrite);
    }

    private void Replace(KeyEntry entry, ReadOnlySpan<byte> suffix, RecordState state, in OverwriteRecord overwrite)
    {
        if (state.IsEmpty || IsNewer(state, overwrite.Stamp))
        {
            return;
        }

        Cell cell = state.Unhidden().ToCell();
        if (RemovalOf(entry, RecordCheck.NameIn(data.Types, suffix), cell, overwrite) is { IsEmpty: false } removal)
        {
            cell.Join(removal);
            context.PurgeRule.Prune(cell, entry.Partition);
            joins.Put(entry, suffix, RecordState.From(cell));
        }
    }

    private Cell RemovalOf(KeyEntry entry, ReadOnlySpan<byte> element, Cell cell, in OverwriteRecord overwrite)
    {
        var removal = new Cell();
        foreach (CellDot dot in cell.Dots)
        {
            if (dot.IsLive && dot.Stamp <= overwrite.HorizonOf(dot.Origin))
            {
                removal.AddDot(new CellDot(dot.Origin, dot.Stamp, DotState.Dead, default));
            }

            if (dot.IsUpdate && dot.Root.Stamp <= overwrite.HorizonOf(dot.Root.Origin))
            {
                removal.AddDot(new CellDot(dot.Root.Origin, dot.Root.Stamp, DotState.Dead, default));
            }
        }

        foreach (Origin origin in cell.EditDots.Select(static edit => edit.Origin).Distinct())
        {
            if (cell.LastEditThrough(new Dot(overwrite.HorizonOf(origin), origin)) is { } last)
            {
                removal.AddDot(new CellDot(origin, last, DotState.Dead, default));
            }
        }

        foreach (CellDeadline deadline in cell.Deadlines)
        {
            if (deadline.IsLive && deadline.Stamp <= overwrite.HorizonOf(deadline.Origin))
            {
                removal.AddDeadline(deadline with { Deadline = Cell.DeadDeadline });
            }
        }

        foreach (CounterSlot slot in cell.Slots)
        {
            if (context.Counters.Find(entry, element, slot, overwrite.HorizonOf(slot.Origin)) is { IsPresent: true } past)
            {
                removal.AddSlot(past.Reset(), Stamp.Max(overwrite.Stamp, context.Clock.Last));
            }
        }

        return removal;
    }
}
