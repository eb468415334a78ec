using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Search.Values;

/// <summary>The long lists of a query's groups, in a scratch file. A row has only their positions until it is returned or a step needs them whole.
/// <code>
/// list:  for each item { length i32 | value } | 0 i32
/// </code>
/// </summary>
internal sealed class SpilledLists(QueryBudget budget)
{
    /// <summary>A row can have many lists, and a step holds several rows.</summary>
    private const int StageShare = 16;

    private readonly RecordWriter _item = new(capacity: 0);
    private Stream? _file;
    private long _end;

    /// <summary>Makes a list, which is spilled if it is long.</summary>
    public Value Collect(IEnumerable<Value> items)
    {
        (List<Value> held, long bytes, long start) = ([], 0, _end);
        foreach (Value item in items)
        {
            held.Add(item);
            bytes += item.Bytes;
            if (bytes > budget.StageBytes / StageShare)
            {
                Append(held, isLast: false);
                (held, bytes) = ([], 0);
            }
        }

        if (_end == start)
        {
            return Value.Of(held);
        }

        Append(held, isLast: true);
        return Value.Spilled(start);
    }

    /// <summary>Loads the spilled lists of a row.</summary>
    public Row Load(Row row)
    {
        for (int i = 0; _file is not null && i < row.Fields.Count; i++)
        {
            row.Fields.SetAt(i, Load(row.Fields.GetAt(i).Value));
        }

        return row;
    }

    /// <returns>The same value, unless it is a spilled list.</returns>
    public Value Load(Value value)
    {
        if (value.SpilledAt is null)
        {
            return value;
        }

        (List<Value> items, long bytes) = ([], 0);
        foreach (Value item in ItemsOf(value))
        {
            items.Add(item);
            budget.Hold(item.Bytes);
            bytes += item.Bytes;
        }

        // Whoever keeps the row counts it.
        budget.Hold(-bytes);
        return Value.Of(items);
    }

    /// <summary>The items of a list, without loading it. Any other value is its own only item.</summary>
    public IEnumerable<Value> ItemsOf(Value value) => value.SpilledAt is { } position ? ReadFrom(position) : value.List ?? [value];

    private IEnumerable<Value> ReadFrom(long position)
    {
        while (Read(ref position) is { } item)
        {
            budget.Step();
            yield return item;
        }
    }

    /// <returns>Null at the end of the list.</returns>
    private Value? Read(ref long position)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        try
        {
            _file!.Position = position;
            _file.ReadExactly(length);
            _item.Clear();
            _file.ReadExactly(_item.Reserve(BinaryPrimitives.ReadInt32LittleEndian(length)));
        }
        catch (Exception e) when (QueryBudget.IsOfFile(e))
        {
            throw QueryBudget.FileFailure(e);
        }

        position += length.Length + _item.Length;
        var reader = new RecordReader(_item.Written);
        return _item.Length == 0 ? default(Value?) : Value.Read(ref reader);
    }

    private void Append(List<Value> items, bool isLast)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        try
        {
            (_file ??= budget.CreateFile()).Position = _end;
            foreach (Value item in items)
            {
                _item.Clear();
                item.Write(_item);
                BinaryPrimitives.WriteInt32LittleEndian(length, _item.Length);
                _file.Write(length);
                _file.Write(_item.Written);
            }

            length.Clear();
            _file.Write(isLast ? length : []);
            _end = _file.Position;
        }
        catch (Exception e) when (QueryBudget.IsOfFile(e))
        {
            throw QueryBudget.FileFailure(e);
        }
    }
}
