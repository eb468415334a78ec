using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>Writes the rows that tell the store what a key is now; see <see cref="StorageKeys"/>.</summary>
/// <param name="types">What the modules brought.</param>
/// <param name="bundledMax">Elements up to which a collection is resident as a whole, and so may be one row.</param>
/// <param name="batch">Receives them.</param>
internal sealed class KeyRows(KeyTypeCatalog types, int bundledMax, WriteBatch batch)
{
    private readonly RecordWriter _key = new();
    private readonly RecordWriter _value = new();

    /// <summary>Writes the single record of a key, its own row and that of its deadline, as far as the store has others.
    /// </summary>
    public void WriteKey(KeyEntry entry)
    {
        bool hasValue = !entry.Value.IsEmpty;
        if (types.Single is { } type && (hasValue || entry.IsValueStored))
        {
            WriteRecord(entry, [type.Kind.Tag], entry.Value);
        }

        long attention = entry.HasContent ? entry.Attention : Cell.NoDeadline;
        if (entry.StoredAttention != attention)
        {
            MoveDeadline(entry, attention);
        }
        else if (hasValue && entry is { Elements: null, IsStored: true, IsValueStored: true })
        {
            return;
        }

        StorageKeys.WriteKey(_key, entry.Hash, entry.Name);
        if (!entry.HasContent)
        {
            batch.Delete(_key.Written);
            return;
        }

        _value.Clear();
        BinaryPrimitives.WriteUInt16BigEndian(_value.Reserve(2), entry.Partition);
        _value.WriteByte(types.TypeOf(entry)!.Order);
        _value.WriteInt64(entry.Deadline);
        CollectionRow.Write(_value, entry.Elements);
        batch.Put(_key.Written, _value.Written);
    }

    /// <summary>Writes all of a key that is in memory as a whole, and has lost no element that the store has.</summary>
    public void WriteWhole(KeyEntry entry)
    {
        if (entry.Elements is { } elements)
        {
            WriteElements(entry, elements);
            if (elements.IsRegisterDirty)
            {
                WriteRecord(entry, [StorageKeys.RegisterTag], elements.Register);
            }
        }

        WriteKey(entry);
    }

    /// <summary>Writes a record, or removes it when it is empty.</summary>
    public void WriteRecord(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState state)
    {
        if (state.IsEmpty)
        {
            batch.Delete(KeyOf(entry, suffix));
            return;
        }

        _value.Clear();
        state.Write(_value);
        batch.Put(KeyOf(entry, suffix), _value.Written);
    }

    /// <summary>Writes the record of an element in a block of <see cref="PackedElements"/>.</summary>
    public void WritePacked(KeyEntry entry, ReadOnlySpan<byte> block, int at)
    {
        _value.Clear();
        PackedElements.WriteRecord(block, at, _value);
        batch.Put(KeyOf(entry, PackedElements.SuffixAt(block, at)), _value.Written);
    }

    /// <summary>Whether the elements of a collection belong into an <see cref="ElementBundle"/>.</summary>
    public bool CanBundle(Collection elements) =>
        elements is { IsPaged: false, Tree: { IsPacked: true, Count: > 0 and int count } } && count <= bundledMax;

    /// <summary>Writes all elements as one row, in place of those that the store has of them.</summary>
    public void WriteBundle(KeyEntry entry, Collection elements)
    {
        ReadOnlySpan<byte> block = elements.Tree.Packed;
        for (int at = PackedElements.First; !elements.IsBundled && at < block.Length; at = PackedElements.Next(block, at))
        {
            if ((PackedElements.MarksAt(block, at) & ElementMarks.Stored) != 0)
            {
                batch.Delete(KeyOf(entry, PackedElements.SuffixAt(block, at)));
            }
        }

        _value.Clear();
        _value.WriteBytes(block);
        PackedElements.MarkStored(_value.At(0, block.Length));
        batch.Put(KeyOf(entry, []), _value.Written);
    }

    public void RemoveBundle(KeyEntry entry) => batch.Delete(KeyOf(entry, []));

    /// <summary>Removes the records of a key from one suffix up to another.</summary>
    public void RemoveRange(KeyEntry entry, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        batch.DeleteRange(KeyOf(entry, from).ToArray(), KeyOf(entry, to));

    private void WriteElements(KeyEntry entry, Collection elements)
    {
        if (CanBundle(elements))
        {
            WriteBundle(entry, elements);
            elements.IsBundled = true;
            return;
        }

        for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
        {
            WriteRecord(entry, at.SuffixBytes, at.State);
        }
    }

    private void MoveDeadline(KeyEntry entry, long attention)
    {
        if (entry.StoredAttention != Cell.NoDeadline)
        {
            StorageKeys.WriteDeadline(_key, entry.StoredAttention, entry.Partition, entry.Name);
            batch.Delete(_key.Written);
        }

        if (attention != Cell.NoDeadline)
        {
            StorageKeys.WriteDeadline(_key, attention, entry.Partition, entry.Name);
            batch.Put(_key.Written, default);
        }
    }

    private ReadOnlySpan<byte> KeyOf(KeyEntry entry, scoped ReadOnlySpan<byte> suffix)
    {
        StorageKeys.WriteRecordPrefix(_key, entry.Partition, entry.Name);
        _key.WriteBytes(suffix);
        return _key.Written;
    }
}
