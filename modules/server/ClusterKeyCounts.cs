using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>
/// Counts the keys of all databases at one replica of each partition.
/// <code>answer = { database u16 | keys i64 | expiring i64 | average TTL i64 }</code>
/// </summary>
public sealed class ClusterKeyCounts(IKeyspaceStatistics keyspace, IScatterGather cluster) : IQueryHandler
{
    public string Name => "server-key-counts";

    public Task<byte[]> AnswerAsync(PartitionQuery query, CancellationToken cancellation)
    {
        var answer = new RecordWriter();
        foreach ((int database, long keys, long expiring) in keyspace.CountKeys(query.Partitions).Where(static count => count.Keys > 0))
        {
            answer.WriteUInt16((ushort)database);
            answer.WriteInt64(keys);
            answer.WriteInt64(Math.Clamp(expiring, 0, keys));
            answer.WriteInt64(expiring > 0 ? keyspace.EstimateTimeToLive(database) : 0);
        }

        return Task.FromResult(answer.ToArray());
    }

    /// <summary>The databases that have keys, in order.</summary>
    /// <exception cref="QueryException">Some partition is unavailable.</exception>
    internal async Task<IEnumerable<DatabaseCount>> CountAsync(CancellationToken cancellation) =>
        (await cluster.QueryAsync(Name, database: 0, [], cancellation)).SelectMany(Parse)
            .GroupBy(static share => share.Database).Select(Sum).OrderBy(static count => count.Database);

    private static List<DatabaseCount> Parse(byte[] answer)
    {
        List<DatabaseCount> counts = [];
        for (var reader = new RecordReader(answer); reader.Remaining > 0;)
        {
            counts.Add(new DatabaseCount(reader.ReadUInt16(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64()));
        }

        return counts;
    }

    private static DatabaseCount Sum(IGrouping<int, DatabaseCount> shares)
    {
        long expiring = shares.Sum(static share => share.Expiring);
        double timeToLive = shares.Sum(static share => (double)share.AverageTimeToLive * share.Expiring);
        return new DatabaseCount(shares.Key, shares.Sum(static share => share.Keys), expiring, (long)(timeToLive / Math.Max(1, expiring)));
    }
}
