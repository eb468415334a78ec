using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Writes the rows that tell the store what a key is now; see <see cref="StorageKeys"/>.</summary>
/// <param name="types">What the modules brought.</param>
/// <param name="bundledMax">Elements up to which a collection is resident as a whole, and so may be one row.</param>
/// <param name="batch">Receives them.</param>
internal sealed class KeyRows(KeyTypeCatalog types, int bundledMax, WriteBatch batch)
{
    /// <summary>A longer value is stored in pages or in a row of its own, so that listing keys does not read it.</summary>
    public const int InlineValueBytesMax = 8 * 1024;

    private readonly RecordWriter _key = new();
    private readonly RecordWriter _value = new();
    private readonly RecordWriter _register = new();
    private readonly RecordWriter _elements = new();
    private readonly RecordWriter _paged = new();
    private readonly RecordWriter _head = new();
    private long _firstDeadline = Cell.NoDeadline;

    /// <summary>The earliest deadline among the rows that were written since the last call.</summary>
    public long TakeFirstDeadline() => Interlocked.Exchange(ref _firstDeadline, Cell.NoDeadline);

    /// <summary>Writes the head row of a key, its large value and its deadline row. Element rows must be written first.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="saved">The result of <see cref="ValuePageRows.Write"/>.</param>
    /// <returns>Whether it has a large value now.</returns>
    public bool WriteKey(KeyEntry entry, SavedValues? saved)
    {
        MoveDeadline(entry.Partition, entry.Name, entry.StoredAttention, entry.IndexedAttention);

        var head = new HeadRow
        {
            // Listings skip a retained key as an expired one.
            TypeOrder = entry.IsHidden ? null : types.TypeOf(entry)?.Order ?? (entry.IsRetained ? byte.MaxValue : null),
            Deadline = entry is { IsRetained: true, IsAnnounced: false } ? 0 : entry.Deadline,
            IsRetained = entry.IsRetained,
            Value = Encode(saved?.Record ?? entry.Value, _value),
        };
        if (saved is not null)
        {
            _paged.Clear();
            Array.ForEach(saved.Values, value => value.Write(_paged, entry.Hash));
            head.PagedValues = _paged.Written;
        }

        if (entry.Elements is { } elements)
        {
            head.Register = Encode(elements.Register, _register);
            DescribeElements(elements, ref head);
        }

        bool isLarge = WriteHead(entry.Hash, entry.Name, head);
        if (entry.HasLargeValueRow && !isLarge)
        {
            batch.Delete(StorageKeys.LargeValue(entry.Hash, entry.Name));
        }

        entry.HasLargeValueRow |= isLarge;
        _value.Clear();
        return isLarge;
    }

    /// <summary>Writes the head row and the deadline row of a packed key.</summary>
    public void WriteBlock(ulong hash, ReadOnlySpan<byte> block)
    {
        ReadOnlySpan<byte> name = KeyBlock.NameIn(block);
        scoped var head = new HeadRow { TypeOrder = KeyBlock.TypeIn(block), Deadline = KeyBlock.DeadlineIn(block) };
        MoveDeadline(KeyHash.PartitionOf(hash), name, KeyBlock.StoredDeadlineIn(block), head.Deadline);
        if (KeyBlock.HasElements(block))
        {
            head.Bundle = KeyBlock.BundleIn(block, out RecordState register);
            head.Register = Encode(register, _register);
            head.HasCounters = KeyBlock.HasCounters(block);
        }
        else
        {
            head.Value = KeyBlock.CellIn(block, _value);
        }

        WriteHead(hash, name, head);
    }

    /// <summary>Writes a head row, or deletes it if it is empty.</summary>
    /// <returns>Whether the value went into a row of its own.</returns>
    public bool WriteHead(ulong hash, ReadOnlySpan<byte> name, HeadRow head)
    {
        StorageKeys.WriteHead(_key, hash, name);
        if (head.IsEmpty)
        {
            batch.Delete(_key.Written);
            return false;
        }

        if (head.Value.Length > InlineValueBytesMax)
        {
            batch.Put(StorageKeys.LargeValue(hash, name), head.Value);
            head = head with { Value = default, HasLargeValue = true };
        }

        head.Write(_head);
        batch.Put(_key.Written, _head.Written);
        return head.HasLargeValue;
    }

