using System.Buffers;
using System.IO.Pipelines;

namespace Marekvs.Host.Connections;

/// <summary>Where a connection's loop stands in what the client has sent: commands are read from the pipe's own memory,
/// segment by segment. Input that has been spilled comes before that of the pipe.</summary>
internal sealed class ReceivedInput
{
    private const int LoadedBytesMax = 16 * 1024;

    private InputSpillQueue? _spilled;
    private byte[]? _loadBuffer;

    // Spilled bytes that have been loaded, and are not part of the current segment.
    private ReadOnlyMemory<byte> _loaded;
    private bool _isSegmentLoaded;
    private ReadOnlySequence<byte> _buffer;
    private SequencePosition _segmentStart;
    private SequencePosition _segmentNext;

    /// <summary>The bytes being read.</summary>
    public ReadOnlyMemory<byte> Segment { get; private set; }

    /// <summary>How far they have been read.</summary>
    public int Offset { get; set; }

    /// <summary>Whether all that was received has been read.</summary>
    public bool IsUsedUp { get; private set; } = true;

    /// <summary>Whether the client sends no more.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Bytes held in the pipe and on disk.</summary>
    public long Length => ResidentBytes + SpilledBytes;

    public long ResidentBytes => _buffer.Length;

    public long SpilledBytes => _spilled?.Length ?? 0;

    /// <summary>Begins with what was received.</summary>
    /// <param name="read">What the pipe gave.</param>
    public void Take(in ReadResult read)
    {
        _buffer = read.Buffer;
        _segmentStart = _buffer.Start;
        _segmentNext = _buffer.Start;
        Segment = default;
        Offset = 0;
        IsUsedUp = _buffer.IsEmpty && _spilled is null;
        HasEnded = read.IsCompleted;
    }

    /// <summary>Goes on to the next segment.</summary>
    /// <returns>False when there is none.</returns>
    public bool MoveNext()
    {
        _segmentStart = _segmentNext;
        Offset = 0;
        _isSegmentLoaded = _spilled is not null && TryLoad(_spilled);
        if (_isSegmentLoaded)
        {
            return true;
        }

        while (_buffer.TryGet(ref _segmentNext, out ReadOnlyMemory<byte> segment))
        {
            if (segment.Length > 0)
            {
                Segment = segment;
                return true;
            }

            _segmentStart = _segmentNext;
        }

        Segment = default;
        IsUsedUp = true;
        return false;
    }

    /// <summary>Gives back what has been read, so that more can come; the rest comes again with it.</summary>
    /// <param name="pipe">The pipe.</param>
    /// <param name="spill">Takes the rest out of the pipe too, as far as the disk allows.</param>
    /// <returns>Bytes given back.</returns>
    public long Release(PipeReader pipe, BufferSpill? spill = null)
    {
        if (_isSegmentLoaded)
        {
            (_loaded, Offset, _isSegmentLoaded) = (Segment[Offset..], 0, false);
        }

        SequencePosition reached = IsUsedUp ? _buffer.End : _buffer.GetPosition(Offset, _segmentStart);
        if (spill is not null)
        {
            reached = Spill(_buffer.Slice(reached), _spilled ??= new InputSpillQueue(spill));
        }

        long bytes = IsUsedUp ? _buffer.Length : _buffer.Slice(0, reached).Length;
        pipe.AdvanceTo(reached, _buffer.End);
        _buffer = default;
        Segment = default;
        return bytes;
    }

    /// <summary>Frees the files and the buffer of spilled input.</summary>
    public void EndSpill()
    {
        _spilled?.Dispose();
        (_spilled, _loadBuffer) = (null, null);
    }

    /// <returns>The end of what was written.</returns>
    private static SequencePosition Spill(ReadOnlySequence<byte> bytes, InputSpillQueue queue)
    {
        long before = queue.Length;
        foreach (ReadOnlyMemory<byte> segment in bytes)
        {
            if (queue.Append(segment.Span) < segment.Length)
            {
                break;
            }
        }

        return bytes.GetPosition(queue.Length - before);
    }

    private bool TryLoad(InputSpillQueue queue)
    {
        (Segment, _loaded) = (_loaded, default);
        if (Segment.IsEmpty && queue.Length > 0)
        {
            Memory<byte> next = (_loadBuffer ??= new byte[LoadedBytesMax]).AsMemory(0, (int)Math.Min(queue.Length, LoadedBytesMax));
            queue.Take(next.Span);
            Segment = next;
        }

        if (Segment.IsEmpty)
        {
            EndSpill();
        }

        return !Segment.IsEmpty;
    }
}
