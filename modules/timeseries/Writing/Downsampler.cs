using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Writing;

/// <summary>Brings buckets of a rule's destination up to date. Each is computed anew and overwritten, so repeating that counts nothing twice.
/// The bucket of the source's last sample is open, and is not written.</summary>
/// <param name="source">The source.</param>
/// <param name="rule">The rule.</param>
/// <param name="floor">Buckets that end before it may lack samples, and are left alone.</param>
internal sealed class Downsampler(Series source, Rule rule, long floor)
{
    /// <summary>The buckets that one call of <see cref="CatchUp"/> writes.</summary>
    private const int CatchUpBuckets = 256;

    private SeriesWriter? _destination;
    private bool _isOpened;

    /// <summary>The first timestamp of the open bucket.</summary>
    private long Open => rule.Buckets.FirstIn(Math.Max(0, source.LastTimestamp));

    /// <summary>Null if the rule does not hold.</summary>
    private SeriesWriter? Destination
    {
        get
        {
            if (!_isOpened)
            {
                (_isOpened, _destination) = (true, Links.DestinationOf(source, rule) is { } series ? new SeriesWriter(series) : null);
            }

            return _destination;
        }
    }

    /// <summary>Follows a client's write. A destination on other nodes is left to the <see cref="Sealer"/>, so that the client does not wait.</summary>
    public static void AfterAdd(Series source, Rule rule, long timestamp, long previousLast)
    {
        if (timestamp <= previousLast && rule.From > rule.Buckets.FirstIn(timestamp) && rule.From <= rule.Buckets.LastIn(timestamp))
        {
            source.PutRule(rule = rule with { From = rule.Buckets.FirstIn(timestamp) });
        }

        if (source.Call.Holds(rule.Destination))
        {
            new Downsampler(source, rule, Math.Min(source.Floor, previousLast)).AfterWrites([timestamp], timestamp > previousLast ? previousLast : Series.None);
        }
    }

    /// <summary>The same for a TS.DEL.</summary>
    public static void AfterDelete(Series source, Rule rule, long from, long to)
    {
        if (rule.From - 1 > source.LastTimestamp)
        {
            source.PutRule(rule = rule with { From = source.LastTimestamp + 1 });
        }

        if (source.Call.Holds(rule.Destination))
        {
            new Downsampler(source, rule, Math.Min(from, source.Floor)).AfterDeletion(from, to);
        }
    }

    /// <param name="timestamps">Those of the written samples, in ascending order.</param>
    /// <param name="previousLast">The last timestamp before these writes, whose bucket they may have closed.</param>
    public void AfterWrites(IEnumerable<long> timestamps, long previousLast)
    {
        SortedSet<long> buckets = previousLast >= rule.From ? [rule.Buckets.FirstIn(previousLast)] : [];
        foreach (IGrouping<long, long> bucket in timestamps.GroupBy(rule.Buckets.FirstIn))
        {
            buckets.Add(bucket.Key);
            buckets.UnionWith(NeighboursOf(bucket.First(), bucket.Last()));
        }

        foreach (long bucket in buckets)
        {
            Update(bucket);
        }
    }

    /// <summary>Rebuilds the buckets of a deleted range from the samples that remain. If the last sample is gone, an earlier bucket is open again.</summary>
    public void AfterDeletion(long from, long to)
    {
        if (Destination is not { } destination)
        {
            return;
        }

        (long next, long last) = (rule.Buckets.FirstIn(from), rule.Buckets.LastIn(to));
        next = source.LastTimestamp == Series.None ? next : Math.Min(next, Open);
        while (source.First(next, Math.Min(last, Open - 1)) is { Timestamp: long timestamp })
        {
            destination.Delete(next, rule.Buckets.FirstIn(timestamp) - 1);
            Update(timestamp);
            next = rule.Buckets.EndOf(timestamp);
        }

        destination.Delete(next, last);
        foreach (long bucket in NeighboursOf(from, to))
        {
            Update(bucket);
        }
    }

    /// <summary>Writes the closed buckets after the destination's last sample, while the writes of the source cannot become stable.</summary>
    /// <returns>Whether more are left.</returns>
    public bool CatchUp()
    {
        long next = Math.Max(rule.From, source.LastSealed?.Timestamp ?? 0);
        if (next >= Open || Destination is not { Series.LastTimestamp: long written })
        {
            return false;
        }

        next = written == Series.None ? next : Math.Max(next, rule.Buckets.EndOf(written));
        int left = CatchUpBuckets;
        for (; left > 0 && source.First(next, Open - 1) is { Timestamp: long timestamp }; next = rule.Buckets.EndOf(timestamp))
        {
            left -= Update(timestamp) ? 1 : 0;
        }

        return left == 0;
    }

    /// <summary>The buckets whose time-weighted average depends on the samples of a range.</summary>
    private IEnumerable<long> NeighboursOf(long from, long to)
    {
        if (rule.Aggregator != Aggregator.TimeWeighted)
        {
            yield break;
        }

        if (RuleBucket.FirstNumber(source.Read(rule.From, from - 1, reverse: true)) is { } before)
        {
            yield return rule.Buckets.FirstIn(before.Timestamp);
        }

        if (to < long.MaxValue && RuleBucket.FirstNumber(source.Read(to + 1, long.MaxValue)) is { } after && after.Timestamp >= rule.From)
        {
            yield return rule.Buckets.FirstIn(after.Timestamp);
        }
    }

    /// <returns>Whether a sample was written.</returns>
    private bool Update(long timestamp)
    {
        if (timestamp >= Open || rule.Buckets.LastIn(timestamp) < floor || Destination is not { } destination)
        {
            return false;
        }

        var bucket = new RuleBucket(source, rule, timestamp);
        if (bucket.Result is not { } result)
        {
            destination.Delete(bucket.Start, bucket.Start);
            return false;
        }

        bool isNew = result.Timestamp > destination.Series.LastTimestamp;
        bool isWritten = destination.Replace(result);
        if (isNew)
        {
            source.Call.Notify(KeyspaceEvents.Module, "ts.add:dest", rule.Destination);
        }

        return isWritten;
    }
}
