using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Aggregation;

/// <summary>The memory of the groups that are reduced together. Reducers that need all their values share one external sort.</summary>
internal sealed class ReducerMemory(QueryBudget budget) : IDisposable
{
    private readonly HashSet<(int List, Value Value)> _recent = [];
    private QuerySort<Item>? _values;
    private IEnumerator<Item>? _sorted;
    private bool _hasNext;
    private long _heldBytes;
    private long _recentBytes;
    private int _lists;
    private long _added;

    /// <summary>Whether there is room for another group.</summary>
    public bool HasRoom => _heldBytes < budget.StageBytes;

    /// <summary>Whether the groups that were begun may grow by so much.</summary>
    public bool MayGrow(long bytes) => bytes <= 0 || _heldBytes + bytes <= 2 * budget.StageBytes;

    /// <inheritdoc cref="QueryBudget.Hold"/>
    public void Hold(long bytes)
    {
        _heldBytes += bytes;
        budget.Hold(bytes);
    }

    /// <returns>The number of a new list of values.</returns>
    public int CreateList() => _lists++;

    public void Add(int list, Value value) => (_values ??= budget.CreateSort<Item>(Item.Compare)).Add(new Item(list, value, _added++));

    /// <summary>The same, but leaves out most repetitions.</summary>
    public void AddUnlessRecent(int list, Value value)
    {
        if (!_recent.Add((list, value)))
        {
            return;
        }

        Add(list, value);
        _recentBytes += value.Bytes;
        budget.Hold(value.Bytes);
        if (_recentBytes > budget.StageBytes)
        {
            ForgetRecent();
        }
    }

    /// <summary>The values of a list in ascending order. Lists are read once, in the order of their creation.</summary>
    public IEnumerable<Value> Read(int list) => ReadItems(list).Select(static item => item.Value);

    /// <summary>The same without repetitions, and in the order in which they were first added.</summary>
    public IEnumerable<Value> ReadDistinct(int list)
    {
        QuerySort<Item> distinct = budget.CreateSort<Item>(static (left, right) => left.Arrival.CompareTo(right.Arrival));
        Value? last = null;
        foreach (Item item in ReadItems(list).Where(item => last?.Equals(item.Value) != true))
        {
            distinct.Add(item);
            last = item.Value;
        }

        return distinct.Drain().Select(static item => item.Value);
    }

    /// <inheritdoc cref="SpilledLists.Collect"/>
    public Value Collect(IEnumerable<Value> items) => budget.Lists.Collect(items);

    /// <inheritdoc cref="SpilledLists.ItemsOf"/>
    public IEnumerable<Value> ItemsOf(Value value) => budget.Lists.ItemsOf(value);

    public void Dispose()
    {
        _sorted?.Dispose();
        Hold(-_heldBytes);
        ForgetRecent();
    }

    private IEnumerable<Item> ReadItems(int list)
    {
        if (_sorted is null)
        {
            _sorted = (_values?.Drain() ?? []).GetEnumerator();
            _hasNext = _sorted.MoveNext();
        }

        for (; _hasNext && _sorted.Current.List <= list; _hasNext = _sorted.MoveNext())
        {
            if (_sorted.Current.List == list)
            {
                yield return _sorted.Current;
            }
        }
    }

    private void ForgetRecent()
    {
        _recent.Clear();
        budget.Hold(-_recentBytes);
        _recentBytes = 0;
    }

    private readonly record struct Item(int List, Value Value, long Arrival) : ISortItem<Item>
    {
        public long Bytes => Value.Bytes;

        public static int Compare(Item left, Item right) => left.List != right.List ? left.List.CompareTo(right.List)
            : Value.Compare(left.Value, right.Value) is not 0 and int order ? order
            : left.Arrival.CompareTo(right.Arrival);

        public static Item Read(ref RecordReader reader) => new((int)reader.ReadUInt32(), Value.Read(ref reader), reader.ReadInt64());

        public void Write(RecordWriter writer)
        {
            writer.WriteUInt32((uint)List);
            Value.Write(writer);
            writer.WriteInt64(Arrival);
        }
    }
}
