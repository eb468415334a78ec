using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.Sharding;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>Exports the whole database: from this node if it holds every partition, and otherwise from one replica of each.
/// A backlog is filled in one of the two ways for as long as it lives.</summary>
internal sealed class DatabaseExport(IDataExport local, ReplicationHistory history, IScatterGather queries, TimeProvider time) : IDisposable
{
    /// <summary>Replicas join the backlog one at a time.</summary>
    private readonly SemaphoreSlim _joining = new(1);
    private volatile MergedChanges? _merged;

    private MergedChanges? Merged => _merged is { Ending: null } merged ? merged : null;

    /// <summary>Takes a snapshot, and blocks meanwhile.</summary>
    /// <param name="isForValkey">Whether a Valkey reads it.</param>
    /// <param name="atMoment">Called when the backlog ends exactly at the snapshot; returns that backlog. Null for a snapshot alone.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="QueryException">Some partition is unavailable.</exception>
    public IDataSnapshot TakeSnapshot(bool isForValkey, Func<IReplicationBacklog>? atMoment, CancellationToken cancellation)
    {
        if (atMoment is null)
        {
            return local.TakeSnapshot(PartitionSet.All, atMoment: null, cancellation) ?? GatherAsync(isForValkey, cancellation).GetAwaiter().GetResult();
        }

        _joining.Wait(cancellation);
        try
        {
            return (Merged is null ? local.TakeSnapshot(PartitionSet.All, atMoment, cancellation) : null) ??
                JoinAsync(isForValkey, atMoment, cancellation).GetAwaiter().GetResult();
        }
        finally
        {
            _joining.Release();
        }
    }

    /// <summary>Completes when the backlog has all writes made through this node so far, or has ended.</summary>
    public Task CatchUpAsync() => Merged?.CatchUpAsync() ?? Task.CompletedTask;

    /// <summary>Ends a backlog that this node fills alone, once it no longer holds everything.</summary>
    public void CloseBacklogIfIncomplete()
    {
        if (history.Backlog is { } backlog && Merged is null && !local.Holds(PartitionSet.All))
        {
            backlog.Close(Share.Moved);
        }
    }

    public void Dispose()
    {
        _merged?.Dispose();
        _joining.Dispose();
    }

    private async Task<IDataSnapshot> GatherAsync(bool isForValkey, CancellationToken cancellation)
    {
        IEnumerable<Share> shares = await Share.AssignAsync(queries, cancellation);
        return await GatheredSnapshot.TakeAsync(shares.Select(share => (new ShareReader(queries, share, time), "")), isForValkey, cancellation);
    }

    private async Task<IDataSnapshot> JoinAsync(bool isForValkey, Func<IReplicationBacklog> atMoment, CancellationToken cancellation)
    {
        if (Merged is not { } merged)
        {
            history.Backlog?.Close(Share.Moved);
            IEnumerable<Share> shares = await Share.AssignAsync(queries, cancellation);
            _merged?.Dispose();
            _merged = merged = new MergedChanges([.. shares.Select(share => new ShareReader(queries, share, time))], time);
        }

        GatheredSnapshot? snapshot = null;
        try
        {
            await merged.PauseAsync(cancellation);
            snapshot = await GatheredSnapshot.TakeAsync(
                merged.Feeds.Select(feed => (new ShareReader(queries, feed.Share, time), feed.Id)), isForValkey, cancellation);
            await merged.AlignAsync(snapshot.Offsets, atMoment, cancellation);
            return snapshot;
        }
        catch
        {
            snapshot?.Dispose();
            throw;
        }
        finally
        {
            merged.Resume();
        }
    }
}
