namespace Marekvs.Abstractions.Services;

/// <summary>The calls of a command that were slow, whether the log still has them or not.</summary>
/// <param name="Count">How many.</param>
/// <param name="Microseconds">How long they took together.</param>
/// <param name="MicrosecondsMax">The longest.</param>
public sealed record SlowCalls(long Count, long Microseconds, long MicrosecondsMax)
{
    /// <summary>No calls.</summary>
    public static SlowCalls None { get; } = new(0, 0, 0);

    /// <summary>The calls of both.</summary>
    public static SlowCalls Sum(SlowCalls one, SlowCalls other) => new(
        one.Count + other.Count,
        one.Microseconds + other.Microseconds,
        Math.Max(one.MicrosecondsMax, other.MicrosecondsMax));
}
