using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Applying;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>Runs the jobs of <see cref="ApplyQueue"/>s, which take turns job by job. Threads start when they are first needed.</summary>
/// <param name="wake">Called after each job.</param>
internal sealed class ApplyThreads(Action wake) : IDisposable
{
    private readonly Queue<ApplyQueue> _ready = new(Limits.ApplyThreadsMax);
    private readonly List<Thread> _threads = [];
    private int _idle;
    private volatile bool _isStopping;

    public void Schedule(ApplyQueue queue)
    {
        lock (_ready)
        {
            _ready.Enqueue(queue);
            Monitor.Pulse(_ready);
            if (_ready.Count > _idle && _threads.Count < Limits.ApplyThreadsMax)
            {
                var thread = new Thread(() => OutOfMemoryGuard.Run(Run)) { IsBackground = true, Name = $"apply-{_threads.Count}" };
                thread.Start();
                _threads.Add(thread);
            }
        }
    }

    /// <summary>Waits for the steps in progress, because the store closes next. The rest is unacknowledged, so peers resend it.</summary>
    public void Dispose()
    {
        lock (_ready)
        {
            _isStopping = true;
            Monitor.PulseAll(_ready);
        }

        _threads.ForEach(static thread => thread.Join());
    }

    private void Run()
    {
        for (ApplyQueue? queue = Next(unfinished: null); queue is not null;)
        {
            bool hasMore = queue.Step(out bool isJobDone);
            if (isJobDone || _isStopping)
            {
                // A failed allocation must not lose the queue.
                OutOfMemoryGuard.Run(wake);
                queue = Next(hasMore ? queue : null);
            }
        }
    }

    private ApplyQueue? Next(ApplyQueue? unfinished)
    {
        lock (_ready)
        {
            if (unfinished is not null)
            {
                _ready.Enqueue(unfinished);
            }

            while (!_isStopping && _ready.Count == 0)
            {
                _idle++;
                Monitor.Wait(_ready);
                _idle--;
            }

            return _isStopping ? null : _ready.Dequeue();
        }
    }
}
