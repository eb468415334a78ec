using Marekvs.Host.Builtins;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Diagnostics;

/// <summary>How the node fared in the last quarter of an hour, for who looks after something has happened.</summary>
internal sealed class LoadHistory(ServerContext server)
{
    private const int SecondsEach = 5;
    private const int SamplesMax = 15 * 60 / SecondsEach;

    private readonly Queue<LoadSample> _samples = new();
    private long[] _calls = LatencyHistogram.Sum([]);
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
    public void Tick(Rates rates, KeyspaceStatistics keyspace)
    {
        lock (_samples)
        {
            if (_seconds++ % SecondsEach != 0)
            {
                return;
            }

            _samples.Enqueue(new LoadSample(
                server.Time.GetUtcNow().ToUnixTimeMilliseconds(), Math.Round(rates.Commands),
                TakeCalls().Microseconds(99), keyspace.ResidentBytes, keyspace.StoreBytes));
            if (_samples.Count > SamplesMax)
            {
                _samples.Dequeue();
            }
        }
    }

    /// <summary>The calls since the last sample; CONFIG RESETSTAT may have set counts back.</summary>
    private LatencyProfile TakeCalls()
    {
        long[] before = _calls;
        _calls = LatencyHistogram.Sum(server.Table.All.Select(static entry => entry.Durations));
        return new LatencyProfile(
            [.. _calls.Zip(before, static (now, then) => Math.Max(0, now - then))], 1e9 / server.Time.TimestampFrequency);
    }
}

/// <summary>Some seconds of a node.</summary>
/// <param name="At">When they ended, in milliseconds since 1970.</param>
/// <param name="Commands">Commands a second.</param>
/// <param name="LatencyMicroseconds">The time within which 99 % of them ended.</param>
/// <param name="MemoryBytes">Data in memory.</param>
/// <param name="StoreBytes">Data on disk.</param>
internal sealed record LoadSample(long At, double Commands, double LatencyMicroseconds, long MemoryBytes, long StoreBytes);
