using System.Buffers;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Reads frames into pooled memory. A content is valid until the next read, and empty if the budget has stalled.</summary>
/// <param name="budget">Null to wait for the disk.</param>
/// <remarks>Reading throws <see cref="IOException"/>, or <see cref="InvalidDataException"/> for damage.</remarks>
internal struct FrameReader(ReadBudget? budget) : IDisposable
{
    /// <summary>Each read of a forward walk is twice as long as the last, up to this.</summary>
    private const int ReadBytesMax = 32 * 1024;

    /// <summary>Larger buffers would stay on the large object heap.</summary>
    private const int PooledBytesMax = 64 * 1024;

    private const int ReadsAhead = 8;

    private byte[]? _frames;
    private byte[]? _content;
    private long _framesAt;
    private int _length;

    /// <summary>The last frame as it is stored.</summary>
    public ArraySegment<byte> Last { readonly get; private set; }

    public ArraySegment<byte> Read(IRunFile file, long id, long offset, int length) =>
        TryFill(file, offset, length) ? Open(file, id, offset, length) : ArraySegment<byte>.Empty;

    /// <summary>The same for a frame that follows the last one in its run.</summary>
    public ArraySegment<byte> ReadNext(IRunFile file, long id, long offset, int length, long fileBytes)
    {
        if (offset < _framesAt || offset + length > _framesAt + _length)
        {
            int count = (int)Math.Clamp(Math.Min(2L * _length, ReadBytesMax), length, fileBytes - offset);
            if (!TryFill(file, offset, count))
            {
                return ArraySegment<byte>.Empty;
            }

            if (count == ReadBytesMax && budget is null)
            {
                file.Prefetch(offset + count, ReadsAhead * ReadBytesMax);
            }
        }

        return Open(file, id, offset, length);
    }

    public void Dispose()
    {
        Return(ref _frames);
        Return(ref _content);
        (_length, Last) = (0, default);
    }

    private static byte[] Reserve(ref byte[]? buffer, int length)
    {
        if (buffer is null || buffer.Length < length || buffer.Length > PooledBytesMax)
        {
            Return(ref buffer);
            buffer = length <= PooledBytesMax ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
        }

        return buffer;
    }

    private static void Return(ref byte[]? buffer)
    {
        if (buffer is { Length: <= PooledBytesMax })
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        buffer = null;
    }

    private bool TryFill(IRunFile file, long offset, int count)
    {
        _length = 0;
        if (budget is null)
        {
            file.Read(Reserve(ref _frames, count).AsSpan(..count), offset);
        }
        else if (!budget.TrySpend(count) || !budget.TryRead(file, Reserve(ref _frames, count).AsSpan(..count), offset))
        {
            return false;
        }

        (_framesAt, _length) = (offset, count);
        return true;
    }

    private ArraySegment<byte> Open(IRunFile file, long id, long offset, int length)
    {
        ArraySegment<byte> frame = Last = new ArraySegment<byte>(_frames!, (int)(offset - _framesAt), length);
        if (!Frame.IsIntact(frame, Frame.SeedOf(id, offset)))
        {
            throw new InvalidDataException($"the checksum at offset {offset} of {file.Name} does not match");
        }

        if (Frame.ExpandedLength(frame) is not (> 0 and int expanded))
        {
            return frame[Frame.HeaderBytes..];
        }

        var content = new ArraySegment<byte>(Reserve(ref _content, expanded), 0, expanded);
        return Frame.TryExpand(frame, content) ? content : throw new InvalidDataException($"the frame at offset {offset} of {file.Name} does not decompress");
    }
}
