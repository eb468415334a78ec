using System.Runtime.InteropServices;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Writing;

/// <summary>What is left to do for a series.</summary>
internal enum SealStatus
{
    /// <summary>Nothing, until it changes.</summary>
    Done,

    /// <summary>Something that has to become stable first, or that another node does.</summary>
    Waiting,

    More,
}

/// <summary>
/// One step of the background work on a series in a cluster: moves causally stable writes and deletions into chunks, computes the
/// buckets that they change, and trims. Any holder may run it at any time; DESIGN.md explains why that is safe.
/// </summary>
internal sealed class Sealer
{
    /// <summary>Fewer writes are not worth rewriting a chunk.</summary>
    private const int WritesMin = 32;

    /// <summary>Increments of one timestamp replace each other's writes, so their own records have to start the
    /// work.</summary>
    private const int CounterRecordsMin = 64;

    private const int WritesPerStep = 2048;
    private const int DeletionsPerStep = 16;

    /// <summary>Work that has waited this long is taken over from the node that has claimed the series.</summary>
    private const long TakeoverMilliseconds = 30_000;

    /// <summary>Writes that are not stable after this time are taken as a sign that a node is away.</summary>
    private const long StalledMilliseconds = 5000;

    private readonly Series _series;
    private readonly Stamp _stable;

    private Sealer(Series series) => (_series, _stable) = (series, series.Call.StableThrough(series.Key));

    /// <summary>Runs a step, and replies with its <see cref="SealStatus"/>. Clients cannot call it.</summary>
    public static CommandSpec Command { get; } = new("TS.SEAL", 2, CommandFlags.Write, KeySpec.One, static (in call) =>
        Reply.Integer((int)(call.Keyspace.Holds(call.Args[1]) && call.Open(call.Args[1]) is var key && SeriesRecords.IsSeries(key) ? Run(new Series(key)) : SealStatus.Done)));

    private Key Key => _series.Key;

    private Rule[] Rules => Links.RulesOf(_series);

    public static SealStatus Run(Series series) => new Sealer(series).Run();

    private SealStatus Run()
    {
        bool hasLeftovers = !TryRemoveLeftovers();
        if (Rules.Length == 0)
        {
            Retention.Trim(_series);
            if (_series.Options.Retention > 0 && new CounterWriter(_series).Compact(Stamp.Zero))
            {
                return SealStatus.More;
            }
        }

        if (_series.Lanes.Count == 0 || !HasWork())
        {
            return hasLeftovers ? SealStatus.Waiting : SealStatus.Done;
        }

        if (_series.HeadsWritten <= _stable && (_series.Call.IsAlone || TryClaim()))
        {
            bool isCutShort = ApplyDeletions() || SealWrites();
            Retention.Trim(_series);
            if (CompactCounter() || isCutShort)
            {
                return SealStatus.More;
            }
        }

        bool hasMore = false;
        foreach (Rule rule in _stable.UnixMilliseconds < _series.Call.Now - StalledMilliseconds ? Rules : [])
        {
            hasMore |= new Downsampler(_series, rule, Retention.RuleFloor(_series)).CatchUp();
        }

        return hasMore ? SealStatus.More : SealStatus.Waiting;
    }

    private bool HasWork()
    {
        if (_series.Deletions.Count > 0 ||
            Key.CountOf(SeriesRecords.Writes) >= (_series.Call.IsAlone ? 1 : WritesMin) ||
            Key.CountOf(SeriesRecords.Counter) >= (_series.Call.IsAlone ? 1 : CounterRecordsMin))
        {
            return true;
        }

        if (Rules.Length == 0 || _series.EndOfWrites(reverse: false) is not { } first)
        {
            return Rules.Length > 0 && Retention.HasExpiredChunks(_series);
        }

        long sealedLast = _series.LastSealed?.Timestamp ?? long.MaxValue;
        return Retention.HasExpiredChunks(_series) || Array.Exists(Rules, rule => Math.Min(first, sealedLast) < rule.Buckets.FirstIn(_series.LastTimestamp) ||
            (rule.Aggregator == Aggregator.TimeWeighted && first <= sealedLast && sealedLast != long.MaxValue));
    }

    /// <returns>Whether more may be left.</returns>
    private bool CompactCounter()
    {
        var counter = new CounterWriter(_series);
        if (!_series.Call.IsAlone || _series.HasWrites)
        {
            return counter.Compact(_stable);
        }

        counter.Clear();
        return false;
    }

    /// <summary>A stable claim is exclusive: every other node has seen it, and all that they sealed before is here.</summary>
    private bool TryClaim()
    {
        bool isClaimed = Key.TryGet(SeriesRecords.Markers, [SeriesRecords.Claim], out ElementValue claim);
        if (isClaimed && claim.Dot.Origin == _series.Call.Origin)
        {
            return claim.Dot.Stamp <= _stable;
        }

        // A node that has crashed writes under a new origin.
        if (!isClaimed || claim.Dot.Origin.Node == _series.Call.Origin.Node ||
            Stamp.Max(claim.Dot.Stamp, WorkArose()).UnixMilliseconds < _stable.UnixMilliseconds - TakeoverMilliseconds)
        {
            Key.Put(SeriesRecords.Markers, [SeriesRecords.Claim], []);
        }

        return false;
    }

