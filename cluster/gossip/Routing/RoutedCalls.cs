using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>
/// The commands of this node's clients that run at other nodes. A call ends once, whatever happens: with its reply, as
/// not run, or in doubt when its node was lost in the middle. A reply is held back until what it tells of is here too: a
/// client must not read what was there before. A call that makes no progress for too long is in doubt.
/// </summary>
internal sealed class RoutedCalls(IStreamProgress streams, RoutingOptions options, Action<Outgoing> send)
{
    private const long LookEvery = 100;

    private readonly SortedDictionary<ulong, Call> _calls = [];
    private readonly List<Call> _arrived = [];
    private readonly SortedList<ushort, RequestWindow> _windows = [];
    private ulong _lastId;
    private long _lookAt;

    public int Count => _calls.Count;

    public long Sent { get; private set; }

    /// <summary>Calls that other nodes did not run.</summary>
    public long NotRun { get; private set; }

    public long InDoubt { get; private set; }

    /// <summary>Replies that were given though what they tell of could not be taken in here.</summary>
    public long Early { get; private set; }

    /// <summary>Sends a command to a connected node.</summary>
    /// <returns>The number of the call, for <see cref="Stop"/>; 0 when it is over.</returns>
    public ulong Begin(IRoutedCaller caller, ushort node, RoutedCommand command, long now)
    {
        if (command.Arguments.Length > options.RequestBytesMax)
        {
            NotRun++;
            caller.Complete(new RoutedReply(RoutedEnd.NotRun, [], 0));
            return 0;
        }

        if (streams.AcknowledgedBy(node) < command.After)
        {
            // It waits there for its client's writes, which may be of partitions that the stream leaves out.
            streams.Hurry(node);
        }

        RequestWindow window = _windows.GetValueOrDefault(node) ?? (_windows[node] = new RequestWindow(options));
        var call = new Call(++_lastId, node, caller) { After = command.After, Unsent = command };
        RestartTimeout(call, now);
        _calls.Add(call.Id, call);
        window.Enqueue(call.Id);
        SendWaiting(window, now);
        return call.Id;
    }

    /// <summary>Ends the wait of a call. Nobody waits for one that is abandoned.</summary>
    public void Stop(ulong id, CallStop how)
    {
        if (!_calls.TryGetValue(id, out Call? call))
        {
            return;
        }

        call.Stop = how;
        if (call.Unsent is null)
        {
            send(new Outgoing(call.Node, Lane.Prompt, SignalMessage.Stop(id, how)));
        }

        if (how == CallStop.Abandon)
        {
            End(call, RoutedEnd.InDoubt);
        }
    }

    /// <summary>A node is gone. Calls that waited for keys there have had no effect but one that nobody heard of, as
    /// when the connection of a client breaks.</summary>
    public void Disconnect(ushort node)
    {
        foreach (Call call in _calls.Values.Where(call => call.Node == node).ToArray())
        {
            bool isAnswered = call.IsComplete;
            bool hasNotRun = call.Waits || call.Unsent is not null;
            InDoubt += isAnswered || hasNotRun ? 0 : 1;
            End(call, isAnswered ? RoutedEnd.Answered : hasNotRun ? RoutedEnd.NotRun : RoutedEnd.InDoubt);
        }
    }

    /// <summary>A call has had no effect yet and waits for keys.</summary>
    public void TakeWaits(ushort node, ulong id)
    {
        if (Find(node, id) is { } call)
        {
            call.Waits = true;
            _windows[node].Release(id);
        }
    }

    public void KeepAlive(ushort node, ulong id, long now)
    {
        if (Find(node, id) is { } call)
        {
            RestartTimeout(call, now);
            _windows[node].Release(id);
        }
    }

    public void TakeReply(ushort node, ReplyMessage reply, ReadOnlySpan<byte> first, long now)
    {
        if (Find(node, reply.Id) is not { } call)
        {
            return;
        }

        if (call.Reply is not null || reply.Length > options.ReplyBytesMax || first.Length > reply.Length)
        {
            throw new RecordFormatException("invalid reply to a forwarded command");
        }

        if (!reply.HasRun)
        {
            NotRun++;
            End(call, RoutedEnd.NotRun);
            return;
        }

        // From now on it has had its effect.
        _windows[node].Release(call.Id);
        call.Waits = false;
        call.Written = reply.Written;
        call.Reach = reply.Reach;
        call.Length = reply.Length;
        call.Reply = [];
        Append(call, first, now);
    }

    public void TakePart(ushort node, ulong id, uint from, ReadOnlySpan<byte> bytes, long now)
    {
        if (Find(node, id) is not { } call)
        {
            return;
        }

        if (call.Reply is null || from != call.Reply.Count || bytes.IsEmpty || from + (long)bytes.Length > call.Length)
        {
            throw new RecordFormatException("a part of a reply is out of place");
        }

        Append(call, bytes, now);
    }

