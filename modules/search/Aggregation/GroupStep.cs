using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Aggregation;

/// <summary>GROUPBY. A row whose property is a list belongs to a group for each item. Groups come in the order of their first rows.</summary>
/// <remarks>The first groups are reduced in a hash table. When that is full, the rows of the others are sorted by group, and reduced afterwards.</remarks>
internal sealed class GroupStep(string[] properties, List<(string Name, Func<ReducerMemory, Reducer> Create)> reducers) : Step("Grouper")
{
    private const int ReducerBytes = 128;

    private readonly HashSet<string> _used = [];

    /// <summary>Notes that a later step needs a property whole. Other long lists stay in <see cref="SpilledLists"/> until they are returned.</summary>
    public void NoteUse(string property) => _used.UnionWith(reducers.Select(static reducer => reducer.Name).Where(name => name == property));

    public override async IAsyncEnumerable<Row> RunAsync(IAsyncEnumerable<Row> rows, QueryBudget budget)
    {
        using var memory = new ReducerMemory(budget);
        OrderedDictionary<Value, Reducer[]> groups = [];
        QuerySort<NumberedRow> overflow = budget.CreateSort(NumberedRow.Stable(static (left, right) => Value.Compare(left.Group, right.Group)));
        long overflowed = 0;
        await foreach (Row row in rows)
        {
            foreach (Value key in KeysOf(row, budget.Lists))
            {
                budget.Step();
                if (groups.TryGetValue(key, out Reducer[]? group) || (overflowed == 0 && memory.HasRoom))
                {
                    Array.ForEach(group ?? (groups[key] = Begin(key, memory)), reducer => reducer.Add(row));
                }
                else
                {
                    overflow.Add(new NumberedRow(row, overflowed++, key));
                }
            }
        }

        QuerySort<NumberedRow> others = budget.CreateSort<NumberedRow>(NumberedRow.ByArrival);
        budget.Total = groups.Count + Reduce(overflow.Drain(), others, budget);
        foreach (Row row in groups.Select(group => ResultOf(group.Key, group.Value)).Concat(others.Drain().Select(static other => other.Row)))
        {
            foreach (string name in _used)
            {
                row[name] = budget.Lists.Load(row[name]);
            }

            yield return row;
        }
    }

    /// <summary>Reduces sorted rows, one group at a time.</summary>
    /// <returns>The number of groups.</returns>
    private long Reduce(IEnumerable<NumberedRow> sorted, QuerySort<NumberedRow> results, QueryBudget budget)
    {
        long count = 0;
        using IEnumerator<NumberedRow> rows = sorted.GetEnumerator();
        for (bool hasMore = rows.MoveNext(); hasMore; count++)
        {
            using var memory = new ReducerMemory(budget);
            (_, long arrival, Value key) = rows.Current;
            Reducer[] group = Begin(key, memory);
            for (; hasMore && rows.Current.Group.Equals(key); hasMore = rows.MoveNext())
            {
                Array.ForEach(group, reducer => reducer.Add(rows.Current.Row));
            }

            results.Add(new NumberedRow(ResultOf(key, group), arrival));
        }

        return count;
    }

    private Reducer[] Begin(Value key, ReducerMemory memory)
    {
        memory.Hold(key.Bytes + ((reducers.Count + 1) * ReducerBytes));
        return [.. reducers.Select(reducer => reducer.Create(memory))];
    }

    private Row ResultOf(Value key, Reducer[] group)
    {
        var row = new Row();
        foreach ((string name, Value value) in properties.Zip(key.List!).Concat(reducers.Zip(group, static (named, reducer) => (named.Name, reducer.Result()))))
        {
            row[name] = value;
        }

        return row;
    }

    /// <summary>All combinations of the items of the properties. The last one varies fastest.</summary>
    private IEnumerable<Value> KeysOf(Row row, SpilledLists lists)
    {
        IEnumerable<Value[]> keys = [[]];
        foreach (string property in properties)
        {
            IEnumerable<Value> items = lists.ItemsOf(row[property]).DefaultIfEmpty();
            keys = keys.SelectMany(_ => items, static (Value[] first, Value item) => (Value[])[.. first, item]);
        }

        return keys.Select(static key => Value.Of(key));
    }
}
