using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Http.WebConsole;

/// <summary>How the node fared in the last quarter of an hour, for who looks after something has happened.</summary>
internal sealed class LoadHistory(INodeStatistics statistics, ICommandStatistics commands, TimeProvider time)
{
    private const int SecondsEach = 5;
    private const int SamplesMax = 15 * 60 / SecondsEach;

    private readonly Queue<LoadSample> _samples = new();
    private ILatencyProfile? _calls;
    private long _seconds;

    /// <summary>The oldest first.</summary>
    public LoadSample[] Read()
    {
        lock (_samples)
        {
            return [.. _samples];
        }
    }

    /// <summary>A second has passed.</summary>
    public void Tick()
    {
        lock (_samples)
        {
            if (_seconds++ % SecondsEach != 0)
            {
                return;
            }

            _samples.Enqueue(new LoadSample(
                time.GetUtcNow().ToUnixTimeMilliseconds(), Math.Round(statistics.CommandsPerSecond),
                TakeCalls().Microseconds(99), statistics.Read("resident_bytes"), statistics.Read("store_bytes")));
            if (_samples.Count > SamplesMax)
            {
                _samples.Dequeue();
            }
        }
    }

    /// <summary>The calls since the last sample; CONFIG RESETSTAT may have set counts back.</summary>
    private ILatencyProfile TakeCalls()
    {
        ILatencyProfile? before = _calls;
        _calls = commands.ReadLatency(command: null);
        return before is null ? _calls : _calls.Since(before);
    }
}

/// <summary>Some seconds of a node.</summary>
/// <param name="At">When they ended, in milliseconds since 1970.</param>
/// <param name="Commands">Commands a second.</param>
/// <param name="LatencyMicroseconds">The time within which 99 % of them ended.</param>
/// <param name="MemoryBytes">Data in memory.</param>
/// <param name="StoreBytes">Data on disk.</param>
internal sealed record LoadSample(long At, double Commands, double LatencyMicroseconds, long MemoryBytes, long StoreBytes);
