using Marekvs.Abstractions;
using Marekvs.Host.Connections;
using Marekvs.Host.State;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

/// <summary>
/// Looks at the node every second, for what only shows over time: rates, the peak of memory, and how the last
/// checkpoint ended.
/// </summary>
internal sealed class RateSampler(ClientRegistry clients, NodeKeyspace data, TimeProvider time) : IDisposable
{
    private const int SamplesMax = 4;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private ITimer? _timer;
    private readonly Queue<Sample> _samples = new();
    private volatile Rates _rates = new(0, 0, 0);
    private readonly Lock _peakLock = new();
    private (long Bytes, DateTimeOffset At) _peak;
    private long _checkpoints;
    private long _checkpointFailures;
    private long _failuresInRow;

    /// <summary>Per second, over the last seconds.</summary>
    public Rates Rates => _rates;

    public long MemoryPeak => LookAtMemory().Bytes;

    public DateTimeOffset MemoryPeakAt => LookAtMemory().At;

    /// <summary>Checkpoints that failed since the last one that did not.</summary>
    public long CheckpointFailuresInRow => Volatile.Read(ref _failuresInRow);

    /// <summary>Begins to look, once the data is open.</summary>
    public void Start()
    {
        _samples.Enqueue(Measure());
        _timer = time.CreateTimer(static s => ((RateSampler)s!).Look(), this, Interval, Interval);
    }

    public void Dispose() => _timer?.Dispose();

    private void Look()
    {
        lock (_samples)
        {
            Sample now = Measure();
            Sample oldest = _samples.Peek();
            double seconds = time.GetElapsedTime(oldest.At, now.At).TotalSeconds;
            _rates = seconds <= 0 ? _rates : new Rates(
                Rate(oldest.Commands, now.Commands, seconds),
                Rate(oldest.InputBytes, now.InputBytes, seconds),
                Rate(oldest.OutputBytes, now.OutputBytes, seconds));
            _samples.Enqueue(now);
            if (_samples.Count > SamplesMax)
            {
                _samples.Dequeue();
            }
        }

        LookAtMemory();
        KeyspaceStatistics keyspace = data.Keyspace.Statistics;
        if (keyspace.CheckpointFailures != _checkpointFailures || keyspace.Checkpoints != _checkpoints)
        {
            long before = keyspace.Checkpoints == _checkpoints ? _failuresInRow : 0;
            Volatile.Write(ref _failuresInRow, before + keyspace.CheckpointFailures - _checkpointFailures);
            if (keyspace.Checkpoints != _checkpoints)
            {
                clients.CallTimes.AddEvent("checkpoint", keyspace.LastCheckpointMilliseconds);
            }

            (_checkpoints, _checkpointFailures) = (keyspace.Checkpoints, keyspace.CheckpointFailures);
        }
    }

    private (long Bytes, DateTimeOffset At) LookAtMemory()
    {
        long used = HeapRoom.OfProcess.Used;
        lock (_peakLock)
        {
            return _peak = used > _peak.Bytes ? (used, time.GetUtcNow()) : _peak;
        }
    }

    // CONFIG RESETSTAT sets figures back; a rate is never negative.
    private static double Rate(long before, long now, double seconds) => Math.Max(0, now - before) / seconds;

    private Sample Measure()
    {
        ServerStatistics statistics = clients.Statistics;
        return new Sample(
            time.GetTimestamp(), statistics.CommandsProcessed, statistics.InputBytes, statistics.OutputBytes);
    }

    private readonly record struct Sample(long At, long Commands, long InputBytes, long OutputBytes);
}

/// <summary>What happens per second.</summary>
internal sealed record Rates(double Commands, double InputBytes, double OutputBytes);
