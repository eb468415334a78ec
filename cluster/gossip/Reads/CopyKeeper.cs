using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Looks after copies: leases of keys in use are renewed, copies that nobody used for a while are dropped.
/// </summary>
internal sealed class CopyKeeper(
    IReplica replica, ReadOptions options, LeaseTable table, PartitionKeeper partitions, StrayCopies strays, Action wake)
{
    private readonly PriorityQueue<KeyLease, long> _due = new();

    /// <summary>Sets when a key is looked at.</summary>
    public void LookAt(KeyLease lease, long at)
    {
        lease.LookAt = at;
        _due.Enqueue(lease, at);
    }

    /// <param name="now">Milliseconds.</param>
    /// <param name="renew">Renews a lease.</param>
    /// <param name="release">Gives up the lease on a copy that was dropped.</param>
    public void Tick(long now, Action<KeyLease> renew, Action<KeyLease> release)
    {
        while (table.Glancer?.TryTakeWritten(out KeyName written) == true)
        {
            Adopt(written, now);
        }

        int left = options.CopiesPerTurn;
        for (; left > 0 && _due.TryPeek(out KeyLease? lease, out long at) && at <= now; left--)
        {
            _due.Dequeue();
            if (lease.LookAt == at && table.Find(lease.Key.Name) == lease)
            {
                Look(lease, now, renew, release);
            }
        }

        for (; left > 0 && strays.TryTake(now, out KeyName stray); left--)
        {
            Adopt(stray, now);
        }

        if (left == 0)
        {
            wake();
        }
    }

    private void Look(KeyLease lease, long now, Action<KeyLease> renew, Action<KeyLease> release)
    {
        (ushort partition, byte[] name) = (lease.Key.Partition, lease.Key.Name);
        if (replica.Holdings.IsHeld(partition))
        {
            table.Remove(lease);
            return;
        }

        Grant? grant = lease.Grant;
        bool isValid = table.IsValid(lease, now);
        long end = grant is null ? now : table.EndOf(partition, grant);
        bool isIdle = now - lease.UsedAt >= options.DropAfterMilliseconds;
        if (isValid && !isIdle && end - options.RenewBeforeMilliseconds > now)
        {
            // The whole partition is leased, and that longer.
            LookAt(lease, end - options.RenewBeforeMilliseconds);
        }
        else if ((isValid && IsUsedAgain(lease, grant!)) || replica.Copies.IsAwaited(partition, name))
        {
            LookAt(lease, now + options.RenewBeforeMilliseconds);
            renew(lease);
        }
        else if (!isIdle)
        {
            LookAt(lease, Math.Max(now + 1, lease.UsedAt + options.DropAfterMilliseconds));
        }
        else if (!partitions.HasCopies(partition))
        {
            LookAt(lease, now + options.RenewBeforeMilliseconds);
        }
        else if ((lease.Kept ??= replica.Copies.Keep(partition, name, wake)) is { IsHere: false })
        {
            LookAt(lease, now + 1);
        }
        else
        {
            bool isDropped = replica.Copies.TryDrop(partition, name);
            lease.Kept.Dispose();
            lease.Kept = null;
            if (isDropped)
            {
                table.Remove(lease);
                release(lease);
            }
            else
            {
                LookAt(lease, now + options.RenewBeforeMilliseconds);
            }
        }
    }

    /// <summary>The call that has asked for a key runs a moment after it came, and is no reason to ask for it once more.</summary>
    private bool IsUsedAgain(KeyLease lease, Grant grant) =>
        grant.Source is not null && lease.UsedAt > grant.Since + (options.RenewBeforeMilliseconds / 10);

    private void Adopt(KeyName key, long now)
    {
        if (table.Find(key.Name) is null)
        {
            LookAt(table.GetOrAdd(key), now + options.DropAfterMilliseconds);
        }
    }
}
