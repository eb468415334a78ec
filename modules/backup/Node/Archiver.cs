using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Backup.Format;
using Marekvs.Modules.Backup.Stores;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Backup.Node;

/// <summary>Uploads this node's writes. An idle node uploads empty segments, which prove that nothing is missing.</summary>
public sealed class Archiver(
    INodeSettings settings, IJournalArchive journal, ISnapshotSource source, IClusterTopology topology, ISharedMaps maps, INodeState state,
    TimeProvider time, ILoggerFactory logs) : INodeLifecycle, IDisposable
{
    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(10);

    /// <summary>An upload that hangs counts as failing after this long, beyond the interval.</summary>
    private static readonly TimeSpan LateAfter = TimeSpan.FromMinutes(1);

    private readonly string _location = settings.Read<string>("archive.to");
    private readonly TimeSpan _interval = TimeSpan.FromMilliseconds(settings.Read<int>("archive.intervalMs"));
    private readonly NodeView _node = new(source, topology, maps);
    private readonly ILogger _logger = logs.CreateLogger("archive");
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _giveUp = new(Timeout.InfiniteTimeSpan, time);
    private (string Name, IReadOnlyDictionary<byte[], byte[]> Entries)[]? _archivedMaps;
    private Task _running = Task.CompletedTask;
    private volatile string? _error;
    private long _archivedAt = time.GetTimestamp();
    private Stamp? _through;
    private int _gaps;

    /// <summary><c>off</c>, <c>ok</c> or <c>failing</c>.</summary>
    internal string Status => _location.Length == 0 ? "off" : _error is null && Lag <= _interval + LateAfter ? "ok" : "failing";

    /// <summary>The age of the oldest write that may not be archived; at most the uptime.</summary>
    internal TimeSpan Lag => _location.Length == 0 ? TimeSpan.Zero : time.GetElapsedTime(Volatile.Read(ref _archivedAt));

    internal int Gaps => Volatile.Read(ref _gaps);

    public Task StartAsync(CancellationToken stopping)
    {
        if (_location.Length > 0)
        {
            _running = RunAsync(Locations.Open(_location, S3Settings.Of(settings), retries: 1, time));
        }

        return Task.CompletedTask;
    }

    /// <summary>A directory on a hung network file system cannot be cancelled, so the wait has a limit of its own.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        _giveUp.CancelAfter(StopWithin);
        await _running.WaitAsync(StopWithin + TimeSpan.FromSeconds(1), time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        _stop.Dispose();
        _giveUp.Dispose();
    }

    private async Task RunAsync(IObjectStore store)
    {
        using (store)
        {
            for (bool isLast = false; !isLast;)
            {
                await Task.Delay(_interval, time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                isLast = _stop.IsCancellationRequested;
                await Task.Factory.StartNew(() => CatchUp(store), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
        }
    }

    private void CatchUp(IObjectStore store)
    {
        try
        {
            long began = time.GetTimestamp();
            for (bool hasMore = !state.IsLoading; hasMore && _node.Cluster is { } cluster;)
            {
                began = time.GetTimestamp();
                hasMore = Upload(store, cluster);
            }

            Volatile.Write(ref _archivedAt, began);
            if (Interlocked.Exchange(ref _error, null) is not null)
            {
                _logger.LogInformation("The archive works again");
            }
        }
#pragma warning disable CA1031 // Archiving must go on, and report, whatever the S3 library throws.
        catch (Exception e)
#pragma warning restore CA1031
        {
            if (Interlocked.Exchange(ref _error, e.Message) is null)
            {
                _logger.LogError("The journal cannot be archived: {Reason}", e.Message);
            }
        }
    }

    /// <returns>Whether more is waiting.</returns>
    private bool Upload(IObjectStore store, string cluster)
    {
        _giveUp.Token.ThrowIfCancellationRequested();
        (string Name, IReadOnlyDictionary<byte[], byte[]> Entries)[] current = _node.ReadMaps();
        JournalPart part = journal.Read();
        if (part.After > _through)
        {
            Interlocked.Increment(ref _gaps);
            _logger.LogError("The archive has a gap: the journal was truncated before it was archived. Make a backup now");
        }

        _through = part.After;
        ClusterView view = topology.View;
        var segment = new Segment(cluster, view.Self.Origin.Node, part.Newest, part.After, part.Through, part.Sequence);
        var header = new SegmentHeader(
            segment.Key,
            part.IsFirst,
            [.. view.Members.Where(static member => !member.IsSelf && NodeView.IsUp(member)).Select(static member => member.Origin.Node)],
            [.. part.Received.Select(static writes => new ReceivedWrites(writes.Writer.Node, writes.First.Value, writes.Last.Value))],
            [.. part.Flushes.Select(static flush => flush.Value)],
            _archivedMaps?.SequenceEqual(current) == true ? null : MapCodec.Write(current));
        store.Put(segment.Key, Segment.Encode(header, part.Entries.Span), _giveUp.Token);
        _giveUp.Token.ThrowIfCancellationRequested();
        journal.Confirm();
        (_through, _archivedMaps) = (part.Through, current);
        return part.HasMore;
    }
}
