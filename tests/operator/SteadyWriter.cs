using System.Collections.Concurrent;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

/// <summary>A client that sets one new key after the other, to its own name, until it is disposed.</summary>
internal sealed class SteadyWriter : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeProvider Time = TimeProvider.System;

    private readonly ManualResetEventSlim _stop = new(false, spinCount: 0);
    private readonly List<double> _milliseconds = [];
    private readonly List<string> _errors = [];
    private readonly Task _writing;

    /// <param name="client">Is disposed with it.</param>
    /// <param name="acknowledged">Gets the keys for which the answer was OK.</param>
    public SteadyWriter(RespClient client, ConcurrentQueue<string> acknowledged) => _writing = Task.Factory.StartNew(
        () => Write(client, acknowledged), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async ValueTask DisposeAsync()
    {
        _stop.Set();
        await _writing;
        _stop.Dispose();
        _milliseconds.Sort();
        Console.WriteLine(
            $"--- {_milliseconds.Count} writes, {_errors.Count} refused; median {Percentile(50):F1} ms, 99% {Percentile(99):F1} ms, " +
            $"longest {Percentile(100):F1} ms {string.Join("; ", _errors.Distinct())}");
    }

    private void Write(RespClient client, ConcurrentQueue<string> acknowledged)
    {
        using RespClient owned = client;
        do
        {
            string key = $"steady:{_milliseconds.Count}";
            long start = Time.GetTimestamp();
            RespReply reply = client.Call("SET", key, key);
            _milliseconds.Add(Time.GetElapsedTime(start).TotalMilliseconds);
            if (reply.IsError)
            {
                _errors.Add(reply.Text);
            }
            else
            {
                acknowledged.Enqueue(key);
            }
        }
        while (!_stop.Wait(Pause));
    }

    private double Percentile(int percent) => _milliseconds[(_milliseconds.Count - 1) * percent / 100];
}