    /// <summary>A time by which the series had work.</summary>
    private Stamp WorkArose()
    {
        if (_series.Deletions.Count > 0)
        {
            return _series.Deletions.Min(static deletion => deletion.Written);
        }

        (Stamp newest, ElementCursor writes) = (Stamp.Zero, Key.Scan(SeriesRecords.Writes));
        for (int i = 0; i < WritesMin && writes.MoveNext(); i++)
        {
            newest = Stamp.Max(newest, writes.Value.Dot.Stamp);
        }

        return newest;
    }

    /// <returns>Whether it has applied any.</returns>
    private bool ApplyDeletions()
    {
        Deletion[] stable = [.. _series.Deletions.Where(deletion => deletion.Written <= _stable).Take(DeletionsPerStep)];
        foreach (Deletion deletion in stable)
        {
            new ChunkWriter(_series, deletion.Lane).Cut(deletion.From, deletion.To);
            Key.Remove(SeriesRecords.Markers, deletion.Name);
        }

        _series.Refresh();
        foreach (Deletion deletion in stable)
        {
            foreach (Rule rule in Rules)
            {
                new Downsampler(_series, rule, Math.Min(deletion.From, Retention.RuleFloor(_series))).AfterDeletion(deletion.From, deletion.To);
            }
        }

        return stable.Length > 0;
    }

    /// <returns>Whether more writes may be stable.</returns>
    private bool SealWrites()
    {
        (long sealedLast, long floor) = (_series.LastSealed?.Timestamp ?? Series.None, Retention.RuleFloor(_series));
        List<SampleWrite> writes = TakeStableWrites(out bool isCutShort);
        List<Sample> samples = [];
        foreach (SampleWrite write in writes)
        {
            if (samples.Count > 0 && samples[^1].Timestamp == write.Timestamp)
            {
                samples[^1] = samples[^1] with { Value = write.ApplyTo(samples[^1].Value, _series) };
                continue;
            }

            Sample? old = write.Timestamp > sealedLast ? null : new SampleCursor(_series, write.Timestamp, write.Timestamp, sealedOnly: true).Next();
            samples.Add(new Sample(write.Timestamp, write.ApplyTo(old?.Value, _series)));
        }

        new ChunkWriter(_series, _series.Lanes[^1]).Upsert(CollectionsMarshal.AsSpan(samples));
        foreach (Rule rule in writes.Count > 0 ? Rules : [])
        {
            IEnumerable<long> timestamps = writes
                .Where(write => write.Timestamp >= rule.From || write.Dot.Stamp > rule.Created)
                .Select(static write => write.Timestamp);
            new Downsampler(_series, rule, floor).AfterWrites(timestamps, writes[^1].Timestamp > sealedLast ? sealedLast : Series.None);
        }

        return isCutShort && writes.Count > 0;
    }

    /// <summary>Removes stable writes. One stays if an earlier write of its timestamp does, or if a deletion would hide it in a chunk.</summary>
    private List<SampleWrite> TakeStableWrites(out bool isCutShort)
    {
        List<SampleWrite> taken = [];
        (long blocked, int seen) = (Series.None, 0);
        for (ElementCursor walk = Key.Scan(SeriesRecords.Writes); seen < WritesPerStep && walk.MoveNext(); seen++)
        {
            var write = SampleWrite.At(walk);
            if (write.Timestamp == blocked || walk.Value.Dot.Stamp > _stable || IsInDeletedRange(write.Timestamp))
            {
                blocked = write.Timestamp;
                continue;
            }

            taken.Add(write);
            Key.RemoveAt(SeriesRecords.Writes, walk);
        }

        isCutShort = seen == WritesPerStep;
        return taken;
    }

    private bool IsInDeletedRange(long timestamp) => _series.Deletions.Exists(deletion => deletion.Covers(timestamp));

    /// <summary>Removes chunks that were sealed while another node deleted the series, and the unused heads of concurrent creations.</summary>
    /// <returns>False if some are not stable yet.</returns>
    private bool TryRemoveLeftovers()
    {
        HashSet<Dot> used = [];
        bool isDone = true;
        for (byte[] from = []; Key.Scan(SeriesRecords.Chunks, from) is var walk && walk.MoveNext();)
        {
            Dot lane = SeriesRecords.ReadDot(walk.Element);
            from = SeriesRecords.LaneEnd(lane);
            used.Add(lane);
            if (!_series.Lanes.Contains(lane))
            {
                bool isStable = walk.Value.Dot.Stamp <= _stable;
                isDone &= isStable;
                if (isStable)
                {
                    new ChunkWriter(_series, lane).RemoveWhole(0, long.MaxValue);
                }
            }
        }

        if (_series.Lanes.Count > 1)
        {
            used.UnionWith(_series.Counter.UsedLanes());
        }

        foreach (Dot lane in _series.Lanes.SkipLast(1).Except(used).ToArray())
        {
            if (_series.HeadsWritten > _stable)
            {
                return false;
            }

            _series.Lanes.Remove(lane);
            Key.Remove(SeriesRecords.Metadata, SeriesRecords.HeadName(lane));
        }

        return isDone;
    }
}
