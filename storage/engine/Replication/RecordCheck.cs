using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Refuses bytes from peers that this node could not take in, before anything is changed.</summary>
internal static class RecordCheck
{
    /// <summary>Checks a delta.</summary>
    /// <returns>The newest stamp in it.</returns>
    /// <exception cref="RecordFormatException">It does not decode, no module knows its kind, or it speaks of too many
    /// origins.</exception>
    public static Stamp Delta(
        KeyTypeCatalog types, KnownOrigins origins, byte tag, ReadOnlySpan<byte> element, ReadOnlySpan<byte> delta)
    {
        if (tag == JournalEntry.ClearTag)
        {
            return Stamp.Max(Clear(origins, delta), OverwriteRecord.Is(tag, element) ? OverwriteJoins.Check(types, element) : Stamp.Zero);
        }

        if (tag == RangeTombstone.Tag)
        {
            RangeTombstone.Read(element, new VersionVector()).KindIn(types);
            return Clear(origins, delta);
        }

        RecordKind? kind = tag == StorageKeys.RegisterTag ? null : KindOf(types, tag);
        if (CellCodec.TryReadSimple(delta, out Dot single, out long deadline, out ReadOnlySpan<byte> payload))
        {
            Deadline(types, kind, deadline);
            Payload(kind, element, payload);
            origins.Admit(single.Origin);
            return single.Stamp;
        }

        Cell cell = CellCodec.Read(delta);
        origins.Admit(cell);
        RecordFormat.Require(
            !cell.HasEdits || (kind is { Merge: null, Test: null } && kind == types.Single?.Kind),
            "edits for a record that cannot be edited");
        foreach (CellDeadline entry in cell.Deadlines)
        {
            Deadline(types, kind, entry.Deadline);
        }

        foreach (CellDot dot in cell.Dots)
        {
            RecordFormat.Require(
                !dot.HasPatches || (kind is { Merge: null, Test: null } && kind == types.Single?.Kind),
                "a patch for a record that cannot be patched");
            if (dot.HasPayload)
            {
                Payload(kind, element, dot.Payload.Span);
            }
        }

        return NewestOf(cell);
    }

    /// <summary>Checks a clear vector.</summary>
    /// <returns>The newest stamp in it.</returns>
    /// <exception cref="RecordFormatException">It does not decode, or speaks of too many origins.</exception>
    public static Stamp Clear(KnownOrigins origins, ReadOnlySpan<byte> delta)
    {
        VersionVector vector = ClearVector.ReadOfKey(delta).Common;
        origins.Admit(vector);
        return vector.Newest;
    }

    /// <summary>Checks the vectors of a delete of everything.</summary>
    /// <returns>The newest stamp in them.</returns>
    /// <exception cref="RecordFormatException">They do not decode, or speak of too many origins.</exception>
    public static Stamp ClearEverything(KnownOrigins origins, ReadOnlySpan<byte> delta)
    {
        ClearVector clear = ClearVector.Read(delta);
        origins.Admit(clear.Largest);
        return clear.Newest;
    }

    /// <summary>The newest stamp a record mentions.</summary>
    public static Stamp NewestOf(Cell cell)
    {
        Stamp newest = cell.HasEdits ? Stamp.Max(cell.Version, cell.EditDots.Max(static edit => edit.Stamp)) : cell.Version;
        foreach (CellDot dot in cell.Dots)
        {
            newest = Stamp.Max(newest, Stamp.Max(dot.Stamp, dot.Root.Stamp));
        }

        foreach (CellDeadline entry in cell.Deadlines)
        {
            newest = Stamp.Max(newest, entry.Stamp);
        }

        foreach (CounterSlot slot in cell.Slots)
        {
            newest = Stamp.Max(newest, slot.Updated);
        }

        return newest;
    }

    /// <summary>Checks a record in a chunk, and its place.</summary>
    /// <returns>The newest stamp in it.</returns>
    /// <exception cref="RecordFormatException">See <see cref="Delta"/>.</exception>
    public static Stamp InChunk(KeyTypeCatalog types, KnownOrigins origins, scoped in KeyChunk.Records at, RecordWriter scratch)
    {
        Suffix(types, at.Suffix, scratch);
        return Delta(types, origins, at.Suffix[0], NameIn(types, at.Suffix), at.Record);
    }

    /// <summary>Checks the suffix of a record of a key.</summary>
    private static void Suffix(KeyTypeCatalog types, ReadOnlySpan<byte> suffix, RecordWriter scratch)
    {
        RecordFormat.Require(!suffix.IsEmpty, "a record has no kind");
        if (suffix[0] == StorageKeys.RegisterTag || suffix[0] == types.Single?.Kind.Tag)
        {
            RecordFormat.Require(suffix.Length == 1, "a single record has a name");
            return;
        }

        RecordKind kind = KindOf(types, suffix[0]);
        RecordFormat.Require(suffix.Length >= ElementSuffix.LeastLength(kind), "an element's position is truncated");
        ElementSuffix.Write(scratch, kind, ElementSuffix.NameIn(kind, suffix));
        RecordFormat.Require(scratch.Written.SequenceEqual(suffix), "an element is at the wrong position");
    }

    /// <summary>The name of the element a checked suffix is about.</summary>
    public static ReadOnlySpan<byte> NameIn(KeyTypeCatalog types, ReadOnlySpan<byte> suffix) =>
        suffix.Length == 1 ? default : ElementSuffix.NameIn(types.KindOf(suffix[0])!, suffix);

    private static RecordKind KindOf(KeyTypeCatalog types, byte tag) => types.KindOf(tag) is { } kind && !types.IsDerived(tag)
        ? kind
        : throw new RecordFormatException($"no loaded module knows record kind {tag}");

    /// <summary>An element with a negative deadline would be due at once but sort last in the index, so it could never be reaped.</summary>
    private static void Deadline(KeyTypeCatalog types, RecordKind? kind, long deadline) => RecordFormat.Require(
        deadline is >= 0 or Cell.DeadDeadline || kind is null || kind == types.Single?.Kind, "an element has a negative deadline");

    private static void Payload(RecordKind? kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload)
    {
        RecordFormat.Require(
            kind?.Test?.Invoke(element, payload) != false, "a record is invalid for its module");
        if (kind?.Merge is { } merge && !payload.IsEmpty)
        {
            // Merging is how a payload is read.
            merge(payload, payload, new RecordWriter(payload.Length));
        }
    }
}
