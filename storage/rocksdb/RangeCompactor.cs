using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>The two ways to free the space of a range: compacting it, and dropping the files that lie within it.</summary>
internal sealed class RangeCompactor(Database db, CompactionControl control, int compactionThreads)
{
    /// <summary>RocksDB uses threads beyond the first only while compaction lags.</summary>
    private const string ThreadsOption = "max_background_compactions";

    private readonly Lock _dropping = new();
    private readonly Lock _threadsLock = new();
    private bool _isInterrupted;
    private int _unlinkingPauses;
    private (int Automatic, int Manual) _threads = (compactionThreads, 0);

    /// <summary>Changes the number of threads for automatic compactions.</summary>
    public void SetThreads(int count) => ChangeThreads(threads => threads with { Automatic = count });

    /// <summary>Compacts a range, after unlinking the files that were dropped. For one background thread.</summary>
    /// <returns>False if it failed, which is usually for lack of disk space.</returns>
    public bool TryCompact(byte[] from, byte[] to)
    {
        long errors = db.BackgroundErrors;

        // A manual compaction takes precedence for as long as it runs. Without another thread, level 0 fills up and writes stall.
        ChangeThreads(static threads => threads with { Manual = 1 });
        FinishDrops();
        do
        {
            control.FitToDisk();
            db.Compact(from, to);
        }
        while (FinishDrops());
        ChangeThreads(static threads => threads with { Manual = 0 });

        // The C API reports no status. After a failed flush it does nothing, until a flush succeeds.
        if (db.BackgroundErrors != errors || (errors > db.Compactions.Failures && !TryFlush()))
        {
            return false;
        }

        control.NoteCompacted();
        return true;
    }

    /// <summary>Commits a batch that deletes ranges, and drops the files within them unread. <see cref="TryCompact"/> must follow.</summary>
    /// <param name="ranges">The ranges.</param>
    /// <param name="commit">Writes the batch to the write buffer.</param>
    /// <remarks>The batch may have new rows in those ranges. They are safe in level 0, whose files are never dropped, so no compaction
    /// may start meanwhile. It is flushed first, or a crash would leave a part of the old rows.</remarks>
    public void DropFiles(List<DeletedRange> ranges, Action commit)
    {
        lock (_dropping)
        {
            _isInterrupted = true;
            db.StopCompacting();
            try
            {
                bool isStopped = control.TrySuspend();
                commit();
                if (isStopped)
                {
                    TryDrop(ranges);
                }
            }
            finally
            {
                control.Resume();
                db.ResumeCompacting();
            }
        }
    }

    /// <summary>RocksDB includes the end of the range. This is below the key, and above practically all others that are.</summary>
    private static byte[] Before(byte[] key) =>
        key[^1] == 0 ? key[..^1] : [.. key[..^1], (byte)(key[^1] - 1), .. Enumerable.Repeat(byte.MaxValue, 16)];

    private void ChangeThreads(Func<(int Automatic, int Manual), (int Automatic, int Manual)> change)
    {
        lock (_threadsLock)
        {
            // Setting an option writes a file.
            if (change(_threads) is var threads && threads != _threads)
            {
                if (threads.Automatic != _threads.Automatic)
                {
                    db.SetDatabaseOption("max_subcompactions", RocksDbSettings.Subcompactions(threads.Automatic));
                }

                _threads = threads;
                db.SetDatabaseOption(ThreadsOption, RocksDbSettings.Compactions(_threads.Automatic) + _threads.Manual);
            }
        }
    }

    private bool TryFlush()
    {
        try
        {
            db.Flush();
            return true;
        }
        catch (RocksDbException)
        {
            return false;
        }
    }

    private void TryDrop(List<DeletedRange> ranges)
    {
        try
        {
            db.Flush();

            // Unlinking thousands of files would delay the next commit.
            db.PauseUnlinking();
            _unlinkingPauses++;
            ranges.ForEach(range => db.DropFiles(range.From, Before(range.To)));
        }
        catch (RocksDbException)
        {
            // The batch is committed. The next write or flush reports what is wrong with the disk.
        }
    }

    /// <returns>Whether a drop has interrupted compaction since the last call.</returns>
    private bool FinishDrops()
    {
        bool wasInterrupted;
        int pauses;
        lock (_dropping)
        {
            (wasInterrupted, pauses, _isInterrupted, _unlinkingPauses) = (_isInterrupted, _unlinkingPauses, false, 0);
        }

        for (; pauses > 0; pauses--)
        {
            db.ResumeUnlinking();
        }

        return wasInterrupted;
    }
}
