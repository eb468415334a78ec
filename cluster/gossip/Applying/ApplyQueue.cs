using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Applying;

/// <summary>The unfinished jobs of one lane of one peer. They run, and are completed, in the order of their messages.</summary>
/// <remarks>Only <see cref="Step"/> is called by apply threads, and by one at a time.</remarks>
/// <param name="replica">This node.</param>
/// <param name="schedule">Has <see cref="Step"/> called until it returns false; null to run all jobs on the calling thread.</param>
/// <param name="inlineBytes">The largest message whose work is tried on the protocol thread.</param>
internal sealed class ApplyQueue(IReplica replica, Action<ApplyQueue>? schedule = null, int inlineBytes = 0)
{
    private readonly Queue<Posted> _posted = new();
    private readonly ConcurrentQueue<Posted> _runnable = new();
    private int _runnableCount;

    /// <summary>Dequeued before its first step: after a peek, a concurrent queue retains its finished items, and so their messages.</summary>
    private Posted? _running;

    public bool IsIdle => _posted.Count == 0;

    public int Count => _posted.Count;

    /// <summary>The size of the messages whose jobs are unfinished.</summary>
    public long Bytes { get; private set; }

    /// <summary>The message that is being handled.</summary>
    public byte[] Message { get; set; } = [];

    /// <summary>Makes bytes outlive the handler, without a copy if they are a part of <see cref="Message"/>.</summary>
    public ReadOnlyMemory<byte> Retain(ReadOnlySpan<byte> bytes) =>
        Message.AsSpan().Overlaps(bytes, out int offset) ? Message.AsMemory(offset, bytes.Length) : bytes.ToArray();

    /// <summary>Adds a job, and completes it at once if it can.</summary>
    public void Post(ApplyJob job, long now)
    {
        var posted = new Posted(job, Message.Length) { IsDone = job.Step is null };
        if (IsIdle && job.Inline is { } inline && Message.Length <= inlineBytes)
        {
            posted.Run(inline);
        }

        while (schedule is null && !posted.IsDone)
        {
            posted.Run(job.Step!);
        }

        // In this order, a failed allocation leaves no job that is awaited but never run.
        bool needsThread = !posted.IsDone;
        _posted.EnsureCapacity(_posted.Count + 1);
        if (needsThread)
        {
            _runnable.Enqueue(posted);
        }

        _posted.Enqueue(posted);
        Bytes += posted.Bytes;
        if (needsThread && Interlocked.Increment(ref _runnableCount) == 1)
        {
            schedule!(this);
        }

        Complete(now);
    }

    /// <summary>Does one step of the oldest job that has work left.</summary>
    /// <param name="isJobDone">Whether the protocol thread has something to complete now.</param>
    /// <returns>Whether there is more work.</returns>
    public bool Step(out bool isJobDone)
    {
        if (_running is null)
        {
            _runnable.TryDequeue(out _running);
        }

        _running!.Run(_running.Job.Step!);
        isJobDone = _running.IsDone;
        _running = isJobDone ? null : _running;
        return !isJobDone || Interlocked.Decrement(ref _runnableCount) > 0;
    }

    /// <summary>Completes the jobs that are done, and rethrows what their work has thrown.</summary>
    public void Complete(long now)
    {
        while (_posted.TryPeek(out Posted? posted) && posted.IsDone && posted.Job.IsReady?.Invoke() != false)
        {
            using ApplyPause pause = posted.Job.NeedsPause ? new ApplyPause(replica, posted.Job.LocksAll) : default;
            if (posted.Job.NeedsPause && !pause.IsHeld)
            {
                return;
            }

            Bytes -= _posted.Dequeue().Bytes;
            posted.Complete(now);
        }
    }

    /// <summary>The connection has ended. Work goes on, but the protocols do not learn its result.</summary>
    public void Abandon()
    {
        foreach (Posted posted in _posted)
        {
            posted.IsAbandoned = true;
        }
    }

    private sealed class Posted(ApplyJob job, int bytes)
    {
        private Exception? _failure;

        public ApplyJob Job => job;

        public int Bytes => bytes;

        public bool IsAbandoned { get; set; }

        public bool IsDone
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }

        public void Run(Func<bool> work)
        {
            try
            {
                IsDone = work();
            }
#pragma warning disable CA1031 // It is rethrown on the protocol thread.
            catch (Exception e)
#pragma warning restore CA1031
            {
                _failure = e;
                IsDone = true;
            }
        }

        public void Complete(long now)
        {
            try
            {
                // An invalid message of an earlier connection must not end the current one.
                if (_failure is not null && !(IsAbandoned && _failure is RecordFormatException))
                {
                    ExceptionDispatchInfo.Throw(_failure);
                }

                if (!IsAbandoned)
                {
                    job.Complete(now);
                }
            }
            finally
            {
                job.Release?.Invoke();
            }
        }
    }
}
