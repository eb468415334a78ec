using System.Buffers;

namespace Marekvs.Host.Connections;

/// <summary>A segment of a client's waiting output: a rented buffer that is filled up, or the buffer of one large
/// reply. It is not thread-safe.</summary>
internal sealed class BufferPart
{
    private readonly byte[]? _rented;
    private readonly ReadOnlyMemory<byte> _bytes;
    private int _length;
    private int _taken;

    public BufferPart(int length)
    {
        _bytes = _rented = ArrayPool<byte>.Shared.Rent(length);
        Capacity = _rented.Length;
    }

    public BufferPart(int capacity, ReadOnlyMemory<byte> whole) =>
        (Capacity, _bytes, _length) = (capacity, whole, whole.Length);

    /// <summary>The memory that it holds.</summary>
    public int Capacity { get; }

    public int FreeBytes => _bytes.Length - _length;

    public bool IsTaken => _taken == _length;

    /// <returns>How many of the bytes were appended.</returns>
    public int Add(ReadOnlySpan<byte> bytes)
    {
        int count = Math.Min(bytes.Length, FreeBytes);
        bytes[..count].CopyTo(_rented.AsSpan(_length));
        _length += count;
        return count;
    }

    /// <returns>How many bytes were moved.</returns>
    public int MoveTo(IBufferWriter<byte> target, int bytesMax)
    {
        int count = Math.Min(_length - _taken, bytesMax);
        _bytes.Span.Slice(_taken, count).CopyTo(target.GetSpan(count));
        target.Advance(count);
        _taken += count;
        return count;
    }

    /// <summary>Returns a rented buffer to the pool, once its content has been sent.</summary>
    public void Recycle()
    {
        if (_rented is not null)
        {
            ArrayPool<byte>.Shared.Return(_rented);
        }
    }
}
