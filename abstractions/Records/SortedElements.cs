namespace Marekvs.Abstractions.Records;

/// <summary>Walks a sorted list of elements in memory.</summary>
internal sealed class SortedElements(List<(ulong Position, byte[] Name)> elements) : ScoredCursor
{
    private int _next;

    public static SortedElements None { get; } = new([]);

    public override ReadOnlySpan<byte> Element => elements[_next - 1].Name;

    public override ulong Position => elements[_next - 1].Position;

    public override double Score => 0;

    public static SortedElements Sort(List<(ulong Position, byte[] Name)> elements)
    {
        elements.Sort(static (left, right) =>
            left.Position != right.Position ? left.Position.CompareTo(right.Position) : left.Name.AsSpan().SequenceCompareTo(right.Name));
        return new SortedElements(elements);
    }

    public override bool MoveNext() => _next < elements.Count && ++_next > 0;
}
