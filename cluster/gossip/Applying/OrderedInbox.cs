using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Applying;

/// <summary>
/// Holds a peer's messages back while an earlier one of the same lane is being applied. To the protocols this is network delay, so
/// they may still assume that everything sent before a message has taken effect.
/// </summary>
/// <param name="applies">The jobs that messages have started.</param>
/// <param name="deliver">Hands a message to its protocol, with the sender and the time.</param>
/// <param name="refuse">Receives the sender of a message that turns out invalid later, and the reason.</param>
internal sealed class OrderedInbox(ApplyQueues applies, Action<ushort, byte[], long> deliver, Action<ushort, string> refuse)
{
    /// <summary>Repair messages can each take a millisecond, and clients wait for the others.</summary>
    private const int BulkPerTurn = 4;
    private const int PromptPerTurn = 64;

    private readonly Dictionary<(ushort, Lane), PeerLane> _lanes = [];
    private readonly List<PeerLane> _busy = [];

    public bool IsIdle => _busy.Count == 0;

    /// <summary>Whether <see cref="Advance"/> has left messages for the next turn.</summary>
    public bool HasDeliverable => _busy.Exists(static lane => lane.HasDeliverable);

    /// <summary>Whether something that a peer sent with its stream has not taken effect yet.</summary>
    public bool IsBehind(ushort node) => !LaneOf(node, Lane.Prompt).IsIdle;

    /// <exception cref="RecordFormatException">The message is invalid.</exception>
    public void Receive(ushort node, byte[] message, long now)
    {
        bool isProbe = message is [(byte)MessageKind.Probe or (byte)MessageKind.ProbeAnswer, ..];
        PeerLane lane = LaneOf(node, isProbe || message is [>= (byte)MessageKind.Roots and <= (byte)MessageKind.Joined, ..] ? Lane.Bulk : Lane.Prompt);
        if (lane.Held.Count == 0 && lane.Admits(message))
        {
            Deliver(lane, message, now);
        }
        else
        {
            lane.Held.Enqueue(message);
            applies.Undelivered.Add(node, message);
        }

        if (!lane.IsIdle && !_busy.Contains(lane))
        {
            _busy.Add(lane);
        }
    }

    /// <summary>Completes finished jobs, and delivers the messages that waited for them.</summary>
    public void Advance(long now)
    {
        foreach (PeerLane lane in _busy)
        {
            try
            {
                lane.Jobs.Complete(now);
                for (int left = lane.PerTurn; left > 0 && lane.HasDeliverable; left--)
                {
                    Deliver(lane, TakeHeld(lane), now);
                }
            }
            catch (RecordFormatException e)
            {
                refuse(lane.Node, e.Message);
            }
        }

        _busy.RemoveAll(static lane => lane.IsIdle);
    }

    public void Disconnect(ushort node)
    {
        foreach (PeerLane lane in _busy.Where(lane => lane.Node == node))
        {
            lane.Jobs.Abandon();
            while (lane.Held.Count > 0)
            {
                TakeHeld(lane);
            }
        }
    }

    private byte[] TakeHeld(PeerLane lane)
    {
        applies.Undelivered.Remove(lane.Node, lane.Held.Peek());
        return lane.Held.Dequeue();
    }

    private void Deliver(PeerLane lane, byte[] message, long now)
    {
        lane.Jobs.Message = message;
        try
        {
            lane.HasOnlyBatches = lane.Jobs.IsIdle ? message is [(byte)MessageKind.Batch, ..] : lane.HasOnlyBatches;
            deliver(lane.Node, message, now);
        }
        finally
        {
            lane.Jobs.Message = [];
        }
    }

    private PeerLane LaneOf(ushort node, Lane lane) => _lanes.TryGetValue((node, lane), out PeerLane? found)
        ? found
        : _lanes[(node, lane)] = new PeerLane(node, applies.Of(node, lane), lane == Lane.Bulk ? BulkPerTurn : PromptPerTurn);

    private sealed class PeerLane(ushort node, ApplyQueue jobs, int perTurn)
    {
        public ushort Node => node;

        public ApplyQueue Jobs => jobs;

        public int PerTurn => perTurn;

        public Queue<byte[]> Held { get; } = new();

        public bool HasOnlyBatches { get; set; }

        public bool IsIdle => jobs.IsIdle && Held.Count == 0;

        public bool HasDeliverable => Held.TryPeek(out byte[]? next) && Admits(next);

        /// <summary>Batches queue up behind batches, so that the apply thread does not idle between them. Acknowledgements concern
        /// the opposite stream, and would interrupt that all the time.</summary>
        public bool Admits(byte[] message) => jobs.IsIdle || (HasOnlyBatches && message switch
        {
            [(byte)MessageKind.Batch, ..] => jobs.Bytes + (jobs.Count * PeerBudget.MessageOverheadBytes) < Limits.ApplyQueueBytesMax,
            [(byte)MessageKind.Acknowledge or (byte)MessageKind.Clock, ..] => true,
            _ => false,
        });
    }
}
