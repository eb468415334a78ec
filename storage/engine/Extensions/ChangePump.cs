using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Checkpoints;
using Marekvs.Storage.Engine.Resident;
using Marekvs.Storage.Engine.Subscribers;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Extensions;

/// <summary>Delivers the pending changes to one subscriber, slice by slice, outside all locks.</summary>
internal sealed class ChangePump(
    ChangeSubscriptions subscriptions, ChangeSubscription subscription, ModuleReads reads, KeyReader keys, CheckpointRounds checkpoints,
    bool runsInline, ILogger logger, CancellationToken stopping)
{
    private readonly Lock _lock = new();
    private TaskCompletionSource? _running;
    private bool _isWoken;
    private string? _lastFailure;

    /// <summary>Completes when no delivery is under way. None begins after the stop.</summary>
    public Task WhenIdle
    {
        get
        {
            lock (_lock)
            {
                return _running?.Task ?? Task.CompletedTask;
            }
        }
    }

    public void Wake()
    {
        subscriptions.CheckVersion(subscription);
        lock (_lock)
        {
            _isWoken = true;
            if (_running is not null || subscription.Backlog.Ready.IsEmpty || stopping.IsCancellationRequested)
            {
                return;
            }

            _running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        _ = runsInline ? RunAsync() : Task.Run(RunAsync, CancellationToken.None);
    }

    /// <inheritdoc cref="IDerivedStorage.OpenAsync"/>
    public async ValueTask<IPartitionView> OpenAsync(int space, ushort partition, CancellationToken cancellation)
    {
        subscriptions.CheckVersion(subscription);
        if (!subscriptions.IsReadable(partition) || reads.DatabaseOf(space) < 0)
        {
            throw QueryErrors.NotHeld;
        }

        SliceFeed slice = subscription.SliceOf(space, partition);
        int generation;
        for (long noted = slice.Noted; slice.Await(noted, out generation) is { } delivered;)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
            Wake();
            await delivered.WaitAsync(either.Token).ConfigureAwait(false);
        }

        return subscriptions.IsReadable(partition)
            ? new PartitionView(reads, subscription.Keys, slice, generation, cancellation)
            : throw QueryErrors.NotHeld;
    }

    /// <summary>Goes through the queue until a round delivers nothing, so that a failing slice waits for the next wake-up.</summary>
    private async Task RunAsync()
    {
        for (bool hasDelivered = true; Continues(hasDelivered);)
        {
            hasDelivered = false;
            for (int left = subscription.Backlog.Ready.Count; left > 0 && !stopping.IsCancellationRequested; left--)
            {
                subscription.Backlog.Ready.TryDequeue(out SliceFeed? slice);
                if (reads.DatabaseOf(slice!.Space) < 0)
                {
                    subscription.Backlog.Ready.Enqueue(slice);
                    continue;
                }

                hasDelivered |= await TryDeliverAsync(slice).ConfigureAwait(false);
            }
        }
    }

    private bool Continues(bool hasDelivered)
    {
        lock (_lock)
        {
            bool continues = (hasDelivered || _isWoken) && !stopping.IsCancellationRequested;
            _isWoken = false;
            if (!continues)
            {
                _running!.SetResult();
                _running = null;
            }

            return continues;
        }
    }

    private async ValueTask<bool> TryDeliverAsync(SliceFeed slice)
    {
        Delivery delivery = slice.BeginDelivery();
        QueryException? failure = null;
        bool isEmpty = false;
        try
        {
            isEmpty = await DeliverAsync(slice, delivery).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // Whatever a subscriber throws, its keys stay pending.
        catch (Exception e)
#pragma warning restore CA1031
        {
            failure = new QueryException($"ERR '{subscription.Name}' cannot process changed keys; see the log of the node");
            if (slice.RowsOf(delivery.Generation) is not null && !stopping.IsCancellationRequested && e.Message != _lastFailure)
            {
                _lastFailure = e.Message;
                logger.LogError(e, "The change subscriber {Subscriber} failed, and gets the same keys again.", subscription.Name);
            }
        }

        slice.EndDelivery(isEmpty, failure);
        return failure is null;
    }

    /// <returns>Whether the slice has no keys.</returns>
    private async ValueTask<bool> DeliverAsync(SliceFeed slice, Delivery delivery)
    {
        IEnumerable<ChangeNotice> changed = !delivery.IsScan ? delivery.Keys.Select(static key => Describe(key.Key, key.Value))
            : subscriptions.IsFollowed(slice.Partition) ? keys.Pass(slice.Space, slice.Partition).Select(static key => Describe(key.Name, ChangeCauses.Scan))
            : [];
        bool isFirst = true;
        foreach (ChangeNotice[] part in changed.Chunk(Limits.ChangeBatchKeys).DefaultIfEmpty([]))
        {
            if (subscription.Backlog.RowBytes > subscription.Backlog.BytesMax)
            {
                await checkpoints.RunAsync(flush: false, stopping).ConfigureAwait(false);
            }

            var batch = new ChangeBatch(reads, subscription.Keys, slice, delivery.Generation, stopping) { IsReset = delivery.IsScan && isFirst, Keys = part };
            await subscription.Subscriber.OnChangesAsync(batch, stopping).ConfigureAwait(false);
            batch.Commit();
            if (part.Length == 0)
            {
                return delivery.IsScan;
            }

            isFirst = false;
        }

        return false;
    }

    private static ChangeNotice Describe(byte[] storedName, ChangeCauses causes) => new(StoredName.ForClients(storedName).ToArray(), causes);
}
