using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Hands the data to a Redis: all of it as it is at one moment, and every change from that moment on.</summary>
public sealed class KeyspaceExport
{
    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly IStore _store;
    private readonly CheckpointRounds _rounds;
    private readonly ShardLocks _locks;
    private readonly TimeProvider _time;

    internal KeyspaceExport(
        KeyspaceData data, CausalContext context, IStore store, CheckpointRounds rounds, ShardLocks locks, ChangeFeed feed,
        TimeProvider time) =>
        (_data, _context, _store, _rounds, _locks, Feed, _time) = (data, context, store, rounds, locks, feed, time);

    internal ChangeFeed Feed { get; }

    /// <summary>Whether this node has complete replicas of some partitions.</summary>
    /// <param name="partitions">The partitions.</param>
    public bool Holds(PartitionSet partitions) => _context.Presence.AreHere(partitions);

    /// <summary>Takes a snapshot of all partitions.</summary>
    /// <param name="atMoment">See the overload.</param>
    /// <param name="cancellation">Gives up.</param>
    public KeyspaceSnapshot? TakeSnapshot(Func<ReplicationBacklog>? atMoment, CancellationToken cancellation) =>
        TakeSnapshot(PartitionSet.All, atMoment, cancellation);

    /// <summary>Takes a snapshot; it waits for the disk.</summary>
    /// <param name="partitions">What the snapshot and the backlog cover.</param>
    /// <param name="atMoment">Called at its moment, while nothing changes. It may name the backlog that gets all changes
    /// from then on, until it ends.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>Null when this node does not hold the partitions. To be disposed before the keyspace is.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="IOException">The journal did.</exception>
    public KeyspaceSnapshot? TakeSnapshot(PartitionSet partitions, Func<ReplicationBacklog>? atMoment, CancellationToken cancellation)
    {
        KeyspaceSnapshot? snapshot = null;
        while (snapshot is null && Holds(partitions))
        {
            // The store has flushed keys and trimmed elements until they are swept.
            _data.Jobs.Flushes.Run(cancellation);
            _data.Jobs.Trims.Run(cancellation);
            _rounds.RunAtOneMoment(AtOnce, () => snapshot?.Open(_store), cancellation);
        }

        return snapshot;

        void AtOnce(Action takeChanges)
        {
            _locks.Enter(_locks.All);
            try
            {
                takeChanges();
                snapshot = Holds(partitions) && _data.RangeSweeps.IsEmpty && _data.Unswept.IsEmpty
                    ? new KeyspaceSnapshot(_data, _context, partitions, _time)
                    : null;
                if (snapshot is not null && atMoment is not null)
                {
                    Feed.Begin(atMoment(), partitions, snapshot.Passed);
                }
            }
            finally
            {
                _locks.Leave(_locks.All);
            }
        }
    }
}
