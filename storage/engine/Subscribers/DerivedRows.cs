using System.Collections.Immutable;

namespace Marekvs.Storage.Engine;

/// <summary>The derived rows of a slice that no checkpoint has stored yet. It is immutable, so readers and checkpoints need no lock.</summary>
/// <param name="Unsaved">They take precedence over the store.</param>
/// <param name="Bytes">Their memory.</param>
/// <param name="Stored">What the store has of the slice.</param>
internal sealed record DerivedRows(ImmutableSortedSet<DerivedRow> Unsaved, long Bytes, StoredRows Stored)
{
    public static DerivedRows None { get; } = new(
        ImmutableSortedSet.Create<DerivedRow>(Comparer<DerivedRow>.Create(static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key))), 0, StoredRows.None);

    public DerivedRow? Find(byte[] key) => Unsaved.TryGetValue(new DerivedRow(key, null), out DerivedRow? row) ? row : null;

    public DerivedRows With(DerivedRow row)
    {
        DerivedRows rest = Find(row.Key) is { } old ? Without(old) : this;
        return new DerivedRows(rest.Unsaved.Add(row), rest.Bytes + row.Bytes, Stored);
    }

    /// <summary>The rows from a key on, in order.</summary>
    public IEnumerable<DerivedRow> From(byte[] key)
    {
        int found = Unsaved.IndexOf(new DerivedRow(key, null));
        for (int i = found < 0 ? ~found : found; i < Unsaved.Count; i++)
        {
            yield return Unsaved[i];
        }
    }

    /// <summary>What is left once the store has an earlier state of these rows.</summary>
    public DerivedRows After(DerivedRows saved)
    {
        DerivedRows rest = Unsaved == saved.Unsaved ? None : saved.Unsaved.Aggregate(this, static (rows, row) => rows.Find(row.Key) == row ? rows.Without(row) : rows);
        return rest with { Stored = saved.Stored == StoredRows.Current || !saved.Unsaved.IsEmpty ? StoredRows.Current : StoredRows.None };
    }

    private DerivedRows Without(DerivedRow row) => new(Unsaved.Remove(row), Bytes - row.Bytes, Stored);
}

/// <param name="key">The row's key within its slice.</param>
/// <param name="value">Null for a deleted row.</param>
internal sealed class DerivedRow(byte[] key, byte[]? value)
{
    private const int OverheadBytes = 128;

    public byte[] Key => key;

    public byte[]? Value => value;

    public long Bytes => OverheadBytes + key.Length + (value?.Length ?? 0);

    /// <param name="key">A key.</param>
    /// <param name="limit">Empty for the end.</param>
    public static bool IsBefore(byte[] key, byte[] limit) => limit.Length == 0 || key.AsSpan().SequenceCompareTo(limit) < 0;

    /// <summary>Merges rows that are in order. Of two with one key, the newer stays.</summary>
    public static IEnumerable<DerivedRow> Merge(IEnumerable<DerivedRow> newer, List<DerivedRow> older)
    {
        int next = 0;
        foreach (DerivedRow row in newer)
        {
            for (int order; next < older.Count && (order = older[next].Key.AsSpan().SequenceCompareTo(row.Key)) <= 0; next++)
            {
                if (order < 0)
                {
                    yield return older[next];
                }
            }

            yield return row;
        }

        for (; next < older.Count; next++)
        {
            yield return older[next];
        }
    }
}

internal enum StoredRows
{
    None,
    Current,

    /// <summary>Rows from before a reset, which the next checkpoint range-deletes.</summary>
    Obsolete,
}
