namespace Marekvs.Abstractions.Records;

/// <summary>Finds the first items of a sort order in bounded memory: it discards items that cannot be among them, and writes
/// sorted runs to a scratch file if the rest is still too large.</summary>
/// <typeparam name="T">The items.</typeparam>
/// <param name="order">Equal items come in any order.</param>
/// <param name="wanted">How many items are wanted.</param>
/// <param name="bytesMax">The size of a run.</param>
/// <param name="createFile">Creates the scratch file.</param>
public sealed class ExternalSort<T>(Comparison<T> order, long wanted, long bytesMax, Func<Stream> createFile) : IDisposable
    where T : ISortItem<T>
{
    private List<T> _items = [];
    private SortedRuns<T>? _runs;
    private bool _isTrimmed;
    private T? _lastWanted;

    /// <summary>The memory of the items that are not in the file.</summary>
    public long HeldBytes { get; private set; }

    /// <summary>Adds an item.</summary>
    /// <param name="item">It must not change afterwards.</param>
    /// <exception cref="IOException">The scratch file failed.</exception>
    public void Add(T item)
    {
        if (wanted == 0 || (_isTrimmed && order(item, _lastWanted!) > 0))
        {
            return;
        }

        _items.Add(item);
        HeldBytes += item.Bytes;
        if (HeldBytes > bytesMax && _items.Count > 2)
        {
            Spill();
        }
        else if (_items.Count / 2 >= wanted)
        {
            SortAndTrim();
        }
    }

    /// <summary>The wanted items, in order.</summary>
    /// <exception cref="IOException">The scratch file failed, now or during an enumeration.</exception>
    public IEnumerable<T> Complete()
    {
        if (_runs is null)
        {
            SortAndTrim();
            return _items;
        }

        Spill();
        _items.Capacity = 0;
        return _runs.Merge(order, wanted, bytesMax);
    }

    /// <summary>Releases the items and deletes the scratch file.</summary>
    public void Dispose()
    {
        _items = [];
        _runs?.Dispose();
    }

    private void Spill()
    {
        SortAndTrim();
        (_runs ??= new SortedRuns<T>(createFile())).Add(_items);
        _items.Clear();
        HeldBytes = 0;
    }

    private void SortAndTrim()
    {
        _items.Sort(order);
        while (_items.Count > wanted)
        {
            HeldBytes -= _items[^1].Bytes;
            _items.RemoveAt(_items.Count - 1);
            (_isTrimmed, _lastWanted) = (true, _items[^1]);
        }
    }
}
