using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Requests and applies one origin's entries from one peer, a window at a time. It ends with the connection.</summary>
internal sealed class RelaySource(PeerSession peer, Origin origin, IReplica replica, ReplicationOptions options, long createdAt)
{
    /// <summary>After so many failed requests in a row, repair no longer waits. Requests continue, at longer intervals.</summary>
    private const int FailuresMax = 3;

    private Request? _request;
    private (int Version, long Position) _cursor;
    private long _heardAt;

    public PeerSession Peer => peer;

    public Origin Origin => origin;

    /// <summary>The origin's timestamp in the peer's latest status.</summary>
    public Stamp Offered => OfferOf(peer, origin);

    /// <summary>The first value of <see cref="Offered"/>.</summary>
    public Stamp Target { get; } = OfferOf(peer, origin);

    public bool IsRequesting => _request is not null;

    public int Failures { get; private set; }

    public bool HasFailed => Failures == FailuresMax;

    /// <summary>The earliest time for the next request.</summary>
    public long DueAt { get; private set; }

    /// <summary>The last time at which the peer offered more than this node had.</summary>
    public long NeededAt { get; set; } = createdAt;

    /// <summary>Whether to ask again without waiting for a status.</summary>
    public bool MayHaveMore { get; set; }

    /// <summary>Whether the last answer filled its window.</summary>
    public bool IsLagging { get; private set; }

    /// <summary>Whether this source is expected to advance a version vector.</summary>
    public bool Delivers(VersionVector own) => !HasFailed && Offered > own[origin];

    public byte[] Ask(uint id, Stamp after, PartitionSet partitions, long now)
    {
        int version = replica.Relay.Version;
        _cursor = _cursor.Version == version ? _cursor : (version, 0);
        (_request, _heardAt, MayHaveMore) = (new Request(id, after, Offered), now, false);
        var message = new RecordWriter();
        new RelayRequestMessage(id, origin, after, _cursor.Position, partitions).Write(message);
        return message.ToArray();
    }

    /// <summary>Restarts the timeout, because a long message is arriving.</summary>
    public void Expect(long now) => _heardAt = now;

    /// <summary>Abandons a request that has no answer. Time in which the peer's messages wait for an apply thread does not count.</summary>
    public void CheckTimeout(long now)
    {
        _heardAt = peer.Receiver.Applies.IsIdle ? _heardAt : now;
        if (IsRequesting && now - _heardAt >= (options.RetryMilliseconds << Failures) + peer.Sender.RoundTrip)
        {
            Fail(now, isFinal: false);
        }
    }

    /// <summary>Ends the request, and delays the next one.</summary>
    /// <param name="now">Milliseconds.</param>
    /// <param name="isFinal">Whether a retry is unlikely to help before repair has run.</param>
    public void Fail(long now, bool isFinal)
    {
        Failures = isFinal ? FailuresMax : Math.Min(Failures + 1, FailuresMax);
        (_request, MayHaveMore, IsLagging, DueAt) = (null, false, false, now + (options.BeatMilliseconds << Failures));
    }

    /// <summary>Applies a batch if it is the next one of the current request.</summary>
    public void Take(RelayBatchMessage batch, ReadOnlySpan<byte> entries, long now)
    {
        if (_request is not { } request || batch.Id != request.Id || batch.Range.From < _cursor.Position)
        {
            return;
        }

        if (batch.End == RelayEnd.Refused || batch.Range.From > _cursor.Position)
        {
            Fail(now, isFinal: batch.End == RelayEnd.Refused);
            return;
        }

        MayHaveMore |= !entries.IsEmpty;
        ApplyQueue applies = peer.Receiver.Applies;
        IPendingBatch pending = replica.Relay.Receive(origin, request.After, _cursor.Version, batch.Range.Closed, applies.Retain(entries));
        applies.Post(ApplyJob.Of(pending, (outcome, at) => Conclude(request, batch, outcome, at)), now);
    }

    private static Stamp OfferOf(PeerSession peer, Origin origin) => peer.Status!.Value.Applied[origin];

    private void Conclude(Request request, RelayBatchMessage batch, ApplyOutcome outcome, long now)
    {
        if (outcome != ApplyOutcome.Applied)
        {
            Fail(now, isFinal: outcome != ApplyOutcome.OutOfPlace);
            return;
        }

        (_cursor.Position, _heardAt, Failures) = (batch.Range.To, now, 0);
        if (batch.End == RelayEnd.Window)
        {
            (_request, MayHaveMore, IsLagging, DueAt) = (null, true, true, now);
        }
        else if (batch.End == RelayEnd.Journal && replica.Applied[origin] < request.Offered)
        {
            // The peer has the rest from repair.
            Fail(now, isFinal: true);
        }
        else if (batch.End == RelayEnd.Journal)
        {
            (_request, IsLagging, DueAt) = (null, false, now + options.AcknowledgeMilliseconds);
        }
    }

    private readonly record struct Request(uint Id, Stamp After, Stamp Offered);
}
