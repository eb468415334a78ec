using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Looks after copies: leases of keys in use are renewed, copies that nobody used for a while are dropped.
/// </summary>
internal sealed class CopyKeeper(
    IReplica replica, ReadOptions options, LeaseTable table, PartitionKeeper partitions, StrayCopies strays, Action wake)
{
    private readonly PriorityQueue<KeyLease, long> _due = new();
    private readonly Queue<IdleCopy> _idle = new();
    private readonly Queue<(IdleCopy Copy, KeptKey Kept)> _coming = new();

    private bool IsFull => table.Weight > options.CopiesMax;

    private bool IsOverCapacity => table.Weight > options.TrackedCopiesMax;

    private long IdleMilliseconds =>
        IsOverCapacity ? options.EvictAfterMilliseconds : IsFull ? options.DropBlindAfterMilliseconds : options.DropAfterMilliseconds;

    /// <summary>Sets when a key is looked at.</summary>
    public void LookAt(KeyLease lease, long at)
    {
        lease.LookAt = IsFull ? Math.Min(at, table.Now + IdleMilliseconds) : at;
        _due.Enqueue(lease, lease.LookAt);
    }

    /// <param name="now">Milliseconds.</param>
    /// <param name="renew">Renews a lease.</param>
    /// <param name="release">Gives up the lease on a copy that was dropped.</param>
    public void Tick(long now, Action<KeyLease> renew, Action<KeyName, Grant?> release)
    {
        AdoptBlindWrites();
        while (table.UncachedReader?.TryTakeWritten(out KeyName written) == true)
        {
            Adopt(written, now, options.DropAfterMilliseconds);
        }

        int left = options.CopiesPerTurn;
        for (; left > 0 && _due.TryPeek(out KeyLease? lease, out long at) && at <= now; left--)
        {
            _due.Dequeue();
            if (IsCurrent(lease, at))
            {
                Look(lease, now, renew, release);
            }
        }

        int drops = options.CopiesPerTurn;
        while (drops > 0 && TryDropNext(now, release))
        {
            drops--;
        }

        // Strays get the room that was just freed, or a flood of writes would keep them on disk.
        for (; left > 0 && table.HasRoom && strays.TryTake(now, out KeyName stray); left--)
        {
            Adopt(stray, now, options.DropStrayAfterMilliseconds);
        }

        if (left == 0 || drops == 0)
        {
            wake();
        }
    }

    /// <summary>Keys that were only written count as idle from the start.</summary>
    public void AdoptBlindWrites() => table.BlindWrites?.Register(lease =>
    {
        lease.Use(table.Now - options.DropAfterMilliseconds);
        LookAt(lease, table.Now + options.DropBlindAfterMilliseconds);
    });

    private void Look(KeyLease lease, long now, Action<KeyLease> renew, Action<KeyName, Grant?> release)
    {
        (ushort partition, byte[] name) = (lease.Key.Partition, lease.Key.Name);
        if (replica.Holdings.IsHeld(partition))
        {
            table.Remove(lease);
            return;
        }

        using var locked = new PartitionLock(replica.Copies, partition);
        if (!locked.IsHeld || lease.Trim is { IsCompleted: false })
        {
            LookAt(lease, now + options.NextOwnerMilliseconds);
            return;
        }

        Grant? grant = lease.Grant;
        bool isValid = table.IsValid(lease, now);
        long end = grant is null ? now : table.EndOf(partition, grant);
        bool isIdle = now - lease.UsedAt >= IdleMilliseconds;
        if (isValid && !isIdle && end - options.RenewBeforeMilliseconds > now)
        {
            // The whole partition is leased, and that longer.
            LookAt(lease, end - options.RenewBeforeMilliseconds);
        }
        else if ((isValid && IsUsedAgain(lease, grant!)) || lease.Requests > 0 || replica.Copies.IsAwaited(partition, name))
        {
            LookAt(lease, now + options.RenewBeforeMilliseconds);
            renew(lease);
        }
        else if (!isIdle)
        {
            LookAt(lease, Math.Max(now + 1, lease.UsedAt + options.DropAfterMilliseconds));
        }
        else if (partitions.HasCopies(partition) && replica.Copies.MayDrop(partition, name))
        {
            _idle.Enqueue(new IdleCopy(lease, lease.LookAt, lease.UsedAt));
        }
        else if (!TryEvict(lease, release))
        {
            LookAt(lease, now + options.RenewBeforeMilliseconds);
        }
    }

    /// <summary>Drops the next idle copy that is in memory, and has a few behind it brought there.</summary>
    /// <returns>False when there is none, or the store is waited for.</returns>
    private bool TryDropNext(long now, Action<KeyName, Grant?> release)
    {
        while (_coming.Count < options.DropsAheadMax && _idle.TryDequeue(out IdleCopy next))
        {
            _coming.Enqueue((next, replica.Copies.Keep(next.Lease.Key.Partition, next.Lease.Key.Name, wake)));
        }

        if (!_coming.TryPeek(out (IdleCopy Copy, KeptKey Kept) first))
        {
            return false;
        }

        using var locked = new PartitionLock(replica.Copies, first.Copy.Lease.Key.Partition);
        if (!locked.IsHeld || !first.Kept.IsHere)
        {
            return false;
        }

        using KeptKey kept = _coming.Dequeue().Kept;
        (KeyLease lease, long lookAt, long usedAt) = first.Copy;
        bool mayDrop = !kept.HasFailed && partitions.HasCopies(lease.Key.Partition);
        if (IsCurrent(lease, lookAt) && !(lease.UsedAt == usedAt && ((mayDrop && TryDrop(lease, release)) || TryEvict(lease, release))))
        {
            // A collection under constant blind writes can never be dropped whole, and never learns of removals.
            bool isTrimmed = lease is { HasBlindWrite: true, IsFetching: false, IsUpdating: false } && partitions.HasCopies(lease.Key.Partition) &&
                Trim(lease);
            LookAt(lease, now + (isTrimmed ? options.DropBlindAfterMilliseconds : options.RenewBeforeMilliseconds));
        }

        return true;
    }

    /// <returns>Whether elements were dropped; while that is unknown, whether the previous trim dropped any.</returns>
    private bool Trim(KeyLease lease)
    {
        // Once the partition is migrating here, a dropped element would look deleted.
        (Task<bool>? previous, PartitionSet wanted) = (lease.Trim, partitions.Wanted);
        lease.Trim = replica.Copies.TrimAsync(lease.Key, () => ReferenceEquals(wanted, partitions.Wanted) && partitions.HasCopies(lease.Key.Partition), wake);
        return (lease.Trim.IsCompleted ? lease.Trim : previous) is not { IsCompleted: true, Result: false };
    }

    /// <summary>The lease ends first: a call that found it without its copy would answer that the key does not exist.</summary>
    private bool TryDrop(KeyLease lease, Action<KeyName, Grant?> release)
    {
        (Grant? grant, lease.Grant) = (lease.Grant, null);
        if (lease.IsUpdating || !replica.Copies.TryDrop(lease.Key.Partition, lease.Key.Name))
        {
            lease.Grant = grant;
            return false;
        }

        table.Remove(lease);
        release(lease.Key, grant);
        return true;
    }

    /// <summary>Makes room in the table at the cost of an idle copy that cannot be dropped yet, which becomes a stray.</summary>
    private bool TryEvict(KeyLease lease, Action<KeyName, Grant?> release)
    {
        if (!IsOverCapacity || lease is not { IsFetching: false, IsUpdating: false, Requests: 0 })
        {
            return false;
        }

        if (lease.HasBlindWrite)
        {
            table.BlindWrites?.NoteUntracked(lease.Key.Partition, lease.BlindWrite);
        }

        replica.Copies.CancelDrop(lease.Key);
        (Grant? grant, lease.Grant) = (lease.Grant, null);
        table.Remove(lease);
        release(lease.Key, grant);
        return true;
    }

    /// <summary>Whether a key has not been given another time to be looked at, and has not gone.</summary>
    private bool IsCurrent(KeyLease lease, long lookAt) => lease.LookAt == lookAt && table.Find(lease.Key.Name) == lease;

    /// <summary>The call that has asked for a key runs a moment after it came, and is no reason to ask for it once more.</summary>
    private bool IsUsedAgain(KeyLease lease, Grant grant) =>
        grant.Source is not null && lease.UsedAt > grant.Since + (options.RenewBeforeMilliseconds / 10);

    private void Adopt(KeyName key, long now, long keptMilliseconds)
    {
        if (table.HasRoom && table.Find(key.Name) is null)
        {
            KeyLease lease = table.GetOrAdd(key);
            lease.Use(now + keptMilliseconds - options.DropAfterMilliseconds);
            LookAt(lease, now + keptMilliseconds);
        }
    }

    private readonly record struct IdleCopy(KeyLease Lease, long LookAt, long UsedAt);
}
