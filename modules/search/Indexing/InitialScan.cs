using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>Indexes the keys that are older than an index or a field, partition by partition. Its progress is stored with the rows.</summary>
internal sealed class InitialScan(LocalIndexes indexes, Indexer indexer, ILogger logger, CancellationToken stopping)
{
    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;
    private bool _isRunning;
    private bool _isWoken;

    public Task WhenIdle => Volatile.Read(ref _running);

    public void Wake()
    {
        lock (_lock)
        {
            _isWoken = true;
            if (!_isRunning && !stopping.IsCancellationRequested)
            {
                _isRunning = true;
                _running = Task.Run(RunAsync, CancellationToken.None);
            }
        }
    }

    private async Task RunAsync()
    {
        while (TakeWakeUp())
        {
            try
            {
                while ((await indexer.ReconcileAsync(stopping)).Where(static index => index.Scanned < Limits.Partitions).MaxBy(static index => index.ScanStartedAt) is { } newest)
                {
                    await ScanPartitionAsync(newest);
                }
            }
            catch (Exception e) when (e is QueryException or OperationCanceledException)
            {
                // The node starts or stops. The next wake-up continues.
            }
            catch (Exception e)
            {
                // Such as a failure of the store. If it ended this loop, no wake-up would start another.
                logger.LogWarning("Indexing existing keys is delayed: {Reason}", e.Message);
            }
        }
    }

    private bool TakeWakeUp()
    {
        lock (_lock)
        {
            (_isRunning, _isWoken) = (_isWoken, false);
            return _isRunning;
        }
    }

    private async ValueTask ScanPartitionAsync(LocalIndex index)
    {
        (IndexDefinition definition, ushort partition) = (index.Definition, (ushort)index.Scanned);
        bool hasDocuments = false;
        foreach (byte[] key in indexes.Store.Partitions.Contains(partition) ? indexes.Store.ListKeys(index.Space, partition) : [])
        {
            stopping.ThrowIfCancellationRequested();
            if (!index.IsDropped && definition.Covers(ByteText.Of(key)))
            {
                hasDocuments = true;
                await indexer.UpdateAsync(index.Space, key, one => one == index, stopping);
            }
        }

        await indexer.WriteAsync(
            rows =>
            {
                // FT.ALTER may have begun the scan again.
                if (!index.IsDropped && index.Definition == definition && index.Scanned == partition)
                {
                    index.SetScanned(partition + 1);
                    if (hasDocuments || index.Scanned == Limits.Partitions)
                    {
                        index.SaveCounters(rows);
                    }
                }
            },
            stopping);
    }
}
