using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Delivers the pending changes to one subscriber, slice by slice, outside all locks.</summary>
internal sealed class ChangePump(
    ChangeSubscriptions subscriptions, ChangeSubscription subscription, ModuleReads reads, CheckpointRounds checkpoints,
    JobWorker worker, ILogger logger, CancellationToken stopping)
{
    private readonly Lock _lock = new();
    private readonly List<TaskCompletionSource> _waiting = [];

    /// <summary>Completes with the next round, which has all slices that are queued by then.</summary>
    private TaskCompletionSource? _nextRound;
    private bool _isDelivering;
    private string? _lastFailure;

    /// <summary>Runs <see cref="DeliverRoundAsync"/>.</summary>
    public JobWorker Worker => worker;

    /// <summary>The error of the last round, if the subscriber has failed in it.</summary>
    public QueryException? RoundFailure { get; private set; }

    public void Wake()
    {
        subscriptions.CheckVersion(subscription);
        if (!subscription.Backlog.Ready.IsEmpty || worker.IsRunning || Volatile.Read(ref _nextRound) is not null)
        {
            _ = worker.RunAsync();
        }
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

    /// <inheritdoc cref="INodeIndex.CatchUpAsync"/>
    public async ValueTask CatchUpAsync(CancellationToken cancellation)
    {
        Task round;
        lock (_lock)
        {
            if (!_isDelivering && subscription.Backlog.Ready.IsEmpty)
            {
                return;
            }

            round = (_nextRound ??= new TaskCompletionSource(subscription.Backlog.Continuations)).Task;
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        Wake();
        await round.WaitAsync(either.Token).ConfigureAwait(false);
    }

    /// <inheritdoc cref="INodeIndex.WaitForRoomAsync"/>
    public ValueTask WaitForRoomAsync(CancellationToken cancellation) =>
        subscription.Backlog.RowBytes > subscription.Backlog.BytesMax ? new ValueTask(checkpoints.RunAsync(flush: false, cancellation)) : default;

    /// <summary>Goes through the queue once. It is idle after a round that delivers nothing, so that a failing slice
    /// waits for the next wake-up.</summary>
    public async ValueTask<JobStatus> DeliverRoundAsync()
    {
        (bool hasDelivered, bool hasFailed, bool wasInterrupted) = (false, false, false);
        lock (_lock)
        {
            _waiting.AddRange(_nextRound is null ? [] : [_nextRound]);
            (_nextRound, _isDelivering) = (null, true);
        }

        for (int left = subscription.Backlog.Ready.Count; left > 0 && !stopping.IsCancellationRequested; left--)
        {
            subscription.Backlog.Ready.TryDequeue(out SliceFeed? slice);
            if (reads.DatabaseOf(slice!.Space) < 0)
            {
                subscription.Backlog.Ready.Enqueue(slice);
                continue;
            }

            ChangeDelivery delivery = slice.BeginDelivery();
            bool isDelivered = await TryDeliverAsync(slice, delivery).ConfigureAwait(false);
            bool wasReset = slice.RowsOf(delivery.Generation) is null;
            hasDelivered |= isDelivered || wasReset;
            hasFailed |= !isDelivered && !wasReset;
            wasInterrupted |= wasReset;
        }

        lock (_lock)
        {
            (RoundFailure, _isDelivering) = (hasFailed ? Failure() : null, false);
        }

        // A slice that was reset during its delivery comes again in the next round. The stop cancels the waits.
        if ((hasFailed || !wasInterrupted) && !stopping.IsCancellationRequested)
        {
            _waiting.ForEach(round => _ = hasFailed ? round.TrySetException(Failure()) : round.TrySetResult());
            _waiting.Clear();
        }

        return hasDelivered ? JobStatus.More : JobStatus.Idle;
    }

    private async ValueTask<bool> TryDeliverAsync(SliceFeed slice, ChangeDelivery delivery)
    {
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
            failure = Failure();
            if (slice.RowsOf(delivery.Generation) is not null && !stopping.IsCancellationRequested && e.Message != _lastFailure)
            {
                _lastFailure = e.Message;
                logger.LogError(e, "The change subscriber {Subscriber} failed, and gets the same keys again.", subscription.Name);
            }
        }

        slice.EndDelivery(isEmpty, failure);
        return failure is null;
    }

    private QueryException Failure() => new($"ERR '{subscription.Name}' cannot process changed keys; see the log of the node");

    /// <returns>Whether the slice has no keys.</returns>
    private async ValueTask<bool> DeliverAsync(SliceFeed slice, ChangeDelivery delivery)
    {
        IEnumerable<ChangeNotice> changed = !delivery.IsScan ? delivery.Keys.Select(key => Describe(key.Key, key.Value) with { Elements = delivery.Elements?.GetValueOrDefault(key.Key)?.Names })
            : subscriptions.IsFollowed(slice.Partition) && subscription.Follows(slice.Space)
            ? reads.ListKeys(slice.Space, slice.Partition, subscription.Kind).Where(name => subscription.Follows(name)).Select(static name => Describe(name, ChangeCauses.Scan))
            : [];
        bool isFirst = true;
        foreach (ChangeNotice[] part in changed.Chunk(Limits.ChangeBatchKeys).DefaultIfEmpty([]))
        {
            await WaitForRoomAsync(stopping).ConfigureAwait(false);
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
