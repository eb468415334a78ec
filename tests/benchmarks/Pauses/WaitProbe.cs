using Marekvs.Testing;

namespace Marekvs.Benchmarks.Pauses;

/// <summary>A client that sends a GET every millisecond, to keys in all lock shards, and records how long each takes.</summary>
internal sealed class WaitProbe : IDisposable
{
    private const int Keys = 64;

    private readonly Lock _lock = new();
    private readonly Task _loop;
    private List<double> _milliseconds = [];
    private volatile bool _isDisposed;

    public WaitProbe(RespClient client) =>
        _loop = Task.Factory.StartNew(() => Run(client), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>The waits, in milliseconds, from the last call until a task has completed.</summary>
    public async Task<List<double>> TakeAsync(Task until)
    {
        await until;
        await Eventually.HoldsAsync("the probe is answered", () => _milliseconds.Count > 0);
        lock (_lock)
        {
            (List<double> taken, _milliseconds) = (_milliseconds, []);
            return taken;
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _loop.Wait();
    }

    private void Run(RespClient client)
    {
        using var pause = new ManualResetEventSlim(initialState: false, spinCount: 0);
        for (int i = 0; !_isDisposed; i++)
        {
            long sent = TimeProvider.System.GetTimestamp();
            client.Call("GET", $"probe{i % Keys}");
            double milliseconds = TimeProvider.System.GetElapsedTime(sent).TotalMilliseconds;
            lock (_lock)
            {
                _milliseconds.Add(milliseconds);
            }

            // Without a pause, the probe and the socket thread would take two cores and measure the scheduler.
            pause.Wait(1);
        }
    }
}
