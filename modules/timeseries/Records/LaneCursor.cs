using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>Walks a range of the samples in one lane's chunks, without those that deletions hide.</summary>
internal sealed class LaneCursor
{
    private readonly List<Sample> _samples = [];
    private readonly List<Deletion> _deletions;
    private readonly ElementCursor _chunks;
    private readonly Dot _lane;
    private readonly long _from;
    private readonly long _to;
    private readonly bool _reverse;
    private int _next;
    private bool _isLastChunk;

    public LaneCursor(Series series, Dot lane, long from, long to, bool reverse)
    {
        (_lane, _from, _to, _reverse) = (lane, from, to, reverse);
        _deletions = series.Deletions.FindAll(one => one.Lane == lane && one.From <= to && one.To >= from);

        // The one chunk that can have a single timestamp is found backwards.
        _chunks = reverse || from == to ? series.Key.Scan(SeriesRecords.Chunks, SeriesRecords.ChunkName(lane, to), reverse: true) : series.ScanChunks(lane, from);
        Advance();
    }

    /// <summary>Null at the end.</summary>
    public Sample? Current { get; private set; }

    public void Advance()
    {
        while (_next == _samples.Count && !_isLastChunk)
        {
            LoadChunk();
        }

        Current = _next < _samples.Count ? _samples[_reverse ? _samples.Count - ++_next : _next++] : null;
    }

    private void LoadChunk()
    {
        _samples.Clear();
        (_next, _isLastChunk) = (0, true);
        if (!Series.IsIn(_lane, _chunks))
        {
            return;
        }

        ReadOnlySpan<byte> payload = _chunks.Value.Payload;
        (long first, long last) = (SeriesRecords.FirstOfChunk(_chunks.Element), Chunk.LastOf(payload).Timestamp);
        _isLastChunk = _reverse || _from == _to ? first <= _from : last >= _to;
        if (first > _to || last < _from)
        {
            return;
        }

        Chunk.Decode(payload, _samples);
        if (first < _from || last > _to || _deletions.Count > 0)
        {
            _samples.RemoveAll(sample => sample.Timestamp < _from || sample.Timestamp > _to || IsDeleted(sample.Timestamp));
        }
    }

    private bool IsDeleted(long timestamp)
    {
        foreach (Deletion deletion in _deletions)
        {
            if (deletion.Covers(timestamp))
            {
                return true;
            }
        }

        return false;
    }
}
