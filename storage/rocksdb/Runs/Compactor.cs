using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Runs the merges that the policy chooses, on threads that end when there are none.</summary>
internal sealed class Compactor(RunTable table, RunSettings settings, ILogger logger) : IDisposable
{
    /// <summary>Obsolete files are deleted once they take one in this many bytes of the store, or as much as a range.</summary>
    private const int ObsoleteShare = 16;

    private readonly object _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Merge> _running = [];

    // Their inputs are left alone until the next attempt.
    private readonly List<Merge> _failed = [];
    private long _callsSinceFailure;
    private ReclaimGoal _goal;

    public bool IsBusy => Any(static _ => true);

    public bool IsReclaiming => Any(static merge => merge.Reclaims);

    /// <summary>Starts the merges that are due.</summary>
    public void Start()
    {
        while (TryTake() is var (merge, inputs))
        {
            if (settings.Threads == 0)
            {
                Execute(merge, inputs);
                continue;
            }

            try
            {
                new Thread(() => OutOfMemoryGuard.Run(() => Execute(merge, inputs))) { IsBackground = true, Name = "run-merger" }.UnsafeStart();
            }
            catch (OutOfMemoryException)
            {
                inputs.Dispose();
                End(merge, hasFailed: true);
                return;
            }
        }
    }

    /// <summary>Starts the merges for a goal. Failed merges are tried again, ever less often unless it is urgent.</summary>
    public void Reclaim(int garbageShare, int replacedShare, bool isUrgent)
    {
        lock (_gate)
        {
            _goal = isUrgent || !IsReclaiming ? new ReclaimGoal(table.LastId, garbageShare, replacedShare) : _goal;
            _callsSinceFailure = _failed.Count > 0 ? _callsSinceFailure + 1 : 0;
            if (isUrgent || long.IsPow2(_callsSinceFailure))
            {
                _failed.Clear();
            }
        }

        Start();
    }

    /// <summary>Waits while a range has too many runs, unless no merge can run.</summary>
    public void WaitForRoom()
    {
        lock (_gate)
        {
            while (_running.Count > 0 && table.Current.Ranges.Any(static range => range.Runs.Length > MergePolicy.RunsMax))
            {
                Monitor.Wait(_gate);
            }
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        lock (_gate)
        {
            while (_running.Count > 0)
            {
                Monitor.Wait(_gate);
            }
        }

        _stop.Dispose();
    }

    private bool Any(Predicate<Merge> test)
    {
        lock (_gate)
        {
            return _running.Exists(test);
        }
    }

    /// <summary>A full merge takes long, so one thread is left to the others.</summary>
    private (Merge Merge, RunLayout Inputs)? TryTake()
    {
        lock (_gate)
        {
            if (_stop.IsCancellationRequested || _running.Count >= Math.Max(1, settings.Threads))
            {
                return null;
            }

            bool takesFull = _running.Count(static merge => merge.IsFull) < Math.Max(1, settings.Threads - 1);
            long freeBytes = table.Files.FreeBytes - _running.Sum(static merge => merge.Inputs.Bytes);
            using RunLayout layout = table.AcquireCommitted();
            if (settings.Policy.Choose(layout, [.. _running, .. _failed], _goal, freeBytes).FirstOrDefault(merge => takesFull || !merge.IsFull) is not { } next)
            {
                return null;
            }

            // The whole layout would keep the space of files that other merges replace meanwhile.
            var inputs = new RunLayout([next.Inputs]);
            _running.Add(next);
            return (next, inputs);
        }
    }

    private void Execute(Merge merge, RunLayout inputs)
    {
        bool hasFailed = true;
        try
        {
            using (inputs)
            {
                merge.Execute(table, settings.Compresses, _stop.Token);
            }

            hasFailed = false;
            long storeBytes = table.Current.Bytes;
            if (merge.Reclaims || table.ObsoleteBytes >= Math.Max(storeBytes / ObsoleteShare, settings.Policy.RangeBytes(storeBytes)))
            {
                table.Flush();
            }
        }
        catch (OperationCanceledException)
        {
            // The store is closing.
        }
        catch (Exception e) when (RunFailure.Is(e) || e is StorageException)
        {
            logger.LogError("{Reason}", (e as StorageException ?? RunFailure.At("cannot be compacted", table.Files, e)).Message);
        }
        finally
        {
            End(merge, hasFailed);
        }
    }

    /// <summary>The next merges start before anyone can see that none runs.</summary>
    private void End(Merge merge, bool hasFailed)
    {
        lock (_gate)
        {
            _running.Remove(merge);
            Monitor.PulseAll(_gate);
            if (hasFailed)
            {
                _failed.Add(merge);
            }

            if (settings.Threads > 0)
            {
                Start();
            }
        }
    }
}
