using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Propagation;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>
/// Interleaves the feeds of all sources in this node's backlog. Their keys are disjoint, so any order between them is right.
/// When one fails the backlog ends, and the replicas synchronise again.
/// </summary>
/// <remarks>A replica joins in four steps: pause the feeds; let each source take a snapshot, which lies at or after what is merged;
/// merge each feed exactly up to its snapshot, and open the replica's cursor there; resume.</remarks>
internal sealed class MergedChanges(IReadOnlyList<ShareReader> feeds, TimeProvider time) : IDisposable
{
    /// <summary>Lets changes accumulate, since every read costs both nodes a turn of their protocol threads.</summary>
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(5);

    private readonly Lock _lock = new();
    private readonly FeedBuffer[] _buffers = [.. feeds.Select(static _ => new FeedBuffer())];

    /// <summary>The offset up to which each feed may be merged.</summary>
    private long[] _limits = new long[feeds.Count];
    private TaskCompletionSource? _changed;
    private volatile IReplicationBacklog? _backlog;
    private volatile string? _ending;

    public IReadOnlyList<ShareReader> Feeds => feeds;

    /// <summary>Why it has ended, or null.</summary>
    public string? Ending => _ending ?? _backlog?.Ending;

    /// <summary>Stops merging. For the first replica it opens the feeds.</summary>
    public Task PauseAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            _limits = Array.ConvertAll(_buffers, static buffer => buffer.Offset);
        }

        return _backlog is null ? Task.WhenAll(feeds.Select(feed => feed.OpenFeedAsync(cancellation))) : Task.CompletedTask;
    }

    /// <summary>Merges each feed up to an offset, and calls back there.</summary>
    /// <exception cref="QueryException">It has ended.</exception>
    public async Task AlignAsync(long[] offsets, Func<IReplicationBacklog> atMoment, CancellationToken cancellation)
    {
        SetLimits(offsets);
        await WaitUntilAsync(() => HasMerged(offsets)).WaitAsync(cancellation);
        lock (_lock)
        {
            IReplicationBacklog? backlog = Ending is null ? atMoment() : null;
            if (Ending is { } reason)
            {
                // If the old backlog has ended just now, this is a new one that nothing would fill.
                backlog?.Close(reason);
                throw new QueryException(reason);
            }

            if (_backlog is null)
            {
                _backlog = backlog;
                _ = Task.WhenAll(Enumerable.Range(0, feeds.Count).Select(source => Task.Run(() => MergeAsync(source), CancellationToken.None)));
            }
        }
    }

    /// <summary>Continues to merge, or ends if the first replica has failed to join.</summary>
    public void Resume()
    {
        if (_backlog is null)
        {
            End("no replica has joined");
        }

        SetLimits([.. feeds.Select(static _ => long.MaxValue)]);
    }

    /// <summary>Completes when all writes made through this node so far are merged, or it has ended.</summary>
    public async Task CatchUpAsync()
    {
        try
        {
            // The first replica may still be opening the feeds.
            await WaitUntilAsync(() => _backlog is not null);
            long[] offsets = await Task.WhenAll(feeds.Select(static feed => feed.ReadEndAsync(CancellationToken.None)));
            await WaitUntilAsync(() => HasMerged(offsets));
        }
        catch (Exception e) when (e is QueryException or OperationCanceledException)
        {
            End(e.Message);
        }
    }

    public void Dispose() => End("the node stops");

    private async Task MergeAsync(int source)
    {
        FeedBuffer buffer = _buffers[source];
        try
        {
            while (Ending is null)
            {
                SharePart part = await feeds[source].ReadAsync(CancellationToken.None);
                buffer.Add(part.Bytes.Span);
                while (Ending is null && !TryMerge(source))
                {
                    await WaitUntilAsync(() => buffer.Offset < _limits[source]);
                }

                await Task.Delay(part.Bytes.Length < Limits.ExportPartBytes ? ReadInterval : TimeSpan.Zero, time);
            }

            End(Ending!);
        }
#pragma warning disable CA1031 // Whatever has failed, replicas must not go on without this source's changes.
        catch (Exception e)
        {
            End(e.Message);
        }
#pragma warning restore CA1031
    }

    /// <returns>False if the limit may hold commands back.</returns>
    private bool TryMerge(int source)
    {
        lock (_lock)
        {
            _buffers[source].MoveTo(_backlog!, _limits[source]);
            Wake();
            return _buffers[source].Offset < _limits[source];
        }
    }

    private bool HasMerged(long[] offsets) => _buffers.Zip(offsets).All(static pair => pair.First.Offset >= pair.Second);

    private void SetLimits(long[] limits)
    {
        lock (_lock)
        {
            _limits = limits;
            Wake();
        }
    }

    private void End(string reason)
    {
        lock (_lock)
        {
            _backlog?.Close(reason);
            _ending ??= reason;
            Wake();
        }

        feeds.ToList().ForEach(static feed => feed.Dispose());
    }

    /// <summary>Waits until a condition holds under the lock, or until the end.</summary>
    private async Task WaitUntilAsync(Func<bool> holds)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (Ending is not null || holds())
                {
                    return;
                }

                changed = (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await changed;
        }
    }

    private void Wake()
    {
        _changed?.SetResult();
        _changed = null;
    }
}
