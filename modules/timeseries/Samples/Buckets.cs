namespace Marekvs.Modules.TimeSeries.Samples;

/// <summary>Divides time into intervals of one duration, of which one starts at the alignment.</summary>
internal readonly record struct Buckets(long Duration, long Alignment)
{
    /// <summary>The start of a timestamp's bucket. That of the first bucket may be negative.</summary>
    public long StartOf(long timestamp)
    {
        long offset = (timestamp - Alignment) % Duration;
        return timestamp - (offset < 0 ? offset + Duration : offset);
    }

    /// <summary>The first timestamp in the same bucket.</summary>
    public long FirstIn(long timestamp) => Math.Max(0, StartOf(timestamp));

    /// <summary>The last timestamp in the same bucket.</summary>
    public long LastIn(long timestamp) => Add(StartOf(timestamp), Duration - 1);

    /// <summary>The start of the next bucket, or the greatest timestamp.</summary>
    public long EndOf(long timestamp) => Add(StartOf(timestamp), Duration);

    /// <summary>Adds a duration without overflow.</summary>
    public static long Add(long timestamp, long duration) => timestamp > long.MaxValue - duration ? long.MaxValue : timestamp + duration;
}
