using System.Buffers.Binary;

namespace Marekvs.Storage.Engine;

/// <summary>How the elements of collections larger than memory are divided into runs.</summary>
/// <param name="Tags">Kinds that are asked for ranks: of these, runs are kept from the moment memory no longer holds all
/// elements; of others from the first question on.</param>
/// <param name="Length">How many elements a run is to have.</param>
internal sealed record RunRules(byte[] Tags, int Length)
{
    /// <summary>So that a walk through a run reads a small part of what may be resident as a whole.</summary>
    private const int RunsPerResidentCollection = 8;

    /// <summary>A walk over more bytes is not short, however few its elements.</summary>
    private const int WalkBytesMax = 256 * 1024;

    /// <summary>How many of a collection's elements make a short walk: a run, or fewer if they are large.</summary>
    public static int ShortWalk(Collection elements, int length) => (int)Math.Clamp(WalkBytesMax / elements.AverageBytes, 2, length);

    public static RunRules For(KeyTypeCatalog types, int residentElementsMax) => new(
        [.. types.RankedTags], Math.Max(2, residentElementsMax / RunsPerResidentCollection));
}

/// <summary>
/// The runs of a paged collection, by kind. They are in the store too, each a row under
/// <see cref="StorageKeys.RunTag"/> followed by where it begins, so that no rank has to be counted anew after a start;
/// rows and elements are written in one batch and always agree.
/// <code>
/// the row: a plain record without a dot, whose payload is the number of visible elements, u64 little-endian
/// </code>
/// </summary>
internal sealed class CollectionRuns
{
    private ElementRuns[] _kinds = [];
    private StoredRuns _stored;

    private enum StoredRuns
    {
        /// <summary>The store has no rows of runs.</summary>
        None,

        /// <summary>What it has is out of date.</summary>
        Stale,

        /// <summary>It has what was there at the last checkpoint.</summary>
        Current,
    }

    public long Bytes => _kinds.Length == 0 ? 0 : _kinds.Sum(static runs => runs.Bytes);

    /// <summary>The kinds whose runs are known.</summary>
    public IReadOnlyList<ElementRuns> Kinds => _kinds;

    /// <summary>Whether a checkpoint may have something to write.</summary>
    public bool IsInUse => _kinds.Length > 0 || _stored != StoredRuns.None;

    /// <summary>The runs of a kind; one run with all, if nobody has asked before.</summary>
    public ElementRuns Of(byte tag, RunRules rules, long count)
    {
        return Find(tag) ?? Add(ElementRuns.Whole(tag, rules.Length, count));
    }

    /// <summary>Divides a tree that has all elements.</summary>
    public void Divide(ElementTree tree, RunRules rules)
    {
        foreach (byte tag in rules.Tags)
        {
            ElementTree.Position first = tree.Seek([tag]);
            if (first.IsValid && first.Suffix[0] == tag)
            {
                Add(ElementRuns.Of(tree, tag, rules.Length));
            }
        }
    }

    /// <summary>Takes in the rows of the store. Earlier versions left some behind when a collection was deleted that had
    /// been large: where they do not add up to its elements, they are counted anew.</summary>
    /// <param name="rows">All rows of runs, in order.</param>
    /// <param name="rules">How long runs are.</param>
    /// <param name="countOf">Tells how many visible elements of a kind there are.</param>
    public void Load(StoredElement[] rows, RunRules rules, Func<byte, long> countOf)
    {
        foreach ((byte[] suffix, RecordState state) in rows)
        {
            byte[] low = suffix[1..];
            ElementRuns runs = Find(low[0]) ?? Add(new ElementRuns(low[0], rules.Length));
            runs.Append(low, (long)BinaryPrimitives.ReadUInt64LittleEndian(state.Visible), isChanged: false);
        }

        _stored = rows.Length > 0 ? StoredRuns.Current : StoredRuns.None;
        if (Array.Exists(_kinds, runs => runs.Total != countOf(runs.Tag)))
        {
            (_kinds, _stored) = ([], StoredRuns.Stale);
        }
    }

    /// <summary>The store has rows of runs that were not taken in.</summary>
    public void Ignore() => _stored = StoredRuns.Stale;

    /// <summary>The store's rows of the key go before anything is written.</summary>
    public void Forget() => _stored = StoredRuns.None;

    /// <summary>An element became visible or invisible.</summary>
    public void Shift(ReadOnlySpan<byte> suffix, int change)
    {
        if (_kinds.Length > 0)
        {
            Find(suffix[0])?.Shift(suffix, change);
        }
    }

    /// <summary>Hands over what a checkpoint has to write.</summary>
    /// <param name="removeAll">Removes all rows of runs.</param>
    /// <param name="put">Writes the row of a suffix, or removes it when it is empty.</param>
    public void Take(Action removeAll, Action<byte[], RecordState> put)
    {
        bool isWhole = _stored != StoredRuns.Current;
        if (_stored == StoredRuns.Stale || (_stored == StoredRuns.Current && _kinds.Length == 0))
        {
            removeAll();
        }

        foreach (ElementRuns runs in _kinds)
        {
            runs.TakeChanges(isWhole, (low, count) => put([StorageKeys.RunTag, .. low], Row(count)));
        }

        _stored = _kinds.Length > 0 ? StoredRuns.Current : StoredRuns.None;
    }

    public ElementRuns? Find(byte tag)
    {
        foreach (ElementRuns runs in _kinds)
        {
            if (runs.Tag == tag)
            {
                return runs;
            }
        }

        return null;
    }

    private ElementRuns Add(ElementRuns runs)
    {
        _kinds = [.. _kinds, runs];
        return runs;
    }

    private static RecordState Row(long? count)
    {
        if (count is not { } elements)
        {
            return default;
        }

        byte[] payload = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(payload, (ulong)elements);
        return new RecordState { Payload = payload, Length = payload.Length };
    }
}
