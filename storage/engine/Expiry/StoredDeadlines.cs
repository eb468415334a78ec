using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Where to look in the store for deadlines that have passed.</summary>
/// <remarks>Every deadline that has passed or was moved leaves a deleted row, and a scan steps over each until the store
/// merges its files. So a search goes on where the last one ended, and goes back only after a checkpoint: to the earliest
/// row that this wrote, or that was found since the one before and may still be there.</remarks>
internal sealed class StoredDeadlines
{
    private readonly Lock _lock = new();
    private readonly ConcurrentQueue<byte[]> _orphans = [];
    private long _orphanBytes;
    private long? _firstWritten;
    private byte[]? _firstFound;
    private byte[] _reached = DeadlineRow.FirstAt(0);

    /// <summary>The store has taken a checkpoint.</summary>
    /// <param name="first">The earliest deadline that it has written.</param>
    public void NoteCheckpoint(long first)
    {
        lock (_lock)
        {
            _firstWritten = Math.Min(first, _firstWritten ?? first);
        }
    }

    /// <summary>The next keys whose deadline has passed, oldest first. One thread asks at a time.</summary>
    /// <param name="store">The store.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="atMost">How many; fewer if their names are long.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public List<DeadlineRow> ReadDue(IStore store, long now, int atMost)
    {
        GoBack();
        List<DeadlineRow> due = [];
        byte[] to = DeadlineRow.FirstAt(now + 1);
        if (to.AsSpan().SequenceCompareTo(_reached) <= 0)
        {
            return due;
        }

        using IStoreScan scan = store.Scan(_reached, to);
        bool isFull = false;
        for (long bytes = 0; !isFull && scan.MoveNext(); isFull = due.Count == atMost || bytes >= Limits.BatchBytes)
        {
            bytes += scan.Key.Length;
            due.Add(DeadlineRow.Read(scan));
            _firstFound ??= due[0].Key;
        }

        _reached = isFull ? [.. scan.Key, 0] : to;
        return due;
    }

    /// <summary>Notes a row that its key knows nothing of, as a flush leaves them.</summary>
    /// <returns>Whether so many wait that a checkpoint is due. Those beyond are found again after it.</returns>
    public bool AddOrphan(DeadlineRow row, long bytesMax)
    {
        const int OrphansMax = 50_000;
        bool isFull = _orphans.Count >= OrphansMax || Volatile.Read(ref _orphanBytes) >= bytesMax;
        if (!isFull)
        {
            Interlocked.Add(ref _orphanBytes, row.Key.Length);
            _orphans.Enqueue(row.Key);
        }

        return isFull;
    }

    public void DeleteOrphans(WriteBatch batch)
    {
        for (int left = _orphans.Count; left > 0 && _orphans.TryDequeue(out byte[]? orphan); left--)
        {
            Interlocked.Add(ref _orphanBytes, -orphan.Length);
            batch.Delete(orphan);
        }
    }

    private void GoBack()
    {
        lock (_lock)
        {
            if (_firstWritten is { } written)
            {
                // Millions of keys can share a deadline, so the row that was found counts, not its deadline.
                byte[] unsettled = _firstFound ?? _reached;
                _reached = written <= DeadlineRow.DeadlineIn(unsettled) ? DeadlineRow.FirstAt(written) : unsettled;
                (_firstWritten, _firstFound) = (null, null);
            }
        }
    }
}
