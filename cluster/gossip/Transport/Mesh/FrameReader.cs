using System.Buffers.Binary;
using System.IO.Compression;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>Puts messages together from frames. No frame is longer than <see cref="MeshFrames.FrameBytesMax"/>, neither
/// before nor after it is decompressed, and no message longer than <see cref="MeshFrames.MessageBytesMax"/>.</summary>
/// <remarks>It is handed what was received and waits for nothing: each layer of awaits would be paid for with every message.
/// </remarks>
internal sealed class FrameReader
{
    private const int LengthBytes = 4;

    // Small frames come by the hundred, and each would cost two calls of the system.
    private const int BufferBytes = 16 * 1024;

    // So much is read in a row before others have the thread, which serves clients too.
    private const int BytesInTurn = 1024 * 1024;

    private readonly byte[] _buffer = new byte[BufferBytes];
    private readonly byte[] _header = new byte[MeshFrames.HeaderBytes];

    // A buffer that grows would leave several times the message as garbage, of the kind that is collected last.
    private readonly List<byte[]> _parts = [];
    private ReadOnlyMemory<byte> _unread;

    // The bytes of the frame under way, null while its header is; and how much of either has come.
    private byte[]? _frame;
    private int _filled;
    private int _bytesInRow;

    /// <summary>Called for every frame.</summary>
    public Action OnFrame { get; init; } = () => { };

    /// <summary>Where to receive, once <see cref="Take"/> has nothing more.</summary>
    public Memory<byte> Room => IsFrameLong ? _frame.AsMemory(_filled) : _buffer;

    private bool IsFrameLong => _frame?.Length - _filled >= BufferBytes;

    /// <summary>So many bytes were received into <see cref="Room"/>.</summary>
    /// <exception cref="EndOfStreamException">None: the other end is gone.</exception>
    public void Add(int count)
    {
        _bytesInRow += count > 0 ? count : throw new EndOfStreamException();
        if (IsFrameLong)
        {
            _filled += count;
        }
        else
        {
            _unread = _buffer.AsMemory(0, count);
        }
    }

    /// <summary>Takes the next message.</summary>
    /// <param name="expect">Called for every part but the last.</param>
    /// <returns>Null when more has to be received.</returns>
    /// <exception cref="RecordFormatException">It is too long or damaged.</exception>
    public byte[]? Take(Action expect)
    {
        while (TakeFrame() is { } frame)
        {
            OnFrame();
            byte[] bytes = frame.IsCompressed ? Decompress(frame.Bytes) : frame.Bytes;
            if (_parts.Count == 0 && !frame.GoesOn)
            {
                return bytes;
            }

            if (_parts.Count > 0 &&
                (bytes.Length == 0 || ((long)_parts.Count * MeshFrames.FrameBytesMax) + bytes.Length > MeshFrames.MessageBytesMax))
            {
                throw new RecordFormatException("a message exceeds the size limit");
            }

            _parts.Add(bytes);
            if (!frame.GoesOn)
            {
                return JoinParts();
            }

            expect();
        }

        return null;
    }

    /// <summary>Whether so much was read in a row that others are due to have the thread; then a new turn begins.</summary>
    public bool EndsTurn()
    {
        bool isOver = _bytesInRow >= BytesInTurn;
        _bytesInRow = isOver ? 0 : _bytesInRow;
        return isOver;
    }

    private byte[] JoinParts()
    {
        byte[] message = GC.AllocateUninitializedArray<byte>(_parts.Sum(part => part.Length));
        int at = 0;
        foreach (byte[] part in _parts)
        {
            part.CopyTo(message, at);
            at += part.Length;
        }

        _parts.Clear();
        return message;
    }

    private MeshFrame? TakeFrame()
    {
        if (_frame is null && TryFill(_header))
        {
            _frame = MeshFrames.RoomFor(_header, MeshFrames.FrameBytesMax);
        }

        if (_frame is not { } bytes || !TryFill(bytes))
        {
            return null;
        }

        _frame = null;
        return MeshFrames.Open(_header, bytes);
    }

    private bool TryFill(byte[] target)
    {
        int count = Math.Min(_unread.Length, target.Length - _filled);
        _unread.Span[..count].CopyTo(target.AsSpan(_filled));
        _unread = _unread[count..];
        bool isFull = _filled + count == target.Length;
        _filled = isFull ? 0 : _filled + count;
        return isFull;
    }

    private static byte[] Decompress(byte[] frame)
    {
        if (frame.Length < LengthBytes)
        {
            throw new RecordFormatException("a compressed frame is cut short");
        }

        uint length = BinaryPrimitives.ReadUInt32LittleEndian(frame);
        if (length > MeshFrames.FrameBytesMax)
        {
            throw new RecordFormatException($"a frame that decompresses to {length} bytes");
        }

        byte[] plain = GC.AllocateUninitializedArray<byte>((int)length);
        return ZstandardDecoder.TryDecompress(frame.AsSpan(LengthBytes), plain, out int written) && written == plain.Length
            ? plain
            : throw new RecordFormatException($"a frame that does not decompress to its declared {length} bytes");
    }
}
