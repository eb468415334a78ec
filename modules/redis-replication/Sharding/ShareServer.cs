using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>Serves this node's shares of the exports that nodes of a sharded cluster assemble, its own included.</summary>
public sealed class ShareServer(ReplicationNode node) : IQueryHandler, IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, ShareStream> _streams = [];

    public string Name => ShareRequest.Handler;

    private ushort Self => node.Cluster.View.Self.Origin.Node;

    public async Task<byte[]> AnswerAsync(PartitionQuery query, CancellationToken cancellation)
    {
        var request = ShareRequest.Read(query.Request.Span);
        switch (request.Operation)
        {
            case ShareOperation.Assign:
                return new Share(Self, PartitionSet.Of(query.Partitions)).Write();
            case ShareOperation.OpenFeed or ShareOperation.OpenSnapshot:
                return Open(request, PartitionSet.Of(query.Partitions)).Renew();
            case ShareOperation.Read:
                return await Find(request.Stream).ReadAsync(request.Part);
            case ShareOperation.Renew:
                return Find(request.Stream).Renew();
            case ShareOperation.Close:
                Find(request.Stream).Dispose();
                return new SharePart(IsLast: true, Progress: 0).Write();
            default:
                throw new QueryException($"ERR node {Self} does not know this export request");
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _streams.Values.ToList().ForEach(static stream => stream.Dispose());
        }
    }

    private ShareStream Open(ShareRequest request, PartitionSet partitions)
    {
        lock (_lock)
        {
            if (_streams.TryGetValue(request.Stream, out ShareStream? stream))
            {
                return stream;
            }

            _streams[request.Stream] = stream =
                _streams.Count >= Limits.ExportStreamsMax ? throw new QueryException($"TRYAGAIN node {Self} serves too many exports")
                : request.Operation == ShareOperation.OpenFeed ? new FeedStream(node.Export, partitions, node.Time)
                : new SnapshotStream(node, partitions, request.Feed.Length == 0 ? null : ((FeedStream)Find(request.Feed)).Queue, request.IsForValkey);
            stream.Closed.Register(() => Remove(request.Stream));
            return stream;
        }
    }

    private ShareStream Find(string id)
    {
        lock (_lock)
        {
            return _streams.GetValueOrDefault(id) ?? throw new QueryException($"TRYAGAIN node {Self} has restarted or has closed the export");
        }
    }

    private void Remove(string id)
    {
        lock (_lock)
        {
            _streams.Remove(id);
        }
    }
}
