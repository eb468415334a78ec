using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The rows of a shard's staged keys, from when the keys went to rest until the store has them. They lie outside the
/// collected heap, those of each partition in order in blocks of their own.
/// <code>
/// block:  8 bytes unused, for BlockSlabs tells a free block by them | rows, of which the last may go on in the next
/// row:    operation u8 | key length u16 | value length u16 | key | value
/// </code>
/// </summary>
/// <remarks>What a partition has staged between two checkpoints is a lot, and a key at rest bears the number of its lot. So
/// no key has to be told that the store has it. Numbers are used again: now and then a key is taken for staged that was
/// stored long ago, and stays in memory a moment longer or is written once more.</remarks>
internal sealed class StagedRows
{
    /// <summary>The greatest number of a lot; 0 stands for none.</summary>
    public const int LotMax = 15;

    private const int BlockBytes = 1024;
    private const int RowsAt = 8;
    private const int RoomInBlock = BlockBytes - RowsAt;
    private const int HeaderBytes = 1 + (2 * sizeof(ushort));

    private readonly BlockSlabs _blocks = new();
    private readonly RecordWriter _rows = new();

    // Oldest first. A checkpoint has taken all of a partition, or none.
    private readonly Dictionary<ushort, List<Lot>> _closed = [];
    private Lot?[] _open = [];
    private int _number = 1;
    private long _keys;
    private long _bytes;

    /// <summary>How many keys there are; may be asked without the lock.</summary>
    public long Keys => Volatile.Read(ref _keys);

    /// <summary>What their rows take; may be asked without the lock.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The number of the lot that the next key of a partition comes into.</summary>
    public int NextLotOf(ushort partition) => OpenOf(partition)?.Number ?? _number;

    /// <summary>Whether the store may lack a key of a lot.</summary>
    public bool Has(ushort partition, int lot) =>
        _keys > 0 && lot != 0 && (OpenOf(partition)?.Number == lot || HasClosed(partition, lot));

    /// <summary>Adds the rows of a key.</summary>
    /// <returns>False when there is no memory for them.</returns>
    public bool TryAdd(ushort partition, WriteBatch rows)
    {
        _rows.Clear();
        foreach (BatchRow row in rows)
        {
            Span<byte> bytes = _rows.Reserve(HeaderBytes + row.Key.Length + row.Value.Length);
            bytes[0] = (byte)row.Operation;
            BinaryPrimitives.WriteUInt16LittleEndian(bytes[1..], checked((ushort)row.Key.Length));
            BinaryPrimitives.WriteUInt16LittleEndian(bytes[3..], checked((ushort)row.Value.Length));
            row.Key.CopyTo(bytes[HeaderBytes..]);
            row.Value.CopyTo(bytes[(HeaderBytes + row.Key.Length)..]);
        }

        if (_open.Length == 0)
        {
            _open = new Lot[Limits.Partitions];
        }

        Lot lot = _open[partition] ??= new Lot(_number);
        while ((long)lot.Blocks.Count * RoomInBlock < lot.Length + _rows.Length)
        {
            uint block = lot.Length < Limits.EntryBytesMax ? _blocks.TryAllocate(BlockBytes) : 0;
            if (block == 0)
            {
                return false;
            }

            lot.Blocks.Add(block);
        }

        for (ReadOnlySpan<byte> rest = _rows.Written; !rest.IsEmpty;)
        {
            (int block, int at) = Math.DivRem(lot.Length, RoomInBlock);
            int part = Math.Min(rest.Length, RoomInBlock - at);
            rest[..part].CopyTo(_blocks.At(lot.Blocks[block])[(RowsAt + at)..]);
            rest = rest[part..];
            lot.Length += part;
        }

        lot.Keys++;
        _keys++;
        _bytes += _rows.Length;
        return true;
    }

    /// <summary>Hands the rows of a partition to a checkpoint, but for those that it has.</summary>
    public void Take(ushort partition, WriteBatch batch)
    {
        if (OpenOf(partition) is { } open)
        {
            _closed[partition] = [.. _closed.GetValueOrDefault(partition) ?? [], open];
            _open[partition] = null;
        }

        if (!_closed.TryGetValue(partition, out List<Lot>? lots))
        {
            return;
        }

        foreach (Lot lot in lots.Where(static lot => !lot.IsTaken))
        {
            lot.IsTaken = true;
            Read(lot, batch);
        }
    }

    /// <summary>The store has what was taken.</summary>
    public void Confirm()
    {
        _number = _closed.Count > 0 ? (_number % LotMax) + 1 : _number;
        foreach ((ushort partition, List<Lot> lots) in _closed)
        {
            if (!lots[0].IsTaken)
            {
                continue;
            }

            _closed.Remove(partition);
            foreach (Lot lot in lots)
            {
                lot.Blocks.ForEach(_blocks.Free);
                _keys -= lot.Keys;
                _bytes -= lot.Length;
            }
        }
    }

    /// <summary>The store refused what was taken.</summary>
    /// <param name="again">Is told the partitions that have to be taken again.</param>
    public void GiveBack(Action<ushort> again)
    {
        foreach ((ushort partition, List<Lot> lots) in _closed)
        {
            lots.ForEach(static lot => lot.IsTaken = false);
            again(partition);
        }
    }

    /// <summary>The names of a partition's staged keys.</summary>
    public IEnumerable<byte[]> NamesOf(ushort partition)
    {
        List<Lot>? closed = _closed.GetValueOrDefault(partition);
        Lot? open = OpenOf(partition);
        if (closed is null && open is null)
        {
            return [];
        }

        var names = new HashSet<byte[]>(SuffixComparer.Instance);
        foreach (Lot lot in (closed ?? []).Append(open).OfType<Lot>())
        {
            Read(lot, (_, key, _) =>
            {
                if (key[0] == StorageKeys.RecordSpace)
                {
                    names.Add(StorageKeys.NameIn(key).ToArray());
                }
            });
        }

        return names;
    }

    /// <summary>Forgets all rows.</summary>
    public void Clear()
    {
        _blocks.Clear();
        _closed.Clear();
        _open = [];
        _keys = _bytes = 0;
    }

    private Lot? OpenOf(ushort partition) => partition < _open.Length ? _open[partition] : null;

    private bool HasClosed(ushort partition, int number) =>
        _closed.TryGetValue(partition, out List<Lot>? lots) && lots.Exists(lot => lot.Number == number);

    private void Read(Lot lot, WriteBatch batch) => Read(lot, (operation, key, value) =>
    {
        if (operation == BatchOperation.Put)
        {
            batch.Put(key, value);
        }
        else
        {
            batch.Delete(key);
        }
    });

    private void Read(Lot lot, Action<BatchOperation, ReadOnlySpan<byte>, ReadOnlySpan<byte>> visit)
    {
        _rows.Clear();
        foreach (uint block in lot.Blocks)
        {
            _rows.WriteBytes(_blocks.At(block)[RowsAt..]);
        }

        for (ReadOnlySpan<byte> rest = _rows.Written[..lot.Length]; !rest.IsEmpty;)
        {
            int value = HeaderBytes + BinaryPrimitives.ReadUInt16LittleEndian(rest[1..]);
            int end = value + BinaryPrimitives.ReadUInt16LittleEndian(rest[3..]);
            visit((BatchOperation)rest[0], rest[HeaderBytes..value], rest[value..end]);
            rest = rest[end..];
        }

        _rows.Clear();
    }

    private sealed class Lot(int number)
    {
        public readonly List<uint> Blocks = [];
        public int Length;
        public int Keys;
        public bool IsTaken;

        public int Number => number;
    }
}
