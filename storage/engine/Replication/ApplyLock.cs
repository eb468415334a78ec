using Marekvs.Abstractions;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// The reader-writer lock around peers' writes. Threads that apply them share it. It is held exclusively to change or record what
/// the version vectors mean: starting a stream, adopting a vector, moving a partition, taking a checkpoint's state.
/// </summary>
/// <remarks>It is reentrant, but cannot be upgraded, and is acquired before any lock shard. A holder that may read the store
/// announces a <i>scan</i>, so that the protocol thread does not wait for it.</remarks>
#pragma warning disable CA1001 // Its wait handles are created on contention only, and are finalized.
internal sealed class ApplyLock(KeyspaceData data)
#pragma warning restore CA1001
{
    private const int PollMilliseconds = 1;
    private const int PollsMax = 10;

    private readonly ReaderWriterLockSlim _lock = new(LockRecursionPolicy.SupportsRecursion);
    private int _scans;
    private bool _hasTimedOut;

    public bool IsScanning => Volatile.Read(ref _scans) > 0;

    /// <summary>Whether this thread holds it.</summary>
    public bool IsHeld => _lock.IsReadLockHeld || _lock.IsWriteLockHeld;

    /// <param name="mayWait">False to give up after a millisecond.</param>
    public bool TryEnterShared(bool mayWait)
    {
        if (mayWait)
        {
            AssertOrder();
        }

        return _lock.TryEnterReadLock(mayWait ? Timeout.Infinite : PollMilliseconds);
    }

    public void ExitShared() => _lock.ExitReadLock();

    public ExclusiveScope Exclusive()
    {
        AssertOrder();
        _lock.EnterWriteLock();
        return new ExclusiveScope(_lock);
    }

    /// <summary>Waits for the current holders, unless one of them scans. The wait is bounded, because a holder may itself wait for a
    /// shard whose holder reads the store.</summary>
    public bool TryEnterExclusive()
    {
        for (int polls = _hasTimedOut ? 1 : PollsMax; polls > 0 && !IsScanning; polls--)
        {
            _hasTimedOut = !_lock.TryEnterWriteLock(PollMilliseconds);
            if (!_hasTimedOut)
            {
                return true;
            }
        }

        return false;
    }

    public void ExitExclusive() => _lock.ExitWriteLock();

    public void BeginScan() => Interlocked.Increment(ref _scans);

    public void EndScan() => Interlocked.Decrement(ref _scans);

    /// <summary>In inline mode, a parked call runs the sweep that it waits for before it releases its shards.</summary>
    private void AssertOrder() => Invariant.That(
        !Array.Exists(data.Shards, static shard => shard.Lock.IsHeldByCurrentThread) || IsHeld ||
            data.Jobs is { IsInline: true, ForcedCheckpoints.IsRunning: true },
        "the apply lock is acquired before any shard lock");

    public readonly ref struct ExclusiveScope(ReaderWriterLockSlim held)
    {
        public void Dispose() => held.ExitWriteLock();
    }
}
