using System.Buffers;

namespace Marekvs.Host.Connections;

/// <summary>A segment of a client's waiting input or output. It is not thread-safe.</summary>
internal abstract class BufferPart : IDisposable
{
    private int _taken;

    /// <summary>The space that it holds until it is disposed.</summary>
    public abstract int Capacity { get; }

    public abstract int Room { get; }

    public bool IsTaken => _taken == Length;

    protected int Length { get; set; }

    /// <returns>How many of the bytes were appended.</returns>
    public abstract int Add(ReadOnlySpan<byte> bytes);

    /// <returns>How many bytes were moved.</returns>
    public int MoveTo(IBufferWriter<byte> target, int bytesMax)
    {
        int count = Math.Min(Length - _taken, bytesMax);
        target.Advance(MoveTo(target.GetSpan(count)[..count]));
        return count;
    }

    /// <returns>How many bytes were moved.</returns>
    public int MoveTo(Span<byte> target)
    {
        int count = Math.Min(Length - _taken, target.Length);
        Read(_taken, target[..count]);
        _taken += count;
        return count;
    }

    public abstract void Dispose();

    protected abstract void Read(int offset, Span<byte> target);
}

/// <summary>A rented buffer that is filled up, or the buffer of one large reply.</summary>
internal sealed class MemoryPart : BufferPart
{
    private readonly byte[]? _rented;
    private readonly ReadOnlyMemory<byte> _bytes;

    public MemoryPart(int length)
    {
        _bytes = _rented = ArrayPool<byte>.Shared.Rent(length);
        Capacity = _rented.Length;
    }

    public MemoryPart(int capacity, ReadOnlyMemory<byte> whole) => (Capacity, _bytes, Length) = (capacity, whole, whole.Length);

    public override int Capacity { get; }

    public override int Room => _bytes.Length - Length;

    public override int Add(ReadOnlySpan<byte> bytes)
    {
        int count = Math.Min(bytes.Length, Room);
        bytes[..count].CopyTo(_rented.AsSpan(Length));
        Length += count;
        return count;
    }

    /// <summary>Discarded output is left to the garbage collector, because an eviction must free memory.</summary>
    public override void Dispose()
    {
        if (_rented is not null && IsTaken)
        {
            ArrayPool<byte>.Shared.Return(_rented);
        }
    }

    protected override void Read(int offset, Span<byte> target) => _bytes.Span.Slice(offset, target.Length).CopyTo(target);
}