    /// <summary>Writes a key that is in memory as a whole and has no element rows yet.</summary>
    public void WriteWhole(KeyEntry entry, ObjectIds ids, ValuePageRows pages)
    {
        entry.Elements?.IsBundled = CanBundle(entry.Elements);
        if (entry.Elements is { IsBundled: false, Tree.Count: > 0 } elements)
        {
            elements.ObjectId = ids.Next(entry.Partition);
            for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
            {
                WriteRecord(entry, at.SuffixBytes, at.State);
            }
        }

        WriteKey(entry, pages.Write(entry, batch, _value));
    }

    /// <summary>Writes an element row, or deletes it if the record is empty.</summary>
    public void WriteRecord(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState state) =>
        WriteElement(entry, suffix, Encode(state, _value));

    /// <summary>Writes the record of an element in a block of <see cref="PackedElements"/>.</summary>
    public void WritePacked(KeyEntry entry, ReadOnlySpan<byte> block, int at)
    {
        _value.Clear();
        PackedElements.WriteRecord(block, at, _value);
        WriteElement(entry, PackedElements.SuffixAt(block, at), _value.Written);
    }

    /// <summary>Whether the elements of a collection belong into an <see cref="ElementBundle"/>.</summary>
    /// <remarks>One that has element rows must be well below the limits, so that it does not change its form at every checkpoint.</remarks>
    public bool CanBundle(Collection elements) =>
        elements is { IsPaged: false, HasMoved: false, Tree: var tree } && tree.Count <= bundledMax && tree.EstimateBundle(types) is long bytes &&
        (elements.ObjectId == 0 || (tree.Count <= Limits.BundledRecordsMax / 2 && bytes <= Limits.BundleBytesMax / 2));

    /// <summary>Deletes the element rows of a key from one suffix up to another.</summary>
    public void RemoveRange(KeyEntry entry, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (entry.Elements is { ObjectId: not 0 and ulong id })
        {
            int space = StoredName.SpaceOf(entry.Name);
            batch.DeleteRange(StorageKeys.Element(space, id, from), StorageKeys.Element(space, id, to));
        }
    }

    /// <summary>Sets the bundle of a head row, or its object ID and summary. They are valid until the next call.</summary>
    public void DescribeElements(Collection elements, ref HeadRow head)
    {
        _elements.Clear();
        if (elements.ObjectId != 0)
        {
            (CollectionRow.Of(elements) with { Ends = CollectionEnds.Encode(types, elements) }).Write(_elements);
            head.ObjectId = elements.ObjectId;
            head.Summary = _elements.Written;
        }
        else if (elements.DamagedBundle is { } damaged)
        {
            head.Bundle = damaged;
        }
        else if (elements.Tree.Count > 0)
        {
            Invariant.That(!elements.IsPaged, "a collection without element rows is in memory");
            _elements.WriteBytes(BundleWriter.Encode(types, elements.Tree));
            head.Bundle = _elements.Written;
            head.HasCounters = elements.HasCounters;
        }
    }

    private static ReadOnlySpan<byte> Encode(scoped in RecordState state, RecordWriter cell)
    {
        cell.Clear();
        if (!state.IsEmpty)
        {
            state.Write(cell);
        }

        return cell.Written;
    }

    private void MoveDeadline(ushort partition, ReadOnlySpan<byte> name, long from, long to)
    {
        if (from != to)
        {
            DeadlineRow.Move(batch, _key, partition, name, from, to);
            _firstDeadline = Math.Min(_firstDeadline, to);
        }
    }

    private void WriteElement(KeyEntry entry, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> cell)
    {
        // A flush may drop a collection while a part of it is written without the lock.
        if (entry.Elements is not { ObjectId: not 0 and ulong id })
        {
            return;
        }

        StorageKeys.WriteElement(_key, StoredName.SpaceOf(entry.Name), id, suffix);
        if (cell.IsEmpty)
        {
            batch.Delete(_key.Written);
        }
        else
        {
            batch.Put(_key.Written, cell);
        }
    }
}
