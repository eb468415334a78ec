using System.Collections.Concurrent;
using Marekvs.Abstractions;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>Reads for the comparisons with all peers, and lists copies, in turn. The readers of the store are left to clients:
/// many peers would take them all, each for as long as a partition is large.</summary>
internal sealed class ComparisonThread : IDisposable
{
    private readonly BlockingCollection<Task> _reads = [];
    private readonly Thread _thread;

    /// <param name="complaints">Hears of failures.</param>
    /// <param name="wake">Called after each read.</param>
    public ComparisonThread(Complaints complaints, Action wake) =>
        _thread = new Thread(() => OutOfMemoryGuard.Run(() => Run(complaints, wake))) { IsBackground = true, Name = "comparisons" };

    public void Start() => _thread.Start();

    /// <summary>See <see cref="AntiEntropy.BackgroundReader"/>.</summary>
    public Task Read(Action read)
    {
        var task = new Task(read);
        _reads.Add(task);
        return task;
    }

    /// <summary>Waits for what is being read: the store closes next.</summary>
    public void Dispose()
    {
        _reads.CompleteAdding();
        if (_thread.IsAlive)
        {
            _thread.Join();
        }

        _reads.Dispose();
    }

    private void Run(Complaints complaints, Action wake)
    {
        foreach (Task read in _reads.GetConsumingEnumerable())
        {
            read.RunSynchronously(TaskScheduler.Default);
            if (read.Exception?.InnerException is { } failure)
            {
                complaints.Tell("A partition scan is delayed: this node's data could not be read", failure.Message);
            }

            wake();
        }
    }
}
