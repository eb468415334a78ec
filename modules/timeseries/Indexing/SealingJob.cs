using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.TimeSeries.Writing;

namespace Marekvs.Modules.TimeSeries.Indexing;

/// <summary>Runs the <see cref="Sealer"/> on changed series, in passes over all databases, until it is done with them.</summary>
public sealed class SealingJob(SeriesIndexer indexer, IKeyspaceCalls calls) : IBackgroundJob
{
    private const int SeriesPerStep = 64;

    private int _database;
    private byte[]? _after;
    private bool _hasBacklog;

    /// <inheritdoc/>
    public TimeSpan Interval => TimeSpan.FromMilliseconds(500);

    /// <inheritdoc/>
    public async ValueTask<bool> RunStepAsync(CancellationToken stopping)
    {
        if (indexer.Index is not { } index)
        {
            return false;
        }

        for (; _database < calls.Databases; (_database, _after) = (_database + 1, null))
        {
            var rows = new IndexRows(index, index.SpaceOf(_database));
            if (rows.Pending(_after).Take(SeriesPerStep).ToArray() is [_, ..] names)
            {
                await SealAsync(index, rows, names, stopping);
                return true;
            }
        }

        (bool repeats, _hasBacklog, _database) = (_hasBacklog, false, 0);
        return repeats;
    }

    private async Task SealAsync(INodeIndex index, IndexRows rows, byte[][] names, CancellationToken stopping)
    {
        ICallSequence sequence = calls.Begin(_database);
        foreach (byte[] name in names.TakeWhile(_ => !stopping.IsCancellationRequested))
        {
            _after = name;
            indexer.BeginSealing(rows.PendingRow(name));

            // An error, such as an unreachable destination, is retried in the next pass.
            var reply = RespValue.Parse(await sequence.RunAsync(Sealer.Command, [], name));
            SealStatus status = reply.IsError ? SealStatus.Waiting : (SealStatus)reply.Number;
            _hasBacklog |= status == SealStatus.More;
            if (status == SealStatus.Done)
            {
                indexer.FinishSealing(index);
            }
        }
    }
}
