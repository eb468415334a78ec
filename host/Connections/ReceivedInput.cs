using System.Buffers;
using System.IO.Pipelines;

namespace Marekvs.Host.Connections;

/// <summary>Where a connection's loop stands in what the client has sent: commands are read from the pipe's own memory,
/// segment by segment.</summary>
internal sealed class ReceivedInput
{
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

    /// <summary>Bytes held in the pipe.</summary>
    public long Length => _buffer.Length;

    /// <summary>Begins with what was received.</summary>
    /// <param name="read">What the pipe gave.</param>
    public void Take(in ReadResult read)
    {
        _buffer = read.Buffer;
        _segmentStart = _buffer.Start;
        _segmentNext = _buffer.Start;
        Segment = default;
        Offset = 0;
        IsUsedUp = _buffer.IsEmpty;
        HasEnded = read.IsCompleted;
    }

    /// <summary>Goes on to the next segment.</summary>
    /// <returns>False when there is none.</returns>
    public bool MoveNext()
    {
        _segmentStart = _segmentNext;
        Offset = 0;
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
    /// <returns>Bytes given back.</returns>
    public long Release(PipeReader pipe)
    {
        SequencePosition reached = IsUsedUp ? _buffer.End : _buffer.GetPosition(Offset, _segmentStart);
        long bytes = IsUsedUp ? _buffer.Length : _buffer.Slice(0, reached).Length;
        pipe.AdvanceTo(reached, _buffer.End);
        _buffer = default;
        Segment = default;
        return bytes;
    }
}
