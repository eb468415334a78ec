using Marekvs.Abstractions.Cluster;

namespace Marekvs.Abstractions.Hosting;

/// <summary>A service that runs a query on one replica of each partition. A node that holds everything answers alone.</summary>
public interface IScatterGather
{
    /// <summary>Runs a query. In a sharded cluster, replicas first apply what this node's clients have written.</summary>
    /// <param name="handler">The <see cref="IQueryHandler.Name"/>.</param>
    /// <param name="database">The number of the database.</param>
    /// <param name="request">Up to <see cref="Limits.QueryRequestBytesMax"/> bytes.</param>
    /// <param name="cancellation">Gives up; other nodes notice that within seconds.</param>
    /// <returns>Answers, in no particular order, that together cover each partition exactly once.</returns>
    /// <exception cref="QueryException">Some partition has no answer.</exception>
    Task<IReadOnlyList<byte[]>> QueryAsync(string handler, int database, byte[] request, CancellationToken cancellation);

    /// <summary>Runs a query for database 0 on one node, to continue work that it has begun. No other replica takes over.</summary>
    /// <param name="node">This node, or in a sharded cluster any node of its region.</param>
    /// <param name="handler">The <see cref="IQueryHandler.Name"/>.</param>
    /// <param name="partitions">What the node must hold. Without any, it does not first apply this node's writes.</param>
    /// <param name="request">Up to <see cref="Limits.QueryRequestBytesMax"/> bytes.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="QueryException">The node is lost, lacks a partition or has failed.</exception>
    Task<byte[]> QueryNodeAsync(ushort node, string handler, PartitionSet partitions, byte[] request, CancellationToken cancellation);
}

/// <summary>Answers the queries of <see cref="IScatterGather"/> for partitions that this node holds.</summary>
public interface IQueryHandler
{
    /// <summary>1 to 64 ASCII letters, digits and dashes, unique on a node. Change it when the format of its queries changes.</summary>
    string Name { get; }

    /// <summary>Answers a share of a query. Calls may overlap, and may be repeated if partitions move.</summary>
    /// <param name="query">The share.</param>
    /// <param name="cancellation">Cancelled when nobody waits for the answer any more.</param>
    /// <returns>Up to <see cref="Limits.QueryAnswerBytesMax"/> bytes.</returns>
    /// <exception cref="QueryException">Fails the whole query with this error. Other exceptions do too, and are logged.</exception>
    Task<byte[]> AnswerAsync(PartitionQuery query, CancellationToken cancellation);
}

/// <summary>The share of a query that one node answers.</summary>
/// <param name="space">See <see cref="IPartitionView.Space"/>.</param>
/// <param name="partitions">What the answer covers.</param>
/// <param name="request">What the module has sent.</param>
/// <param name="node">This node.</param>
public sealed class PartitionQuery(int space, PartitionSet partitions, ReadOnlyMemory<byte> request, ushort node)
{
    /// <summary>This node, for <see cref="IScatterGather.QueryNodeAsync"/>.</summary>
    public ushort Node => node;

    /// <summary>See <see cref="IPartitionView.Space"/>.</summary>
    public int Space => space;

    /// <summary>What the answer covers.</summary>
    public PartitionSet Share => partitions;

    /// <summary>The same, in ascending order.</summary>
    public IReadOnlyList<ushort> Partitions => field ??= [.. partitions.Members];

    /// <summary>What the module has sent.</summary>
    public ReadOnlyMemory<byte> Request => request;
}

/// <summary>A query has no complete answer.</summary>
/// <param name="message">The error for the client, with its code.</param>
public sealed class QueryException(string message) : Exception(message);
