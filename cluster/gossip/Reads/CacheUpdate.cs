using System.Runtime.InteropServices;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Gossip.Applying;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Joins the records of one message into cached keys, partition by partition, on an apply thread if they are not in memory.
/// </summary>
/// <remarks>A key takes part in one update at a time. Otherwise the older state of one replica could be joined after the newer one
/// of another, and bring back what that one has removed.</remarks>
/// <param name="store">This node.</param>
/// <param name="groups">The records.</param>
/// <param name="admit">Called with the partition locked, on any thread, just before a group is joined; false skips it.</param>
internal sealed class CacheUpdate(IPartitionStore store, List<CacheUpdate.Group> groups, Func<CacheUpdate.Group, bool> admit)
{
    private int _next;

    /// <summary>Posts the job.</summary>
    /// <param name="queue">That of the replica's lane.</param>
    /// <param name="now">Milliseconds.</param>
    /// <param name="complete">Runs once every group is joined or has failed.</param>
    /// <param name="retry">Runs instead, once the keys are free, if another update has one of them.</param>
    public void Post(ApplyQueue queue, long now, Action<long> complete, Action<long> retry)
    {
        if (!AreKeysFree())
        {
            queue.Post(new ApplyJob(retry) { IsReady = AreKeysFree }, now);
            return;
        }

        SetUpdating(true);
        var job = new ApplyJob(complete)
        {
            Inline = () => Join(mayWait: false),
            Step = () => Join(mayWait: true),
            Release = () => SetUpdating(false),
        };
        queue.Post(job, now);
    }

    private bool AreKeysFree() => !groups.Exists(static group => group.Leases.Exists(static lease => lease.IsUpdating));

    private void SetUpdating(bool isUpdating) => groups.ForEach(group => group.Leases.ForEach(lease => lease.IsUpdating = isUpdating));

    private bool Join(bool mayWait)
    {
        for (; _next < groups.Count; _next++)
        {
            Group group = groups[_next];
            try
            {
                if (store.JoinTogether(group.Partition, CollectionsMarshal.AsSpan(group.Chunks), group.Applied, () => admit(group), mayWait)
                    is not { } outcome)
                {
                    return false;
                }

                group.IsJoined = outcome == ApplyOutcome.Applied;
            }
            catch (StorageException)
            {
                // Its leases must end. The next use of the keys reports the failure.
                group.IsJoined = false;
            }
        }

        return true;
    }

    /// <summary>Chunks of one partition, which clients see at one moment.</summary>
    /// <param name="Index">Its place in the message.</param>
    /// <param name="Partition">The partition.</param>
    /// <param name="Applied">The replica's vector.</param>
    internal sealed record Group(int Index, ushort Partition, VersionVector Applied)
    {
        public List<ReadOnlyMemory<byte>> Chunks { get; } = [];

        /// <summary>The key of each chunk.</summary>
        public List<KeyLease> Leases { get; } = [];

        public bool IsJoined { get; set; }
    }
}
