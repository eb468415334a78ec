using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>Reads a series within one call. Its methods ignore the retention period, which callers apply with <see cref="Floor"/>.</summary>
internal sealed class Series
{
    /// <summary>The <see cref="LastTimestamp"/> of an empty series.</summary>
    public const long None = -1;

    private readonly KeyHandle _handle;
    private List<Deletion>? _deletions;
    private CounterLog? _counter;
    private long? _lastTimestamp;

    public Series(Key key)
    {
        (Call, Name, _handle) = (key.Call, key.Name.ToArray(), key.Handle);
        for (ElementCursor walk = key.Scan(SeriesRecords.Metadata); walk.MoveNext() && walk.Element[0] != SeriesRecords.Labels;)
        {
            switch (walk.Element[0])
            {
                case SeriesRecords.Head:
                    Lanes.Add(SeriesRecords.ReadDot(walk.Element[1..]));
                    HeadsWritten = Stamp.Max(HeadsWritten, walk.Value.Dot.Stamp);
                    break;
                case SeriesRecords.Options:
                    Options = SeriesOptions.Read(walk.Value.Payload);
                    break;
                case SeriesRecords.Rule:
                    Rules = [.. Rules, Rule.Read(walk.Element, walk.Value.Payload)];
                    break;
                default:
                    Source = walk.Value.Payload.ToArray();
                    break;
            }
        }
    }

    public KeyspaceCall Call { get; }

    public byte[] Name { get; }

    public Key Key => new(Call, Name, _handle);

    /// <summary>In ascending order. Chunks are written to the last, which also wins at equal timestamps.</summary>
    public List<Dot> Lanes { get; } = new(1);

    public Stamp HeadsWritten { get; }

    public SeriesOptions Options { get; private set; } = SeriesOptions.Default;

    /// <summary>A rule counts only while its destination names this series as its <see cref="Source"/>; see <see cref="Links"/>.</summary>
    public Rule[] Rules { get; private set; } = [];

    public byte[]? Source { get; }

    public List<Deletion> Deletions => _deletions ??= ReadDeletions();

    public CounterLog Counter => _counter ??= new CounterLog(this);

    public bool HasCounter => Key.CountOf(SeriesRecords.Counter) > 0;

    public bool HasWrites => Key.CountOf(SeriesRecords.Writes) > 0;

    /// <summary>Whether all samples are in chunks that no deletion hides, and no increments are kept.</summary>
    public bool IsSealed => !HasWrites && Deletions.Count == 0 && !HasCounter;

    public long LastTimestamp
    {
        get => _lastTimestamp ??= Math.Max(LastSealed?.Timestamp ?? None, EndOfWrites(reverse: true) ?? None);
        set => _lastTimestamp = value;
    }

    /// <summary>The oldest timestamp within the retention period.</summary>
    public long Floor => Options.Retention == 0 ? 0 : Options.FloorAt(LastTimestamp);

    public Sample? Last => !HasWrites ? LastSealed : LastTimestamp == None ? null : Find(LastTimestamp);

    /// <summary>The last sample in chunks.</summary>
    public Sample? LastSealed
    {
        get
        {
            if (Lanes is [Dot lane] && Deletions.Count == 0)
            {
                return LastChunk(lane) is { } chunk ? Chunk.LastOf(chunk.Value.Payload) : null;
            }

            return new SampleCursor(this, 0, long.MaxValue, reverse: true, sealedOnly: true).Next();
        }
    }

    /// <summary>The smallest or greatest timestamp of the unsealed writes.</summary>
    public long? EndOfWrites(bool reverse) =>
        HasWrites && Key.Scan(SeriesRecords.Writes, reverse: reverse) is var walk && walk.MoveNext() ? SeriesRecords.TimestampOfWrite(walk.Element) : null;

    public Sample? Find(long timestamp) => First(timestamp, timestamp);

    public Sample? First(long from, long to) => new SampleCursor(this, from, to).Next();

    public IEnumerable<Sample> Read(long from, long to, bool reverse = false)
    {
        for (var cursor = new SampleCursor(this, from, to, reverse); cursor.Next() is { } sample;)
        {
            yield return sample;
        }
    }