    /// <summary>Gives the replies whose effects are here by now, and gives up what takes too long.</summary>
    public void Tick(long now)
    {
        for (int i = 0; i < _windows.Count; i++)
        {
            SendWaiting(_windows.GetValueAtIndex(i), now);
        }

        if (_arrived.Count > 0)
        {
            foreach (Call call in _arrived.ToArray())
            {
                if (streams.Barrier.Has(call.Node, call.Reach))
                {
                    Early += IsHere(call) ? 0 : 1;
                    End(call, RoutedEnd.Answered);
                }
                else if (HasTimedOut(call, now))
                {
                    InDoubt++;
                    End(call, RoutedEnd.InDoubt);
                }
            }
        }

        if (now < _lookAt)
        {
            return;
        }

        _lookAt = now + LookEvery;
        foreach (Call call in _calls.Values.Where(call => !call.IsComplete && !call.Waits && HasTimedOut(call, now)).ToArray())
        {
            InDoubt++;
            Stop(call.Id, CallStop.Abandon);
        }
    }

    private void SendWaiting(RequestWindow window, long now)
    {
        while (window.TryTake(out ulong id))
        {
            if (_calls.GetValueOrDefault(id) is not { Unsent: { } command } call)
            {
                continue;
            }

            call.Unsent = null;
            Sent++;
            RestartTimeout(call, now);
            window.NoteSent(id, command.Arguments.Length);
            send(new Outgoing(call.Node, Lane.Prompt, RequestMessage.Write(id, command)));
            if (call.Stop is { } how)
            {
                Stop(id, how);
            }
        }
    }

    private void Append(Call call, ReadOnlySpan<byte> bytes, long now)
    {
        List<byte> reply = call.Reply!;
        reply.AddRange(bytes);
        RestartTimeout(call, now);
        if (!call.IsComplete)
        {
            send(new Outgoing(
                call.Node, Lane.Prompt, PartMessage.Write(MessageKind.RoutedMore, call.Id, (uint)reply.Count, [])));
        }
        else if (IsHere(call))
        {
            End(call, RoutedEnd.Answered);
        }
        else
        {
            _arrived.Add(call);
        }
    }

    private void RestartTimeout(Call call, long now) => (call.Deadline, call.Lag) = (now + options.AnswerMilliseconds, LagOf(call));

    /// <summary>A large write can take long to replicate, so a shrinking lag counts as progress.</summary>
    private bool HasTimedOut(Call call, long now)
    {
        if (LagOf(call) is > 0 and long lag && lag < call.Lag)
        {
            RestartTimeout(call, now);
        }

        return now >= call.Deadline;
    }

    /// <summary>The journal bytes that must be replicated before the call can start or, once it has run, be answered.</summary>
    private long LagOf(Call call) => call.IsComplete ? call.Reach - streams.TakenIn(call.Node) : call.After - streams.AcknowledgedBy(call.Node);

    private bool IsHere(Call call) => !streams.Barrier.Lacks(call.Node, call.Reach);

    private Call? Find(ushort node, ulong id) =>
        _calls.TryGetValue(id, out Call? call) && call.Node == node ? call : null;

    private void End(Call call, RoutedEnd end)
    {
        _calls.Remove(call.Id);
        _windows[call.Node].Release(call.Id);
        _arrived.Remove(call);
        if (call is { Length: > ReplyWindow.SmallBytesMax, Stop: not CallStop.Abandon })
        {
            send(new Outgoing(call.Node, Lane.Prompt, SignalMessage.Stop(call.Id, CallStop.Abandon)));
        }

        call.Caller.Complete(end == RoutedEnd.Answered
            ? new RoutedReply(end, [.. call.Reply!], call.Written) { Reach = call.Reach }
            : new RoutedReply(end, [], 0));
    }

    private sealed class Call(ulong id, ushort node, IRoutedCaller caller)
    {
        public ulong Id => id;

        public ushort Node => node;

        public IRoutedCaller Caller => caller;

        /// <summary>The command, while it waits in the <see cref="RequestWindow"/>.</summary>
        public RoutedCommand? Unsent { get; set; }

        public CallStop? Stop { get; set; }

        public bool Waits { get; set; }

        public long After { get; init; }

        public long Deadline { get; set; }

        /// <summary>The lag when the deadline was set.</summary>
        public long Lag { get; set; }

        /// <summary>What has come of the reply; null while nothing has.</summary>
        public List<byte>? Reply { get; set; }

        public uint Length { get; set; }

        public long Written { get; set; }

        public long Reach { get; set; }

        public bool IsComplete => Reply is not null && Reply.Count == Length;
    }
}
