using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Search.Values;

/// <summary>An external sort within the time and memory of a query. Its file is deleted with the budget at the latest.</summary>
internal sealed class QuerySort<T>(QueryBudget budget, ExternalSort<T> sort)
    where T : ISortItem<T>
{
    private long _heldBytes;

    public void Add(T item)
    {
        try
        {
            sort.Add(item);
        }
        catch (Exception e) when (QueryBudget.IsOfFile(e))
        {
            throw QueryBudget.FileFailure(e);
        }

        Hold(Math.Max(_heldBytes, sort.HeldBytes));
    }

    /// <summary>The items in order. They can be read once, and the sort is released then.</summary>
    public IEnumerable<T> Drain()
    {
        IEnumerator<T>? items = null;
        try
        {
            while (MoveNext(ref items))
            {
                yield return items!.Current;
            }
        }
        finally
        {
            Hold(0);
            sort.Dispose();
        }
    }

    private bool MoveNext(ref IEnumerator<T>? items)
    {
        budget.Step();
        try
        {
            return (items ??= sort.Complete().GetEnumerator()).MoveNext();
        }
        catch (Exception e) when (QueryBudget.IsOfFile(e))
        {
            throw QueryBudget.FileFailure(e);
        }
    }

    private void Hold(long bytes)
    {
        budget.Hold(bytes - _heldBytes);
        _heldBytes = bytes;
    }
}
