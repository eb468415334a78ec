using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Sends the queries of modules through the cluster's scatter-gather, and answers this node's share.</summary>
internal sealed class ModuleQueries(
    KeyspaceData data, CausalContext context, IReadOnlyList<IQueryHandler> handlers, bool runsInline, ILogger logger, CancellationToken stopping)
    : IScatterGather
{
    public Task<IReadOnlyList<byte[]>> QueryAsync(string handler, int database, byte[] request, CancellationToken cancellation) =>
        GatherAsync(handler, database, PartitionSet.All, node: null, request, cancellation);

    public async Task<byte[]> QueryNodeAsync(ushort node, string handler, PartitionSet partitions, byte[] request, CancellationToken cancellation) =>
        (await GatherAsync(handler, database: 0, partitions, node, request, cancellation).ConfigureAwait(false))[0];

    /// <inheritdoc cref="IReplica.AnswerAsync"/>
    public async Task<KeyListing?> AnswerAsync(KeyQuery query, CancellationToken cancellation)
    {
        await Task.CompletedTask.ConfigureAwait(runsInline ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
        return await AnswerHereAsync(query, cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs the handler on this thread.</summary>
    private async Task<KeyListing?> AnswerHereAsync(KeyQuery query, CancellationToken cancellation)
    {
        data.IsAskedByPeer = true;
        string name = query.Module!.Handler;
        if (handlers.FirstOrDefault(one => one.Name == name) is not { } handler)
        {
            return KeyListing.Failed($"ERR node {context.Origin.Node} has no module that answers '{name}' queries");
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        try
        {
            var share = new PartitionQuery(query.Space, query.Partitions, query.Module.Request, context.Origin.Node);
            byte[] answer = await handler.AnswerAsync(share, either.Token).ConfigureAwait(false);
            return context.Cluster.Leases is not null && !share.Partitions.All(context.Presence.IsHere) ? null
                : answer.Length > Limits.QueryAnswerBytesMax ? KeyListing.Failed($"ERR a node's answer may have at most {Limits.QueryAnswerBytesMax} bytes")
                : KeyListing.Answered([answer]);
        }
        catch (Exception) when (either.IsCancellationRequested)
        {
            return null;
        }
        catch (QueryException e)
        {
            return KeyListing.Failed(e.Message);
        }
#pragma warning disable CA1031 // The query may come from a peer, whose connection must stay.
        catch (Exception e)
#pragma warning restore CA1031
        {
            logger.LogError(e, "The query handler {Handler} failed.", name);
            return KeyListing.Failed($"ERR the '{name}' query failed on node {context.Origin.Node}; see its log");
        }
    }

    private async Task<IReadOnlyList<byte[]>> GatherAsync(
        string handler, int database, PartitionSet partitions, ushort? node, byte[] request, CancellationToken cancellation)
    {
        if (request.Length > Limits.QueryRequestBytesMax)
        {
            throw new QueryException($"ERR a query may have at most {Limits.QueryRequestBytesMax} bytes");
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        var query = new KeyQuery(data.Databases.SpaceOf(database), partitions, From: 0, Limit: 1, Pattern: [])
        {
            Module = new ModuleQuery(handler, request, either.Token) { Node = node },
        };
        Task<KeyListing?> gathering = context.Cluster.Leases is { } cluster ? ScatterAsync(cluster, query)
            : (node ?? context.Origin.Node) == context.Origin.Node ? Thread.CurrentThread.IsThreadPoolThread ? AnswerHereAsync(query, either.Token) : AnswerAsync(query, either.Token)
            : throw QueryErrors.Unavailable;
        KeyListing? result = await gathering.WaitAsync(either.Token).ConfigureAwait(false);
        either.Token.ThrowIfCancellationRequested();
        return result?.Error is { } error ? throw new QueryException(error) : result?.Answers ?? throw QueryErrors.Unavailable;
    }

    private Task<KeyListing?> ScatterAsync(IKeyLeases cluster, KeyQuery query)
    {
        var gathered = new TaskCompletionSource<KeyListing?>(runsInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Survey(query, gathered.SetResult);
        return gathered.Task;
    }
}
