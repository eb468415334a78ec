using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Publishing;

/// <summary>
/// Finds out when the connected nodes of the region know of this node's subscriptions. A numbered request follows the
/// announcements on their lane, so its acknowledgement covers them all.
/// <code>
/// Announced, AnnouncedAck: kind u8 | round i64
/// </code>
/// </summary>
/// <remarks>A peer that lets a round time out is not awaited again until it has acknowledged that round. One that connects later needs
/// no round: it sends every message until it has the full list.</remarks>
/// <param name="outbox">Receives the messages.</param>
/// <param name="wake">Requests another turn of the protocols.</param>
internal sealed class AnnouncementRounds(Queue<Outgoing> outbox, Action wake)
{
    public const long TimeoutMilliseconds = 500;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<ushort, long> _acknowledged = [];
    private readonly Queue<(long Round, long Until, TaskCompletionSource Done)> _sent = new();
    private ClusterView? _view;
    private ushort[] _region = [];
    private TaskCompletionSource? _open;
    private TaskCompletionSource? _closed;
    private long _lastRound;
    private long _lastTimedOut;

    /// <summary>Whether a round may time out, which no message signals.</summary>
    public bool IsAwaited => _sent.Count > 0;

    public static byte[] Write(MessageKind kind, long round)
    {
        var writer = new RecordWriter(16);
        writer.WriteByte((byte)kind);
        writer.WriteInt64(round);
        return writer.ToArray();
    }

    /// <summary>Joins the next round, which covers all changes made so far. Any thread may call it, and then wakes the protocols.</summary>
    public Task Join()
    {
        lock (_lock)
        {
            return _region.Length == 0 ? Task.CompletedTask : (_open ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public void Follow(ClusterView view)
    {
        _view = view;
        UpdateRegion();
    }

    public void Connect(ushort node)
    {
        _acknowledged[node] = _lastRound;
        UpdateRegion();
    }

    public void Disconnect(ushort node)
    {
        _acknowledged.Remove(node);
        UpdateRegion();
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message)
    {
        var reader = new RecordReader(message);
        (var kind, long round) = ((MessageKind)reader.ReadByte(), reader.ReadInt64());
        if (kind == MessageKind.Announced)
        {
            outbox.Enqueue(new Outgoing(node, Lane.Prompt, Write(MessageKind.AnnouncedAck, round)));
        }
        else
        {
            _acknowledged[node] = Math.Clamp(round, _acknowledged[node], _lastRound);
        }
    }

    /// <summary>A round is sent one turn after it was closed, so every protocol has made its announcements by then.</summary>
    public void Tick(long now)
    {
        if (_closed is not null)
        {
            _sent.Enqueue((++_lastRound, now + TimeoutMilliseconds, _closed));
            foreach (ushort node in _region)
            {
                outbox.Enqueue(new Outgoing(node, Lane.Prompt, Write(MessageKind.Announced, _lastRound)));
            }
        }

        lock (_lock)
        {
            (_closed, _open) = (_open, null);
        }

        if (_closed is not null)
        {
            wake();
        }

        while (_sent.TryPeek(out (long Round, long Until, TaskCompletionSource Done) oldest) && (now >= oldest.Until || IsAcknowledged(oldest.Round)))
        {
            _lastTimedOut = now >= oldest.Until ? oldest.Round : _lastTimedOut;
            _sent.Dequeue().Done.SetResult();
        }
    }

    /// <summary>Ends all waits once the protocols have stopped.</summary>
    public void Stop()
    {
        _acknowledged.Clear();
        UpdateRegion();
        while (_open is not null || _closed is not null || IsAwaited)
        {
            Tick(now: 0);
        }
    }

    private bool IsAcknowledged(long round) =>
        Array.TrueForAll(_region, node => _acknowledged[node] >= round || _acknowledged[node] < _lastTimedOut);

    private void UpdateRegion()
    {
        lock (_lock)
        {
            _region = [.. _acknowledged.Keys.Where(node => _view?.IsInOtherRegion(node) != true)];
        }
    }
}
