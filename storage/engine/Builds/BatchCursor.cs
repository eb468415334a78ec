using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Walks a collection in batches that it copies, so that it holds no lock between them.</summary>
/// <param name="read">Runs a step on the key.</param>
/// <param name="kind">The kind of the elements.</param>
/// <param name="start">Opens the walk for the first batch.</param>
/// <param name="reverse">Whether that goes backwards.</param>
/// <param name="batchBytesMax">The size up to which batches grow.</param>
internal sealed class BatchCursor(Action<StepWork> read, RecordKind kind, Func<Key, ElementCursor> start, bool reverse, int batchBytesMax)
    : ElementCursor
{
    private const int FirstBatchBytes = 2048;

    private readonly RecordWriter _bytes = new(kept: batchBytesMax);
    private readonly List<Item> _items = [];
    private int _batchBytes = Math.Min(FirstBatchBytes, batchBytesMax);
    private int _index;
    private bool _hasEnded;

    public override ReadOnlySpan<byte> Element => _bytes.Written[_items[_index].Name];

    public override ElementValue Value => _items[_index].ValueIn(_bytes.Written);

    public override ulong Position => ElementSuffix.HashOf(Element);

    public override bool MoveNext()
    {
        if (_index + 1 < _items.Count || _hasEnded)
        {
            return ++_index < _items.Count;
        }

        byte[]? last = _items.Count > 0 ? Element.ToArray() : null;
        (_hasEnded, _index) = (true, 0);
        _items.Clear();
        read((_, key) => Fill(last is null ? start(key) : key.Scan(kind, last, reverse), last));
        _batchBytes = Math.Min(2 * _batchBytes, batchBytesMax);
        return _items.Count > 0;
    }

    private void Fill(ElementCursor walk, byte[]? last)
    {
        _bytes.Clear();
        _items.Clear();
        (_index, _hasEnded) = (0, false);
        while (walk.MoveNext())
        {
            if (_items.Count == 0 && last is not null && walk.Element.SequenceEqual(last))
            {
                continue;
            }

            ElementValue value = walk.Value;
            CounterSum? counter = value.HasCounter ? value.CounterWorth : null;
            _items.Add(new Item(Keep(walk.Element), Keep(value.Payload), counter, value.Deadline, value.Dot));

            // A walk cannot resume at an empty name, which stands for the beginning.
            if (_bytes.Length + (_items.Count * LargeKeyLimits.RecordCost) >= _batchBytes && !walk.Element.IsEmpty)
            {
                return;
            }
        }

        _hasEnded = true;
    }

    private Range Keep(ReadOnlySpan<byte> bytes)
    {
        _bytes.WriteBytes(bytes);
        return (_bytes.Length - bytes.Length).._bytes.Length;
    }

    private readonly record struct Item(Range Name, Range Payload, CounterSum? Counter, long Deadline, Dot Dot)
    {
        public ElementValue ValueIn(ReadOnlySpan<byte> bytes) =>
            new(bytes[Payload], Counter is not null, Counter ?? default, Deadline, Dot);
    }
}