    /// <summary>Counts the samples of a range. Chunks that no other record overlaps are not decoded.</summary>
    public long Count(long from, long to)
    {
        long count = 0;
        if (Lanes is [Dot lane] && Deletions.Count == 0)
        {
            long limit = EndOfWrites(reverse: false) is { } written ? Math.Min(to, written - 1) : to;
            for (ElementCursor walk = ScanChunks(lane, from); IsIn(lane, walk) && Chunk.LastOf(walk.Value.Payload).Timestamp is var last && last <= limit;)
            {
                bool isWhole = SeriesRecords.FirstOfChunk(walk.Element) >= from;
                count += isWhole ? Chunk.CountOf(walk.Value.Payload) : Read(from, last).LongCount();
                if (last == to)
                {
                    return count;
                }

                from = last + 1;
            }
        }

        return count + Read(from, to).LongCount();
    }

    /// <summary>Advances a cursor over chunks.</summary>
    /// <returns>Whether it is still in the lane.</returns>
    public static bool IsIn(Dot lane, ElementCursor walk) => walk.MoveNext() && SeriesRecords.ReadDot(walk.Element) == lane;

    /// <summary>A cursor on the last chunk of a lane. Scans from an end keep their part of a paged key in memory.</summary>
    public ElementCursor? LastChunk(Dot lane)
    {
        ElementCursor walk = Key.Scan(SeriesRecords.Chunks, reverse: true);
        return IsIn(lane, walk) ? walk : ChunkAt(lane, long.MaxValue);
    }

    /// <summary>A cursor on the last chunk that starts at or before a timestamp.</summary>
    public ElementCursor? ChunkAt(Dot lane, long timestamp) =>
        Key.Scan(SeriesRecords.Chunks, SeriesRecords.ChunkName(lane, timestamp), reverse: true) is var walk && IsIn(lane, walk) ? walk : null;

    /// <summary>The first timestamp of the chunk whose range includes a timestamp; if there is none, that timestamp.</summary>
    public long ChunkStartOf(Dot lane, long timestamp) =>
        timestamp > 0 && ChunkAt(lane, timestamp) is { } chunk && Chunk.LastOf(chunk.Value.Payload).Timestamp >= timestamp
            ? SeriesRecords.FirstOfChunk(chunk.Element)
            : timestamp;

    /// <summary>A cursor before the first chunk that ends at or after a timestamp.</summary>
    public ElementCursor ScanChunks(Dot lane, long from) => Key.Scan(SeriesRecords.Chunks, SeriesRecords.ChunkName(lane, ChunkStartOf(lane, from)));

    /// <summary>Creates the head of a new series, or of one that has only kept writes that were concurrent with its deletion.</summary>
    public void EnsureHead()
    {
        if (Lanes.Count == 0)
        {
            // While the key is not in memory, a call that will be repeated gets here each time it opens the key.
            Key.RenewDot();
            Lanes.Add(Call.Dot);
            Key.Put(SeriesRecords.Metadata, SeriesRecords.HeadName(Call.Dot), [], new PutOptions(isNew: true));
        }
    }

    /// <summary>Unchanged options are not written, so that an implicit creation cannot override a concurrent TS.CREATE.</summary>
    public void SetOptions(SeriesOptions options)
    {
        if (options != Options)
        {
            Options = options;
            Key.Put(SeriesRecords.Metadata, [SeriesRecords.Options], options.ToPayload());
        }
    }

    public Rule? RuleFor(byte[] destination) => Array.Find(Rules, rule => rule.Destination.AsSpan().SequenceEqual(destination));

    public void PutRule(Rule rule)
    {
        Rules = [.. Rules.Where(other => !other.Destination.AsSpan().SequenceEqual(rule.Destination)), rule];
        Key.Put(SeriesRecords.Metadata, rule.RecordName, rule.ToPayload());
    }

    public void RemoveRule(Rule rule)
    {
        Rules = Array.FindAll(Rules, other => other != rule);
        Key.Remove(SeriesRecords.Metadata, rule.RecordName);
    }

    /// <summary>Forgets what was derived from samples and deletions, after some were removed.</summary>
    public void Refresh() => (_deletions, _counter, _lastTimestamp) = (null, null, null);

    private List<Deletion> ReadDeletions()
    {
        List<Deletion> deletions = [];
        if (Key.CountOf(SeriesRecords.Markers) > 0)
        {
            for (ElementCursor walk = Key.Scan(SeriesRecords.Markers); walk.MoveNext() && walk.Element[0] == SeriesRecords.Deletion;)
            {
                deletions.Add(Deletion.Read(walk.Element, walk.Value.Payload, walk.Value.Dot.Stamp));
            }
        }

        return deletions;
    }
}
