using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The unswept ranges of a collection in which no element survives. Clients see the collection without them. Its counts, runs
/// and digest include their elements until these are swept.</summary>
/// <param name="sweeps">Disjoint, and sorted by their ranges.</param>
internal sealed class HiddenRanges(RangeSweep[] sweeps)
{
    private const int RangesMax = 32;

    public RangeSweep[] Sweeps => sweeps;

    /// <summary>The hidden elements and index entries.</summary>
    public long Records => sweeps.Sum(static sweep => sweep.Kind.Index is null ? sweep.Remaining : 2 * sweep.Remaining);

    /// <summary>Hides another range of a collection.</summary>
    /// <returns>False if it may share elements with a hidden one, or there are too many.</returns>
    public static bool TryAdd(Collection elements, RangeSweep added)
    {
        RangeSweep[] others = elements.Hidden?.Sweeps ?? [];
        if (others.Length == RangesMax || Array.Exists(others, other => other.Kind == added.Kind &&
            (other.Tombstone.OrderTag != added.Tombstone.OrderTag || other.Tombstone.Overlaps(added.Tombstone))))
        {
            return false;
        }

        RangeSweep[] all = [.. others, added];
        Array.Sort(all, static (left, right) => left.Tombstone.From.AsSpan().SequenceCompareTo(right.Tombstone.From));
        elements.Hidden = new HiddenRanges(all);
        return true;
    }

    public HiddenRanges? Without(RangeSweep sweep) => Array.FindAll(sweeps, other => other != sweep) is [_, ..] rest ? new(rest) : null;

    public HiddenRanges Replace(RangeSweep old, RangeSweep next) => new(Array.ConvertAll(sweeps, sweep => sweep == old ? next : sweep));

    /// <summary>The hidden elements of a kind, or entries of an index.</summary>
    public long CountOf(RecordKind kind) => sweeps.Sum(sweep => sweep.Kind == (kind.Indexed ?? kind) ? sweep.Remaining : 0);

    /// <summary>Whether hidden elements are scattered over the order of a kind or index, because their range follows another.</summary>
    public bool AreScatteredIn(RecordKind kind) =>
        Array.Exists(sweeps, sweep => sweep.Kind == (kind.Indexed ?? kind) && sweep.Tombstone.OrderTag != kind.Tag);

    /// <summary>Whether a type has only hidden elements left.</summary>
    public bool AreAllOf(Collection elements, KeyTypeCatalog types) =>
        Array.Exists(sweeps, sweep => types.TypeOf(sweep.Kind.Tag)!.Kinds.All(kind => elements.CountOf(kind.Tag) <= CountOf(kind)));

    public RangeTombstone? RangeWith(ReadOnlySpan<byte> suffix)
    {
        foreach (RangeSweep sweep in sweeps)
        {
            if (sweep.Tombstone.Contains(suffix))
            {
                return sweep.Tombstone;
            }
        }

        return null;
    }

    public bool Contains(RecordKind kind, ReadOnlySpan<byte> name, in ElementValue value)
    {
        foreach (RangeSweep sweep in sweeps)
        {
            if (sweep.Tombstone.Contains(kind, name, value))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether they can stay hidden after a write: it lies outside them, and leaves something else.</summary>
    public bool Allow(Collection elements, KeyTypeCatalog types, ReadOnlySpan<byte> suffix, in RecordState was, in RecordState state)
    {
        RecordKind kind = types.KindOf(suffix[0])!;
        ReadOnlySpan<byte> name = ElementSuffix.NameIn(kind, suffix);
        return !(was.IsVisible && Contains(kind, name, was.ToValue())) &&
            !(state.IsVisible ? Contains(kind, name, state.ToValue()) : AreAllOf(elements, types));
    }
}
