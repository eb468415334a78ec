using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.RedisReplication.Replicas;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>The exporting node's end of a <see cref="ShareStream"/>. Its requests fail with a <see cref="QueryException"/>.</summary>
internal sealed class ShareReader(IScatterGather queries, Share share, TimeProvider time) : IDisposable
{
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _part;

    public string Id { get; } = ReplicationHistory.NewId();

    public Share Share => share;

    public Task OpenFeedAsync(CancellationToken cancellation) => OpenAsync(new ShareRequest(ShareOperation.OpenFeed, Id), cancellation);

    public Task OpenSnapshotAsync(string feed, bool isForValkey, CancellationToken cancellation) =>
        OpenAsync(new ShareRequest(ShareOperation.OpenSnapshot, Id, Feed: feed, IsForValkey: isForValkey), cancellation);

    /// <summary>Reads the next part, which is empty if the source had nothing for a second.</summary>
    public Task<SharePart> ReadAsync(CancellationToken cancellation) =>
        AskAsync(new ShareRequest(ShareOperation.Read, Id, ++_part), PartitionSet.None, cancellation);

    /// <summary>The offset at which a feed ends once its source has applied all writes made through this node so far.</summary>
    public async Task<long> ReadEndAsync(CancellationToken cancellation) =>
        (await AskAsync(new ShareRequest(ShareOperation.Renew, Id), share.Partitions, cancellation)).Progress;

    public void Dispose() => _closed.TrySetResult();

    private Task<SharePart> OpenAsync(ShareRequest request, CancellationToken cancellation)
    {
        _ = KeepOpenAsync();
        return AskAsync(request, share.Partitions, cancellation);
    }

    private async Task<SharePart> AskAsync(ShareRequest request, PartitionSet partitions, CancellationToken cancellation) =>
        SharePart.Read(await queries.QueryNodeAsync(share.Node, ShareRequest.Handler, partitions, request.Write(), cancellation));

    /// <summary>Failures are ignored: the next read reports them, and the lease ends by itself.</summary>
    private async Task KeepOpenAsync()
    {
        for (bool isOpen = true; isOpen;)
        {
            await _closed.Task.WaitAsync(ShareStream.Lease / 10, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            isOpen = !_closed.Task.IsCompleted;
            Task asking = AskAsync(new ShareRequest(isOpen ? ShareOperation.Renew : ShareOperation.Close, Id), PartitionSet.None, CancellationToken.None);
            await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
