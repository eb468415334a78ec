using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Applying;

/// <summary>Every batch needs an apply thread here, which the test plays.</summary>
[TestClass]
public sealed class OrderedInboxTests : IAsyncDisposable
{
    private readonly KeyspaceRunner _node = new();
    private readonly Queue<ApplyQueue> _scheduled = [];
    private readonly List<string> _log = [];
    private readonly ApplyQueues _applies;
    private readonly OrderedInbox _inbox;
    private Func<bool> _work = static () => true;

    public OrderedInboxTests()
    {
        _applies = new ApplyQueues(_node.Keyspace, _scheduled.Enqueue);
        _inbox = new OrderedInbox(_applies, Deliver, (node, reason) => _log.Add($"{node}:{reason}"));
    }

    private string Log => string.Join(' ', _log);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    public void Messages_WaitOnlyForEarlierBatchesOfTheirPeerAndLane()
    {
        Receive(2, MessageKind.Batch, MessageKind.Acknowledge, MessageKind.Published, MessageKind.Batch, MessageKind.Roots);
        Receive(3, MessageKind.Published);
        Assert.AreEqual("2:Acknowledge 2:Roots 3:Published", Log);

        _log.Clear();
        ApplyAll();
        Assert.AreEqual("2:Batch 2:Published 2:Batch", Log);
    }

    [TestMethod]
    public void FinishedJob_DoesNotRetainItsMessage()
    {
        var queue = new ApplyQueue(_node.Keyspace, _scheduled.Enqueue);
        WeakReference message = ApplyOne(queue);

        GC.Collect();

        Assert.AreEqual((false, true), (message.IsAlive, queue.IsIdle));
    }

    [TestMethod]
    public void Flood_IsHandedOverInPart_AndTheRestIsCounted()
    {
        byte[] batch = [(byte)MessageKind.Batch, .. new byte[Limits.ApplyQueueBytesMax / 4]];
        for (int i = 0; i < 40; i++)
        {
            _inbox.Receive(2, batch, now: 0);
        }

        Assert.AreEqual(4, _applies.Of(2, Lane.Prompt).Count);
        Assert.IsGreaterThanOrEqualTo(36L * batch.Length, _applies.Undelivered.Bytes);
        ApplyAll();
        Assert.AreEqual((40, 0L), (_log.Count, _applies.Undelivered.Bytes));
    }

    [TestMethod]
    public void InvalidBatch_FoundOnAnApplyThread_EndsItsConnectionAndNoLaterOne()
    {
        _work = static () => throw new RecordFormatException("invalid");
        Receive(2, MessageKind.Batch);
        Receive(3, MessageKind.Batch, MessageKind.Published);
        _inbox.Disconnect(3);
        ApplyAll();
        Assert.StartsWith("2:", _log.Single());
        Assert.Contains("invalid", Log);
    }

    [TestMethod]
    public void Disconnect_IsPostponedUntilThePeersWritesAreApplied()
    {
        var events = new PostponedEvents<string>(_inbox.IsBehind);
        Receive(2, MessageKind.Batch);
        Assert.IsFalse(events.TryAdd(3, "down", isDisconnect: true));
        Assert.IsTrue(events.TryAdd(2, "down", isDisconnect: true));
        Assert.IsTrue(events.TryAdd(2, "up", isDisconnect: false));
        Assert.IsFalse(events.TryTake(out _));

        ApplyAll();
        while (events.TryTake(out string? happened))
        {
            _log.Add(happened!);
        }

        Assert.AreEqual("2:Batch down up", Log);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference ApplyOne(ApplyQueue queue)
    {
        byte[] message = [(byte)MessageKind.Batch];
        queue.Post(new ApplyJob(static _ => { }) { Step = () => message.Length > 0 }, now: 0);
        queue.Step(out _);
        queue.Complete(now: 0);
        return new WeakReference(message);
    }

    private void Receive(ushort node, params MessageKind[] kinds) => Array.ForEach(kinds, kind => _inbox.Receive(node, [(byte)kind], now: 0));

    private void Deliver(ushort node, byte[] message, long now)
    {
        string line = $"{node}:{(MessageKind)message[0]}";
        if ((MessageKind)message[0] == MessageKind.Batch)
        {
            _applies.Of(node, Lane.Prompt).Post(new ApplyJob(_ => _log.Add(line)) { Step = _work }, now);
        }
        else
        {
            _log.Add(line);
        }
    }

    private void ApplyAll()
    {
        while (_scheduled.TryDequeue(out ApplyQueue? queue))
        {
            if (queue.Step(out _))
            {
                _scheduled.Enqueue(queue);
            }

            _inbox.Advance(now: 0);
        }
    }
}
