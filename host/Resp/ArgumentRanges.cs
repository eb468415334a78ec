using System.Buffers;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Host.Resp;

/// <summary>A list of argument ranges that its owner reuses for every command.</summary>
internal sealed class ArgumentRanges
{
    private const int First = 16;

    // A longer array is not worth keeping for the next command.
    private const int RentedMax = 4096;

    private readonly ArgumentRange[] _first = new ArgumentRange[First];
    private ArgumentRange[] _items;

    public ArgumentRanges() => _items = _first;

    /// <summary>How many ranges there are.</summary>
    public int Count { get; private set; }

    /// <summary>Ranges that fit without growing.</summary>
    public int Capacity => _items.Length;

    /// <summary>The capacity that <see cref="Clear"/> gives back.</summary>
    public int GrownCapacity => _items == _first ? 0 : _items.Length;

    /// <summary>The ranges.</summary>
    public Span<ArgumentRange> Items => _items.AsSpan(0, Count);

    /// <summary>Adds a range.</summary>
    /// <param name="offset">Its first byte.</param>
    /// <param name="length">Its length.</param>
    public void Add(int offset, int length)
    {
        if (Count == _items.Length)
        {
            Grow();
        }

        _items[Count++] = new ArgumentRange(offset, length);
    }

    /// <summary>Doubles the capacity.</summary>
    public void Grow() => Resize(_items.Length * 2);

    /// <summary>Makes the list this long.</summary>
    /// <param name="count">How long.</param>
    /// <returns>The ranges to fill; their content is undefined.</returns>
    public Span<ArgumentRange> SetCount(int count)
    {
        if (count > _items.Length)
        {
            Resize(Math.Max(count, _items.Length * 2));
        }

        Count = count;
        return _items.AsSpan(0, count);
    }

    /// <summary>Empties the list, and gives back what it has grown by: an idle connection keeps nothing of its longest command.</summary>
    public void Clear()
    {
        Count = 0;
        if (_items != _first)
        {
            Replace(_first);
        }
    }

    private void Resize(int capacity)
    {
        ArgumentRange[] larger = capacity > RentedMax ? new ArgumentRange[capacity] : ArrayPool<ArgumentRange>.Shared.Rent(capacity);
        Items.CopyTo(larger);
        Replace(larger);
    }

    private void Replace(ArgumentRange[] items)
    {
        if (GrownCapacity is > 0 and <= RentedMax)
        {
            ArrayPool<ArgumentRange>.Shared.Return(_items);
        }

        _items = items;
    }
}
