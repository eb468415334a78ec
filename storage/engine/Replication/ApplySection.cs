using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>The lock shards held while one write of a peer is applied.</summary>
internal ref struct ApplySection(ShardLocks locks, ApplyLock applyLock)
{
    private const int PatienceMilliseconds = 1;

    private ulong _held;
    private bool _isScan;

    /// <param name="mask">The shards.</param>
    /// <param name="mayWait">False to give up on a shard that stays locked.</param>
    public bool TryEnter(ulong mask, bool mayWait)
    {
        Invariant.That(applyLock.IsHeld, "a peer's write is applied under the apply lock");
        for (; mask != 0; mask &= mask - 1)
        {
            if (!locks.First(mask).Lock.TryEnter(mayWait ? Timeout.Infinite : PatienceMilliseconds))
            {
                return false;
            }

            _held |= mask & ~(mask - 1);
        }

        return true;
    }

    /// <summary>The store may be read under the locks from now on. Calls that need the shards are parked, as behind a script.</summary>
    public void BeginScan()
    {
        _isScan = true;
        applyLock.BeginScan();
        locks.BeginLong(_held);
    }

    public readonly void Dispose()
    {
        if (_isScan)
        {
            applyLock.EndScan();
            locks.LeaveLong(_held);
        }
        else
        {
            locks.Leave(_held);
        }
    }
}
