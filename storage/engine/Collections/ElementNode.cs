using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Marekvs.Storage.Engine;

/// <summary>
/// A node of the tree, searched by suffixes in order. A search compares heads, which lie side by side in the node, and
/// looks at suffixes only where heads are equal. A head has 16 bits and says how far a suffix lies between the first and
/// the last of the node, all taken as numbers.
/// </summary>
/// <remarks>Heads never contradict the order of suffixes, whatever range they were taken for: what lies outside gets the
/// least or the greatest. So taking them anew is a matter of speed alone.</remarks>
/// <param name="first">The first suffix that is searched.</param>
internal abstract class ElementNode(byte first)
{
    public const int Fanout = 64;

    /// <summary>Cache lines that a leaf lies in.</summary>
    public const int Lines = 8;

    private const int HeadBits = 16;
    private const int NumberBytes = 16;

    private PerElement<ushort> _heads;

    // The number whose head is 0, and the bits of a distance from it that a head leaves out.
    private UInt128 _low;
    private byte _shift;

    public ElementInner? Parent { get; set; }

    public int Count { get; protected set; }

    /// <summary>Visible elements below.</summary>
    public int Weight { get; set; }

    public bool IsFull => Count == Fanout;

    /// <summary>The beginning of a suffix as a number, with zeros where it is short.</summary>
    public static UInt128 NumberOf(ReadOnlySpan<byte> suffix)
    {
        if (suffix.Length >= NumberBytes)
        {
            return BinaryPrimitives.ReadUInt128BigEndian(suffix);
        }

        if (suffix.Length > sizeof(ulong))
        {
            ulong last = BinaryPrimitives.ReadUInt64BigEndian(suffix[^sizeof(ulong)..]);
            return new UInt128(BinaryPrimitives.ReadUInt64BigEndian(suffix), last << (8 * (NumberBytes - suffix.Length)));
        }

        ulong upper = 0;
        for (int i = 0; i < suffix.Length; i++)
        {
            upper |= (ulong)suffix[i] << (8 * (sizeof(ulong) - 1 - i));
        }

        return new UInt128(upper, 0);
    }

    public abstract ReadOnlySpan<byte> SuffixAt(int at);

    /// <summary>Looks for a suffix.</summary>
    /// <param name="suffix">The suffix.</param>
    /// <param name="number">What <see cref="NumberOf"/> says of it.</param>
    /// <returns>Where it is, or the complement of where it would be.</returns>
    public int Search(ReadOnlySpan<byte> suffix, UInt128 number)
    {
        (int low, int high) = FindHead(HeadOf(number));

        // Queues grow and shrink at their ends.
        int middle = high == Count - 1 ? high : low;
        while (low <= high)
        {
            int order = suffix.SequenceCompareTo(SuffixAt(middle));
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
            middle = low == first ? low : (low + high) >>> 1;
        }

        return ~low;
    }

    /// <summary>Tells the node and those above that elements became visible, or the opposite.</summary>
    public void Reweigh(int change)
    {
        for (ElementNode? node = this; node is not null; node = node.Parent)
        {
            node.Weight += change;
        }
    }

    /// <summary>Takes all heads anew, for the range that the suffixes have now.</summary>
    public void Index()
    {
        if (Count <= first)
        {
            return;
        }

        _low = NumberOf(SuffixAt(first));
        _shift = (byte)Math.Max(0, (int)UInt128.Log2(NumberOf(SuffixAt(Count - 1)) - _low) + 1 - HeadBits);
        for (int i = first; i < Count; i++)
        {
            _heads[i] = HeadOf(NumberOf(SuffixAt(i)));
        }
    }

    /// <summary>Puts something among the first <see cref="Count"/> of a row.</summary>
    protected void InsertInto<T>(Span<T> row, int at, T item)
    {
        if (at < Count)
        {
            row[at..Count].CopyTo(row[(at + 1)..]);
        }

        row[at] = item;
    }

    /// <summary>Takes something out of them.</summary>
    protected void RemoveFrom<T>(Span<T> row, int at)
    {
        row[(at + 1)..Count].CopyTo(row[at..]);
        row[Count - 1] = default!;
    }

    /// <summary>Counts a suffix that was put in place.</summary>
    /// <returns>Whether it lies within the range of the heads.</returns>
    protected bool InsertHead(int at, ReadOnlySpan<byte> suffix)
    {
        ushort head = HeadOf(NumberOf(suffix));
        InsertInto(_heads, at, head);
        Count++;
        return head is not (0 or ushort.MaxValue);
    }

    protected void RemoveHead(int at)
    {
        RemoveFrom<ushort>(_heads, at);
        Count--;
    }

    /// <summary>The first and the last place of a head; where none has it, the last lies before the first.</summary>
    /// <remarks>All are compared: to stop at the right one is a branch that the processor cannot foresee.</remarks>
    private (int First, int Last) FindHead(ushort head)
    {
        var wanted = Vector256.Create(head);
        ReadOnlySpan<ushort> all = _heads;
        (ulong notBelow, ulong above) = (0, 0);
        for (int i = 0; i < Fanout; i += Vector256<ushort>.Count)
        {
            var heads = Vector256.Create(all[i..]);
            notBelow |= (ulong)Vector256.GreaterThanOrEqual(heads, wanted).ExtractMostSignificantBits() << i;
            above |= (ulong)Vector256.GreaterThan(heads, wanted).ExtractMostSignificantBits() << i;
        }

        return (FirstOf(notBelow), FirstOf(above) - 1);
    }

    private int FirstOf(ulong places) => Math.Min(Count, first + BitOperations.TrailingZeroCount(places >> first));

    private ushort HeadOf(UInt128 number) =>
        number <= _low ? (ushort)0 : (ushort)UInt128.Min((number - _low) >> _shift, ushort.MaxValue);

    /// <summary>One of something for each element or child, within the node itself.</summary>
    [InlineArray(Fanout)]
    protected struct PerElement<T>
    {
        private T _first;
    }
}
