namespace Marekvs.Modules.Search.Values;

/// <summary>Keeps the first so many items of an order.</summary>
internal sealed class TopList<T>(long count, Comparison<T> order, Func<T, long> bytesOf, QueryBudget budget)
{
    private readonly PriorityQueue<T, T> _lastFirst = new(Comparer<T>.Create((left, right) => order(right, left)));

    public void Add(T item)
    {
        if (_lastFirst.Count < count)
        {
            budget.Hold(bytesOf(item));
            _lastFirst.Enqueue(item, item);
        }
        else if (count > 0 && order(item, _lastFirst.Peek()) < 0)
        {
            budget.Hold(bytesOf(item) - bytesOf(_lastFirst.DequeueEnqueue(item, item)));
        }
    }

    public List<T> ToList()
    {
        List<T> items = [.. _lastFirst.UnorderedItems.Select(static item => item.Element)];
        items.Sort(order);
        return items;
    }
}
