using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The rows of a shard's staged keys, from when the keys went to rest until the store has them. They lie outside the
/// collected heap, those of each partition in order in blocks of their own.
/// <code>
/// block:  number of the next u32 | 4 bytes by which BlockSlabs tells a free one | rows; the last may go on in the next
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

    private const int ConfirmedAtOnce = 32;
    private const int BlockBytes = 1024;
    private const int RowsAt = 8;
    private const int RoomInBlock = BlockBytes - RowsAt;
    private const int HeaderBytes = 1 + (2 * sizeof(ushort));

    private readonly BlockSlabs _blocks = new();
    private readonly RecordWriter _rows = new();

    // Lots that take no more keys, oldest first, and how many of them the batch on its way has.
    private readonly Dictionary<ushort, List<Lot>> _closed = [];
    private readonly Dictionary<ushort, int> _taken = [];
    private Lot[] _open = [];
    private int _number = 1;
    private long _keys;
    private long _bytes;

    /// <summary>How many keys there are; may be asked without the lock.</summary>
    public long Keys => Volatile.Read(ref _keys);

    /// <summary>What their rows take; may be asked without the lock.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The number of the lot that the next key of a partition comes into.</summary>
    public int NextLotOf(ushort partition) => OpenOf(partition) is { Number: not 0 and var number } ? number : _number;

    /// <summary>Whether the store may lack a key of a lot.</summary>
    public bool Has(ushort partition, int lot) =>
        _keys > 0 && lot != 0 && (OpenOf(partition).Number == lot || HasClosed(partition, lot));

    /// <summary>Has the processor fetch where the next rows of a partition go.</summary>
    public void Fetch(ushort partition)
    {
        if (OpenOf(partition) is { Last: not 0 } lot)
        {
            _blocks.Fetch(lot.Last, from: 0, lines: 1);
            _blocks.Fetch(lot.Last, RowsAt + (lot.Length % RoomInBlock), lines: 4);
        }
    }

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

        ref Lot lot = ref _open[partition];
        if (lot.Length > Limits.EntryBytesMax || (lot.First == 0 && (lot.First = lot.Last = TryAllocate()) == 0))
        {
            return false;
        }

        lot.Number = (byte)NextLotOf(partition);
        (uint last, int at) = (lot.Last, RowsAt + (lot.Length % RoomInBlock));
        ReadOnlySpan<byte> rest = _rows.Written;
        for (; rest.Length >= BlockBytes - at; (last, at) = (NextOf(last), RowsAt))
        {
            rest[..(BlockBytes - at)].CopyTo(_blocks.At(last)[at..]);
            rest = rest[(BlockBytes - at)..];
            if (NextOf(last) == 0 && (NextOf(last) = TryAllocate()) == 0)
            {
                return false;
            }
        }

        rest.CopyTo(_blocks.At(last)[at..]);
        (lot.Last, lot.Length, lot.Keys) = (last, lot.Length + _rows.Length, lot.Keys + 1);
        _keys++;
        _bytes += _rows.Length;
        return true;
    }

    /// <summary>Hands the rows of a partition to a checkpoint, but for those that it has.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="rows">Receives a copy for <see cref="Move"/>, which needs no lock.</param>
    public void Take(ushort partition, RecordWriter rows)
    {
        if (OpenOf(partition) is { First: not 0 } open)
        {
            _closed[partition] = [.. _closed.GetValueOrDefault(partition) ?? [], open];
            _open[partition] = default;
        }

        if (_closed.TryGetValue(partition, out List<Lot>? lots))
        {
            lots[_taken.GetValueOrDefault(partition)..].ForEach(lot => Copy(lot, rows));
            _taken[partition] = lots.Count;
        }
    }

    /// <summary>Moves rows that were taken into a batch.</summary>
    public static void Move(RecordWriter rows, WriteBatch batch)
    {
        for (ReadOnlySpan<byte> rest = rows.Written; !rest.IsEmpty;)
        {
            if (Read(ref rest, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value) == BatchOperation.Put)
            {
                batch.Put(key, value);
            }
            else
            {
                batch.Delete(key);
            }
        }

        rows.Clear();
    }

    /// <summary>The store has what was taken; this lets go of a part of it.</summary>
    /// <returns>False when nothing was left.</returns>
    public bool ConfirmSome()
    {
        if (_taken.Count == 0)
        {
            return false;
        }

        foreach (ushort partition in _taken.Keys.Take(ConfirmedAtOnce))
        {
            _closed[partition].ForEach(Free);
            _closed.Remove(partition);
            _taken.Remove(partition);
        }

        _number = _taken.Count == 0 ? (_number % LotMax) + 1 : _number;
        return true;
    }

    /// <summary>The store refused what was taken.</summary>
    /// <param name="again">Is told the partitions that have to be taken again.</param>
    public void GiveBack(Action<ushort> again)
    {
        _taken.Keys.ToList().ForEach(again);
        _taken.Clear();
    }

    /// <summary>The names of a partition's staged keys.</summary>
    public IEnumerable<byte[]> NamesOf(ushort partition)
    {
        _rows.Clear();
        _closed.GetValueOrDefault(partition)?.ForEach(lot => Copy(lot, _rows));
        Copy(OpenOf(partition), _rows);
        var names = new HashSet<byte[]>(SuffixComparer.Instance);
        for (ReadOnlySpan<byte> rest = _rows.Written; !rest.IsEmpty;)
        {
            Read(ref rest, out ReadOnlySpan<byte> key, out _);
            if (key[0] == StorageKeys.Heads)
            {
                names.Add(StorageKeys.NameIn(key).ToArray());
            }
        }

        return names;
    }

    /// <summary>Forgets all rows.</summary>
    public void Clear()
    {
        _blocks.Clear();
        _closed.Clear();
        _taken.Clear();
        _open = [];
        _keys = _bytes = 0;
    }

    private Lot OpenOf(ushort partition) => partition < _open.Length ? _open[partition] : default;

    private ref uint NextOf(uint block) => ref MemoryMarshal.AsRef<uint>(_blocks.At(block));

    private uint TryAllocate()
    {
        uint block = _blocks.TryAllocate(BlockBytes);
        if (block != 0)
        {
            NextOf(block) = 0;
        }

        return block;
    }

    private void Free(Lot lot)
    {
        for (uint block = lot.First, next; block != 0; block = next)
        {
            next = NextOf(block);
            _blocks.Free(block);
        }

        _keys -= lot.Keys;
        _bytes -= lot.Length;
    }

    private bool HasClosed(ushort partition, int number) =>
        _closed.TryGetValue(partition, out List<Lot>? lots) && lots.Exists(lot => lot.Number == number);

    private void Copy(Lot lot, RecordWriter rows)
    {
        int end = rows.Length + lot.Length;
        for (uint block = lot.First; block != 0; block = NextOf(block))
        {
            _blocks.Fetch(NextOf(block), from: 0, lines: 4);
            rows.WriteBytes(_blocks.At(block)[RowsAt..]);
        }

        rows.Truncate(end);
    }

    private static BatchOperation Read(scoped ref ReadOnlySpan<byte> rest, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var operation = (BatchOperation)rest[0];
        key = rest.Slice(HeaderBytes, BinaryPrimitives.ReadUInt16LittleEndian(rest[1..]));
        value = rest.Slice(HeaderBytes + key.Length, BinaryPrimitives.ReadUInt16LittleEndian(rest[3..]));
        rest = rest[(HeaderBytes + key.Length + value.Length)..];
        return operation;
    }

    /// <param name="First">Its first block; 0 for no lot.</param>
    /// <param name="Last">The one that the next row begins in.</param>
    /// <param name="Length">Bytes of its rows.</param>
    /// <param name="Keys">Keys that they are of.</param>
    /// <param name="Number">What these keys bear.</param>
    private record struct Lot(uint First, uint Last, int Length, int Keys, byte Number);
}
