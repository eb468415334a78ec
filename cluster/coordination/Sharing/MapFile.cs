using System.Buffers.Binary;
using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// A shared map on disk. A small map is replaced as a whole. A large one is a snapshot followed by changes, and is compacted when
/// they outgrow the snapshot.
/// <code>
/// small = "MVMAP" | version u8, 1 | <see cref="MapState"/> | xxh3 u64 of all before it
/// large = "MVMAP" | version u8, 2 | frame | frame ...
/// frame = length u32 | its complement u32 | <see cref="MapState"/> | xxh3 u64 of the state, seeded with the frame's offset
/// </code>
/// </summary>
internal sealed class MapFile(string path, ILogger logger)
{
    private const int HashBytes = 8;
    private const int LengthBytes = 8;
    private const int SmallMapBytes = 64 * 1024;

    private const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    // 0 after a start or a failure: the file may have a torn tail then, so the next write replaces it.
    private long _appendableBytes;

    private static ReadOnlySpan<byte> SmallHeader => "MVMAP\u0001"u8;

    private static ReadOnlySpan<byte> LargeHeader => "MVMAP\u0002"u8;

    /// <summary>Reads the file; empty when there is none.</summary>
    /// <exception cref="IOException">It cannot be read, or is damaged.</exception>
    public MapState Read()
    {
        if (!File.Exists(path))
        {
            return MapState.Empty;
        }

        ReadOnlySpan<byte> bytes = File.ReadAllBytes(path);
        try
        {
            return bytes.StartsWith(LargeHeader) ? ReadLarge(bytes) : ReadSmall(bytes);
        }
        catch (RecordFormatException e)
        {
            throw new IOException(
                $"{path} is damaged. Move it away; the node then starts and fetches its contents from the other nodes.", e);
        }
    }

    /// <summary>Makes a state durable.</summary>
    /// <param name="state">The whole state.</param>
    /// <param name="changes">Its difference from the state of the previous call.</param>
    /// <exception cref="IOException">It cannot be written; it is as it was.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    public void Write(MapState state, MapState changes)
    {
        long appendable = _appendableBytes;
        _appendableBytes = 0;
        if (state.Bytes <= SmallMapBytes)
        {
            var writer = new RecordWriter();
            writer.WriteBytes(SmallHeader);
            state.Write(writer);
            writer.WriteUInt64(XxHash3.HashToUInt64(writer.Written));
            FileReplacement.Write(path, writer.ToArray(), Mode);
        }
        else if (changes.Bytes < appendable && TryAppend(changes, out long appended))
        {
            _appendableBytes = appendable - appended;
        }
        else
        {
            byte[] content = [.. LargeHeader, .. FrameOf(state, LargeHeader.Length)];
            FileReplacement.Write(path, content, Mode);
            _appendableBytes = content.Length;
        }
    }

    private static MapState ReadSmall(ReadOnlySpan<byte> bytes) =>
        bytes.StartsWith(SmallHeader) && bytes.Length >= SmallHeader.Length + HashBytes &&
        XxHash3.HashToUInt64(bytes[..^HashBytes]) == BinaryPrimitives.ReadUInt64LittleEndian(bytes[^HashBytes..])
            ? MapState.Read(bytes[SmallHeader.Length..^HashBytes])
            : throw new RecordFormatException("the header or the checksum is wrong");

    private static ReadOnlySpan<byte> FrameOf(MapState state, long offset)
    {
        var body = new RecordWriter();
        state.Write(body);
        var frame = new RecordWriter(LengthBytes + body.Written.Length + HashBytes);
        frame.WriteUInt32((uint)body.Written.Length);
        frame.WriteUInt32(~(uint)body.Written.Length);
        frame.WriteBytes(body.Written);
        frame.WriteUInt64(XxHash3.HashToUInt64(body.Written, offset));
        return frame.Written;
    }

    private static bool TryReadFrame(ReadOnlySpan<byte> bytes, int offset, out ReadOnlySpan<byte> body)
    {
        body = default;
        var reader = new RecordReader(bytes[offset..]);
        if (reader.Remaining < LengthBytes + HashBytes)
        {
            return false;
        }

        uint length = reader.ReadUInt32();
        if (reader.ReadUInt32() != ~length || length > reader.Remaining - HashBytes)
        {
            return false;
        }

        body = reader.ReadBytes((int)length);
        return reader.ReadUInt64() == XxHash3.HashToUInt64(body, offset);
    }

    private MapState ReadLarge(ReadOnlySpan<byte> bytes)
    {
        MapState state = MapState.Empty;
        int end = LargeHeader.Length;
        while (TryReadFrame(bytes, end, out ReadOnlySpan<byte> body))
        {
            state = state.Join(MapState.Read(body));
            end += LengthBytes + body.Length + HashBytes;
        }

        // Each frame is synced before the next is written, so a crash can tear only the last one, and never the snapshot.
        bool isDamaged = end == LargeHeader.Length;
        for (int offset = end; offset < bytes.Length && !isDamaged; offset++)
        {
            isDamaged = TryReadFrame(bytes, offset, out _);
        }

        if (isDamaged)
        {
            throw new RecordFormatException($"the frame at offset {end} is invalid");
        }

        if (end < bytes.Length)
        {
            logger.LogWarning("{Path} ends in an incomplete change at offset {Offset}, which is ignored", path, end);
        }

        return state;
    }

    private bool TryAppend(MapState changes, out long appended)
    {
        appended = 0;
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.Read | FileShare.Delete, bufferSize: 0);
            long end = file.Seek(0, SeekOrigin.End);
            try
            {
                file.Write(FrameOf(changes, end));
                DiskSync.SyncFile(file);
            }
            catch (IOException)
            {
                file.SetLength(end);
                throw;
            }

            appended = file.Position - end;
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("Cannot append to {Path}, so it is rewritten: {Reason}", path, e.Message);
            return false;
        }
    }
}
