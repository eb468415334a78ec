using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Answers one peer's latest relay request with up to one window of another node's entries from this node's journal.</summary>
internal sealed class RelaySender(IReplica replica, ReplicationOptions options)
{
    /// <summary>So many scanned bytes count as one sent byte, which bounds the work for an origin with few entries.</summary>
    private const int ScanFactor = 8;

    private readonly RecordWriter _entries = new();
    private readonly RecordWriter _message = new();
    private readonly JournalReadAhead _readAhead = new((from, to) => replica.Journal.PrefetchAsync(from, to));
    private RelayRequestMessage? _request;
    private long _credit;

    /// <summary>See <see cref="ReplicationOptions.WindowScale"/>.</summary>
    public int WindowScale { get; set; } = 1;

    /// <summary>The journal position from which the peer may need a relay, as of its last status.</summary>
    public long Retained { get; private set; } = long.MaxValue;

    public void Take(RelayRequestMessage request) => (_request, _credit) = (request, WindowScale * options.BulkWindowBytes);

    public void Stop() => _request = null;

    /// <summary>Finds the first entry of a third node that the peer's status does not cover, and that this node could relay.</summary>
    public void UpdateRetained(StatusMessage status) => Retained = replica.Applied.Entries
        .Where(entry => entry.Key.Node != status.Origin.Node && entry.Value > status.Applied[entry.Key])
        .Select(entry => replica.Relay.Locate(entry.Key, status.Applied[entry.Key]))
        .Where(static position => position >= 0)
        .DefaultIfEmpty(long.MaxValue).Min();

    /// <returns>The next batch, or null.</returns>
    public byte[]? Next()
    {
        if (_request is not { } request)
        {
            return null;
        }

        long start = replica.Relay.Locate(request.Origin, request.After);
        (long from, long end) = (Math.Max(start, request.Position), replica.Journal.End.Position);
        if (start >= 0 && !_readAhead.IsLoaded(from, end))
        {
            return null;
        }

        _message.Clear();
        _entries.Clear();
        if (start < 0 || replica.Relay.Read(request.Origin, request.After, request.Wanted, from, options.BatchBytes, _entries) is not { } range)
        {
            Stop();
            new RelayBatchMessage(request.Id, new JournalRange(request.Position, request.Position, Stamp.Zero), RelayEnd.Refused).Write(_message);
            return _message.ToArray();
        }

        _credit -= Math.Max(_entries.Length, (range.To - from) / ScanFactor);
        RelayEnd reason = range.To >= end ? RelayEnd.Journal : _credit <= 0 || range.To == from ? RelayEnd.Window : RelayEnd.None;
        _request = reason == RelayEnd.None ? request with { Position = range.To } : null;
        new RelayBatchMessage(request.Id, range with { From = request.Position }, reason).Write(_message);
        HeapRoom.OfProcess.Pace(_entries.Length);
        byte[] batch = [.. _message.Written, .. _entries.Written];

        // Frees the copy of a large entry.
        _entries.Clear();
        return batch;
    }
}
