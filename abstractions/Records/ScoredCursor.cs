namespace Marekvs.Abstractions.Records;

/// <summary>Walks a result that was computed from <see cref="Operands"/>. Its elements have a score instead of a value.</summary>
public abstract class ScoredCursor : ElementCursor
{
    /// <summary>The score of the current element; 0 where scores are not used.</summary>
    public abstract double Score { get; }

    /// <inheritdoc/>
    public sealed override ElementValue Value => default;

    /// <summary>Compares the current elements of two cursors in the order of <see cref="ElementOrder.ByHash"/>: by position, then by name.</summary>
    /// <param name="left">One cursor.</param>
    /// <param name="right">The other.</param>
    public static int Compare(ElementCursor left, ElementCursor right)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(right);
        int order = left.Position.CompareTo(right.Position);
        return order != 0 ? order : left.Element.SequenceCompareTo(right.Element);
    }
}
