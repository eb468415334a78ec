using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Copies a keyspace that is in use: the store as it is at one moment, and later the journal from the watermark of that
/// moment on. The copy is what a crash at the end would have left, and opens like it. One is made at a time.
/// </summary>
/// <remarks>Every store can scan a snapshot and take a batch, so no provider has to know of backups.</remarks>
public sealed class KeyspaceBackup
{
    private readonly IStore _store;
    private readonly JournalLog _journal;
    private readonly CheckpointRounds _rounds;
    private readonly ShardLocks _locks;
    private long _from = long.MaxValue;

    internal KeyspaceBackup(IStore store, JournalLog journal, CheckpointRounds rounds, ShardLocks locks) =>
        (_store, _journal, _rounds, _locks) = (store, journal, rounds, locks);

    /// <summary>From where on the copy needs the journal.</summary>
    internal long Retained => Volatile.Read(ref _from);

    /// <summary>Copies the store, and keeps the journal until <see cref="End"/>.</summary>
    /// <param name="target">An empty store.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StorageException">One of the stores failed.</exception>
    public void CopyStore(IStore target, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(target);
        using IStoreScan rows = _rounds.Between(OpenSnapshot, cancellation);
        var batch = new WriteBatch();
        for (bool hasMore = true; hasMore; batch.Clear())
        {
            while (batch.ByteCount < Limits.BatchBytes && (hasMore = rows.MoveNext()))
            {
                cancellation.ThrowIfCancellationRequested();
                batch.Put(rows.Key, rows.Value);
            }

            batch.Watermark = (ulong)Retained;
            target.Commit(batch);
        }

        target.Flush();
    }

    /// <summary>Copies the journal up to now.</summary>
    /// <param name="directory">An empty directory.</param>
    /// <param name="atEnd">Takes what else belongs to that moment; no call runs meanwhile.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="IOException">A disk failed or is full.</exception>
    public void CopyJournal(string directory, Action atEnd, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(atEnd);
        long end = FindEnd(atEnd);
        JournalCopy.Write(_journal, directory, Retained, end, cancellation);
    }

    /// <summary>The copy is done or given up.</summary>
    public void End() => Volatile.Write(ref _from, long.MaxValue);

    private long FindEnd(Action atEnd)
    {
        _locks.Enter(_locks.All);
        try
        {
            long end = _journal.End;
            atEnd();
            return end;
        }
        finally
        {
            _locks.Leave(_locks.All);
        }
    }

    private IStoreScan OpenSnapshot()
    {
        Volatile.Write(ref _from, (long)_store.Watermark);
        return _store.Scan([], []);
    }
}
