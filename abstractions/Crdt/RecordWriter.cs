using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// A growing buffer for the formats of this project: little-endian integers, LEB128 varints, raw runs. It is kept
/// and reused by its owner, so writing allocates nothing once it has grown.
/// </summary>
public sealed class RecordWriter
{
    private const int HalvesFrom = 8 * 1024 * 1024;

    private readonly int _kept;
    private readonly int _restartCapacity;
    private byte[] _buffer;

    /// <summary>The last buffer that was given back, until it is collected. Reusing it saves the full collections that large arrays cause.</summary>
    private WeakReference<byte[]>? _released;

    /// <summary>Creates a writer.</summary>
    /// <param name="capacity">Bytes to begin with.</param>
    /// <param name="kept">Bytes a cleared writer keeps; a larger buffer is given back.</param>
    public RecordWriter(int capacity = 256, int kept = Limits.ScratchBytesKept)
    {
        (_kept, _restartCapacity) = (kept, Math.Min(capacity, kept));
        _buffer = new byte[capacity];
    }

    /// <summary>Asked before the buffer grows much; nobody is when it is not given.</summary>
    public HeapRoom? Room { get; set; }

    /// <inheritdoc cref="Resp.RespWriter.Reserving"/>
    internal Action<long>? Reserving { get; set; }

    internal int Capacity => _buffer.Length;

    /// <summary>Bytes written so far.</summary>
    public int Length { get; private set; }

    /// <summary>What was written; valid until the next write.</summary>
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    /// <summary>What was written, as memory; valid until the next write.</summary>
    public ReadOnlyMemory<byte> WrittenMemory => _buffer.AsMemory(0, Length);

    /// <summary>A copy of what was written.</summary>
    public byte[] ToArray()
    {
        PaceLarge(Length);

        // Streams make many large ones: clearing them first would cost as much as filling them.
        byte[] copy = GC.AllocateUninitializedArray<byte>(Length);
        Written.CopyTo(copy);
        return copy;
    }

    /// <summary>Starts over; a buffer that one huge record blew up is given back.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Clear()
    {
        Length = 0;
        if (_buffer.Length > _kept)
        {
            Release();
        }
    }

    /// <summary>Hands over what was written together with its buffer, and starts over in a new one.</summary>
    public ReadOnlyMemory<byte> Detach()
    {
        ReadOnlyMemory<byte> written = WrittenMemory;
        _buffer = new byte[_restartCapacity];
        Length = 0;
        return written;
    }

    /// <summary>Drops what was written after a position.</summary>
    /// <param name="length">A length this writer had before.</param>
    public void Truncate(int length)
    {
        Invariant.That(length <= Length, "a writer can only be cut back");
        Length = length;
    }

    /// <summary>Reserves bytes for the caller to fill.</summary>
    /// <param name="count">How many.</param>
    /// <returns>The span to fill; its content is undefined.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Reserve(int count)
    {
        // The condition is that of AsSpan, so the JIT checks it once.
        (byte[] buffer, int at) = (_buffer, Length);
        if ((ulong)(uint)at + (uint)count > (uint)buffer.Length)
        {
            return ReserveBeyond(count);
        }

        Length = at + count;
        return buffer.AsSpan(at, count);
    }

    /// <summary>The span at a position, to patch what was reserved.</summary>
    /// <param name="position">Where it begins.</param>
    /// <param name="count">How long it is.</param>
    public Span<byte> At(int position, int count) => _buffer.AsSpan(0, Length).Slice(position, count);

    /// <summary>Writes one byte.</summary>
    /// <param name="value">The byte.</param>
    public void WriteByte(byte value) => Reserve(1)[0] = value;

    /// <summary>Writes 2 bytes.</summary>
    /// <param name="value">The integer.</param>
    public void WriteUInt16(ushort value) => BinaryPrimitives.WriteUInt16LittleEndian(Reserve(2), value);

