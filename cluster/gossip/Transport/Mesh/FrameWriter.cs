using System.Buffers.Binary;
using System.IO.Compression;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>Packs messages into frames.</summary>
internal sealed class FrameWriter
{
    /// <summary>Shorter frames are sent as they are.</summary>
    public const int CompressedBytesMin = 1024;

    /// <summary>Frames worth one call to the system.</summary>
    private const int FullBytes = 64 * 1024;

    private const int LengthBytes = 4;

    /// <summary>The fastest level: links inside a cluster are fast, processors are shared with clients.</summary>
    private const int Level = 1;

    private readonly RecordWriter _frames = new(FullBytes, FullBytes + MeshFrames.HeaderBytes + MeshFrames.FrameBytesMax);

    /// <summary>Frames that wait to be sent.</summary>
    public ReadOnlyMemory<byte> Frames => _frames.WrittenMemory;

    /// <summary>Whether it is time to send them.</summary>
    public bool IsFull => _frames.Length >= FullBytes;

    /// <summary>Packs the next frame of a message.</summary>
    /// <param name="rest">What is left of the message.</param>
    /// <param name="compresses">Whether to compress what is long enough to gain by it.</param>
    /// <returns>How much of it went into the frame.</returns>
    public int Add(ReadOnlySpan<byte> rest, bool compresses)
    {
        ReadOnlySpan<byte> part = rest[..Math.Min(rest.Length, MeshFrames.FrameBytesMax)];
        int start = _frames.Length;
        _frames.Reserve(MeshFrames.HeaderBytes);
        bool isCompressed = compresses && part.Length >= CompressedBytesMin && TryCompress(part);
        if (!isCompressed)
        {
            _frames.WriteBytes(part);
        }

        MeshFrames.WriteHeader(
            _frames.At(start, _frames.Length - start), isCompressed, goesOn: part.Length < rest.Length);
        return part.Length;
    }

    /// <summary>The frames have been sent.</summary>
    public void Clear() => _frames.Clear();

    private bool TryCompress(ReadOnlySpan<byte> part)
    {
        // The space is one byte less than the input, so compression that saves nothing fails.
        int start = _frames.Length;
        Span<byte> room = _frames.Reserve(part.Length - 1);
        BinaryPrimitives.WriteInt32LittleEndian(room, part.Length);
        bool gains = ZstandardEncoder.TryCompress(
            part, room[LengthBytes..], out int written, Level, ZstandardCompressionOptions.DefaultWindowLog2);
        _frames.Truncate(start + (gains ? LengthBytes + written : 0));
        return gains;
    }
}
