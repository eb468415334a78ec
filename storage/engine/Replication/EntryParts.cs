using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Splits a peer's entry that exceeds its <see cref="EntryBudget"/> into entries that are journaled and applied one by one.</summary>
/// <remarks>Only the last part advances the applied vector. Until then the others count as writes that arrived out of order,
/// which may be joined twice. An <i>item</i> is a record, or one name in an <see cref="OverwriteRecord"/>.</remarks>
internal sealed class EntryParts(KeyspaceData data, ReadOnlyMemory<byte> entry)
{
    private const int ShrinkFactor = 4;

    private readonly int _bytesMax = data.LargeKeys.BatchBytes(data.Memory.BytesMax);
    private ReadOnlyMemory<byte>? _current;
    private Position _start;
    private Position _end;
    private int _itemsMax = int.MaxValue;
    private bool _hasShrunk;

    /// <summary>The next part, as a <see cref="ReplicatedEntry"/>.</summary>
    /// <exception cref="InsufficientMemoryException">One record is too large for the heap.</exception>
    public ReadOnlyMemory<byte> Current => _current ??= Cut(ReplicatedEntry.Read(entry.Span));

    /// <summary>The number of items in <see cref="Current"/>.</summary>
    public int Items { get; private set; }

    /// <summary>Makes the current part smaller, because its old values are too large.</summary>
    public void Shrink() => (_itemsMax, _hasShrunk, _current) = (Math.Max(1, Items / ShrinkFactor), true, null);

    /// <returns>False after the last part.</returns>
    public bool MoveNext()
    {
        _itemsMax = _hasShrunk ? _itemsMax : int.CreateSaturating(2L * _itemsMax);
        (_start, _hasShrunk, _current) = (_end, false, null);
        return _start.Records < ReplicatedEntry.Read(entry.Span).Count;
    }

    private ReadOnlyMemory<byte> Cut(in ReplicatedEntry whole)
    {
        var part = new RecordWriter();
        whole.BeginPart(part);
        int count = 0;
        (_end, Items) = (_start, 0);
        var named = new JournalEntry.RecordEnumerator(whole.Body[_start.KeyAt..], count: 1);
        named.MoveNext();
        JournalEntry.RecordEnumerator records = named.ContinueAt(whole.Body[_start.Bytes..], (uint)(whole.Count - _start.Records));
        for (ReadOnlySpan<byte> key = default; records.MoveNext() && HasRoom(part, beginsKey: !records.Name.SequenceEqual(key)); key = records.Name)
        {
            count++;
            if (!OverwriteRecord.IsOfElements(records))
            {
                Add(part, records);
            }
            else if (!TryAddAllNames(part, records))
            {
                break;
            }

            _end = new Position(_end.Records + 1, _end.Bytes + records.Whole.Length, NameBytes: 0, records.RepeatsKey ? _end.KeyAt : _end.Bytes);
        }

        ReplicatedEntry.EndPart(part, count, isLast: _end.Records == whole.Count);
        return part.WrittenMemory;
    }

    /// <summary>Another key only begins in the first half of a part, so that small keys are not split.</summary>
    private bool HasRoom(RecordWriter part, bool beginsKey)
    {
        int factor = beginsKey ? 2 : 1;
        return Items == 0 || (factor * Items < _itemsMax && factor * (part.Length + ((long)Items * LargeKeyLimits.RecordCost)) < _bytesMax);
    }

    private void Add(RecordWriter part, in JournalEntry.RecordEnumerator record)
    {
        if (record.Whole.Length >= HeapRoom.AskFrom)
        {
            data.Room.Take(record.Whole.Length);
        }

        int token = JournalEntry.BeginRecord(part, record.Partition, record.Name, record.Tag, record.Element, record.RepeatsKey && Items > 0);
        part.WriteBytes(record.Delta);
        JournalEntry.EndRecord(part, token);
        Items++;
    }

    /// <summary>Adds an overwrite record with as many of the remaining names as fit, and at least one.</summary>
    private bool TryAddAllNames(RecordWriter part, in JournalEntry.RecordEnumerator record)
    {
        ReadOnlySpan<byte> all = new OverwriteRecord(record.Element).Elements;
        var names = new RecordReader(all[_end.NameBytes..]);
        do
        {
            names.ReadByte();
            names.ReadBytes(names.ReadLength());
            Items++;
        }
        while (names.Remaining > 0 && names.Position < _bytesMax && HasRoom(part, beginsKey: false));

        byte[] element = [.. record.Element[..^all.Length], .. all.Slice(_end.NameBytes, names.Position)];
        int token = JournalEntry.BeginRecord(part, record.Partition, record.Name, record.Tag, element);
        part.WriteBytes(record.Delta);
        JournalEntry.EndRecord(part, token);
        _end = _end with { NameBytes = _end.NameBytes + names.Position };
        return names.Remaining == 0;
    }

    /// <summary>The whole records before a position, their length, the length of the next record's names before it, and the start of the
    /// last of them that names its key.</summary>
    private readonly record struct Position(int Records, int Bytes, int NameBytes, int KeyAt);
}
