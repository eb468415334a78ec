using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Diagnostics;

/// <summary>One search for the keys that cost most, from HOTKEYS START until it is stopped or its time is up.</summary>
internal sealed class HotKeySearch : IKeyCostObserver
{
    private readonly Lock _lock = new();
    private readonly HeavyHitters _byTime = new(Limits.HotKeysFollowedMax);
    private readonly HeavyHitters _byBytes = new(Limits.HotKeysFollowedMax);
    private readonly HotKeyOptions _options;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly IKeyCostFeed _costs;
    private readonly DateTimeOffset _startedAt;
    private readonly Reading _start;
    private readonly ITimer _timer;
    private volatile Reading? _end;
    private CallCost _all;
    private CallCost _selected;
    private CallCost _sampled;

    /// <summary>Begins to search.</summary>
    /// <param name="options">What is looked for.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">Chooses samples; used by nobody else.</param>
    /// <param name="costs">Reports calls until the search stops.</param>
    public HotKeySearch(HotKeyOptions options, TimeProvider time, Random random, IKeyCostFeed costs)
    {
        (_options, _time, _random, _costs) = (options, time, random, costs);
        (_startedAt, _start) = (time.GetUtcNow(), ReadClocks());
        costs.Subscribe(this);
        lock (_lock)
        {
            _timer = time.CreateTimer(_ => Stop(), null, options.Duration, Timeout.InfiniteTimeSpan);
        }
    }

    public bool IsActive => _end is null;

    /// <summary>Shares a call out among its keys. It belongs to the selected slots when one of them does.</summary>
    public void Add(CommandArgs args, List<int> keys, CallCost cost)
    {
        lock (_lock)
        {
            if (!IsActive)
            {
                return;
            }

            bool isSampled = _random.Next(_options.SampleRatio) == 0;
            bool isSelected = false;
            foreach (int key in keys)
            {
                bool counts = _options.Slots?.Contains(KeyAddress.SlotOf(args[key])) ?? true;
                isSelected |= counts;
                if (counts && isSampled)
                {
                    Weigh(args[key], cost.Nanoseconds / keys.Count, cost.Bytes / keys.Count);
                }
            }

            _all += cost;
            _selected += isSelected ? cost : default;
            _sampled += isSelected && isSampled ? cost : default;
        }
    }

    /// <summary>Ends the search; what it has found stays.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _end ??= ReadClocks();
            _timer.Dispose();
        }

        _costs.Unsubscribe(this);
    }

    public HotKeyReport Report()
    {
        lock (_lock)
        {
            Reading end = _end ?? ReadClocks();
            return new HotKeyReport(_options, IsActive, _all, _selected, _sampled)
            {
                StartedAt = _startedAt,
                Duration = _time.GetElapsedTime(_start.Timestamp, end.Timestamp),
                UserTime = end.Processor.UserTime - _start.Processor.UserTime,
                SystemTime = end.Processor.PrivilegedTime - _start.Processor.PrivilegedTime,
                ByMicroseconds = _byTime.Top(_options.Count).ConvertAll(key => (key.Name, key.Weight / 1000)),
                ByBytes = _byBytes.Top(_options.Count),
            };
        }
    }

    private void Weigh(ReadOnlySpan<byte> key, long nanoseconds, long bytes)
    {
        if (_options.ByTime)
        {
            _byTime.Add(key, nanoseconds);
        }

        if (_options.ByBytes)
        {
            _byBytes.Add(key, bytes);
        }
    }

    private Reading ReadClocks() => new(_time.GetTimestamp(), Environment.CpuUsage);

    private sealed record Reading(long Timestamp, Environment.ProcessCpuUsage Processor);
}
