using System.Buffers;

namespace Marekvs.Host.Sockets;

/// <summary>What was received and not consumed, in a chain of rented arrays. A connection that has consumed all holds none,
/// so those of one thread take turns with one array, which stays in the processor's cache.</summary>
internal sealed class ReceivedBytes
{
    /// <summary>The keys of a pipeline are fetched together only as far as its array reaches, so this has room for a hundred commands.</summary>
    private const int SegmentBytesMin = 4096;
    private const int SegmentBytesMax = 16 * 1024;

    private Segment _first = new(0);
    private Segment _last;
    private int _consumed;

    // Stays small until an array is filled, so that a small command that has to wait does not hold a large one.
    private int _segmentBytes = SegmentBytesMin;

    public ReceivedBytes() => _last = _first;

    /// <summary>Limits the size of the next array.</summary>
    public Func<int>? SegmentLimit { get; set; }

    public ReadOnlySequence<byte> All => new(_first, _consumed, _last, _last.Filled);

    /// <summary>Where more may be put; never empty.</summary>
    public Span<byte> GetRoom()
    {
        _last = _last.IsFull ? _last.Append() : _last;
        return _last.GetRoom(Math.Min(_segmentBytes, SegmentLimit?.Invoke() ?? SegmentBytesMax));
    }

    /// <summary>So much was put there.</summary>
    public void Add(int bytes)
    {
        if ((_last.Filled += bytes) == 0)
        {
            _last.Return();
        }
        else if (_last.IsFull)
        {
            _segmentBytes = SegmentBytesMax;
        }
    }

    public bool EndsAt(SequencePosition position) =>
        ((Segment)position.GetObject()!).RunningIndex + position.GetInteger() == _last.RunningIndex + _last.Filled;

    /// <summary>Lets go of what lies before a position.</summary>
    public void Consume(SequencePosition position)
    {
        bool isAll = EndsAt(position);
        for (object? kept = isAll ? _last : position.GetObject(); _first != kept; _first = (Segment)_first.Next!)
        {
            _first.Return();
        }

        _consumed = isAll ? 0 : position.GetInteger();
        if (isAll)
        {
            _last.Return();
        }
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        private byte[]? _array;

        public Segment(long start) => RunningIndex = start;

        public int Filled { get; set; }

        public bool IsFull => Filled == _array?.Length;

        public Span<byte> GetRoom(int capacity)
        {
            Memory = _array ??= ArrayPool<byte>.Shared.Rent(capacity);
            return _array.AsSpan(Filled);
        }

        public Segment Append() => (Segment)(Next = new Segment(RunningIndex + Filled));

        public void Return()
        {
            if (_array is not null)
            {
                ArrayPool<byte>.Shared.Return(_array);
                (_array, Memory, Filled) = (null, default, 0);
            }
        }
    }
}
