namespace Marekvs.Storage.Engine;

/// <summary>
/// The 32 bits by which keys are put in order. Times count from the start of the node and wrap around.
/// <code>
/// by recency:    hundredths of a second at the last use or change
/// by frequency:  seconds at the last use, 24 bits | frequency u8
/// by deadline:   unix seconds
/// </code>
/// </summary>
/// <remarks>A frequency is a counter that rises the less readily the higher it is (Morris, "Counting Large Numbers of
/// Events in Small Registers", 1978), on the scale that OBJECT FREQ has in Redis.</remarks>
internal sealed class UsageMarks(EvictionOptions options, DeadlineClock clock)
{
    /// <summary>Keys that have been idle for longer, or nobody knows how long, count as so old.</summary>
    public const long IdleMillisecondsMax = 30 * TimeSpan.MillisecondsPerDay;

    /// <summary>New keys begin above those that have fallen out of use.</summary>
    public const int FirstFrequency = 5;

    private const int TickMilliseconds = 10;
    private const int FrequencyBits = 8;
    private const int SecondsBits = 24;

    public EvictionOptions Options => options;

    public EvictionOrder Order { get; } = options.Policy.Order;

    private long Seconds => clock.ElapsedMilliseconds / 1000;

    /// <summary>The mark of a key that had none.</summary>
    public uint First(long deadline, long idleMilliseconds = 0) => Order switch
    {
        EvictionOrder.LeastFrequentlyUsed => OfFrequency(FirstFrequency),
        EvictionOrder.NearestDeadline => (uint)Math.Clamp(deadline / 1000, 0, uint.MaxValue),
        _ => OfIdleTime(idleMilliseconds),
    };

    /// <summary>The mark by which an unlisted key is ranked.</summary>
    public uint Unlisted(long deadline) => Order == EvictionOrder.LeastFrequentlyUsed ? OfFrequency(0) : First(deadline, IdleMillisecondsMax);

    public uint Changed(uint mark, long deadline) => Order == EvictionOrder.LeastFrequentlyUsed ? mark : First(deadline);

    public uint Used(uint mark, Random random, int count = 1) => Order switch
    {
        EvictionOrder.LeastRecentlyUsed => OfIdleTime(0),
        EvictionOrder.LeastFrequentlyUsed => OfFrequency(Raise(FrequencyIn(mark), count, random)),
        _ => mark,
    };

    /// <summary>The higher, the sooner a key goes.</summary>
    public long Rank(uint mark, Random random) => Order switch
    {
        EvictionOrder.LeastFrequentlyUsed => IdleSecondsIn(mark, Seconds) - ((long)FrequencyIn(mark) << SecondsBits),
        EvictionOrder.NearestDeadline => -mark,
        EvictionOrder.Random => random.Next(),
        _ => OfIdleTime(0) - mark,
    };

    public uint OfIdleTime(long milliseconds) =>
        (uint)((clock.ElapsedMilliseconds - Math.Clamp(milliseconds, 0, IdleMillisecondsMax)) / TickMilliseconds);

    public uint OfFrequency(int frequency) => ((uint)Seconds << FrequencyBits) | (byte)frequency;

    public int FrequencyIn(uint mark)
    {
        long now = Seconds;
        long minutes = (now / 60) - ((now - IdleSecondsIn(mark, now)) / 60);
        return (int)Math.Max(0, (byte)mark - (options.DecayMinutes == 0 ? 0 : minutes / options.DecayMinutes));
    }

    private static long IdleSecondsIn(uint mark, long now) => (now - (mark >> FrequencyBits)) & ((1 << SecondsBits) - 1);

    private int Raise(int frequency, int count, Random random)
    {
        for (; count > 0 && frequency < byte.MaxValue; count--)
        {
            long odds = Math.Max(0L, frequency - FirstFrequency) * options.LogFactor;
            frequency += random.NextDouble() * (odds + 1) < 1 ? 1 : 0;
        }

        return frequency;
    }
}