    /// <summary>Writes 4 bytes.</summary>
    /// <param name="value">The integer.</param>
    public void WriteUInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Reserve(4), value);

    /// <summary>Writes 8 bytes.</summary>
    /// <param name="value">The integer.</param>
    public void WriteUInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Reserve(8), value);

    /// <summary>Writes 8 bytes.</summary>
    /// <param name="value">The integer.</param>
    public void WriteInt64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Reserve(8), value);

    /// <summary>Writes an unsigned LEB128 integer.</summary>
    /// <param name="value">The integer.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteVarint(UInt128 value)
    {
        if (value > ulong.MaxValue)
        {
            WriteWideVarint(value);
        }
        else if ((ulong)value > 0x7F)
        {
            WriteLongVarint((ulong)value);
        }
        else
        {
            WriteByte((byte)value);
        }
    }

    /// <summary>Writes a length, the common small varint.</summary>
    /// <param name="value">The length, not negative.</param>
    public void WriteLength(int value) => WriteVarint((uint)value);

    /// <summary>Writes a run of bytes.</summary>
    /// <param name="value">The bytes.</param>
    public void WriteBytes(ReadOnlySpan<byte> value) => value.CopyTo(Reserve(value.Length));

    /// <summary>Moves what was written last in front of what was written before it.</summary>
    /// <param name="tail">A former <see cref="Length"/>: where the part that moves begins; short.</param>
    /// <param name="to">A former <see cref="Length"/>: where it goes.</param>
    public void MoveTail(int tail, int to)
    {
        Span<byte> written = _buffer.AsSpan(to, Length - to);
        Span<byte> moved = stackalloc byte[Length - tail];
        written[^moved.Length..].CopyTo(moved);
        written[..^moved.Length].CopyTo(written[moved.Length..]);
        moved.CopyTo(written);
    }

    internal void Reset(int capacity) => (_buffer, Length) = (new byte[capacity], 0);

    /// <summary>An allocation that cannot be refused still counts towards the memory budget.</summary>
    private static void PaceLarge(int bytes)
    {
        if (bytes >= HeapRoom.AskFrom)
        {
            HeapRoom.OfProcess.Pace(bytes);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void WriteWideVarint(UInt128 value)
    {
        WriteByte((byte)((byte)value | 0x80));
        WriteVarint(value >> 7);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void WriteLongVarint(ulong value)
    {
        int at = 0;
        Varints.Write(Reserve(Varints.SizeOf(value)), ref at, value);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Release()
    {
        Room?.NoteGarbage();
        (_released ??= new(_buffer)).SetTarget(_buffer);
        _buffer = new byte[_restartCapacity];
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Span<byte> ReserveBeyond(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        Grow(count);
        Length += count;
        return _buffer.AsSpan(Length - count, count);
    }

    private void Grow(int count)
    {
        long needed = (long)Length + count;
        if (needed > Array.MaxLength)
        {
            throw new RecordTooLongException();
        }

        // A large buffer grows by less, and what ends a large value fits behind it.
        long grown = _buffer.Length < HalvesFrom ? 2L * _buffer.Length : _buffer.Length + (_buffer.Length / 2L);
        int size = (int)Math.Min(Math.Max(needed + (needed / 64), grown), Array.MaxLength);
        if (size > Limits.ReplyPartBytes)
        {
            Reserving?.Invoke(size);
        }

        byte[] larger = TakeReleased((int)needed, size) ?? Allocate(size);
        Written.CopyTo(larger);
        _buffer = larger;
    }

    private byte[]? TakeReleased(int needed, int size)
    {
        if (_released is null || !_released.TryGetTarget(out byte[]? released) || released.Length < needed || released.Length > 2L * size)
        {
            return null;
        }

        // It counts as used already, but stops being garbage.
        Room?.Take(0);
        _released.SetTarget([]);
        return released;
    }

    private byte[] Allocate(int size)
    {
        if (Room is not null && size >= HeapRoom.AskFrom)
        {
            return Room.Allocate(size);
        }

        PaceLarge(size);
        return new byte[size];
    }
}

/// <summary>More is to be written together than memory holds in one piece.</summary>
public sealed class RecordTooLongException()
    : OverflowException("records of more than 2 GiB cannot be written together");
