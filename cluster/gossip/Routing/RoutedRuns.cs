using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>A command of a peer's client that runs here.</summary>
/// <param name="Node">The peer.</param>
/// <param name="Id">Its number there.</param>
/// <param name="Command">The command.</param>
/// <param name="Replies">The window of its connection.</param>
internal sealed record RoutedRun(ushort Node, ulong Id, RoutedCommand Command, ReplyWindow Replies)
{
    /// <summary>Whether it has been handed to the node; before that it waits for its client's writes, or until the
    /// peer has fetched long replies.</summary>
    public bool IsStarted { get; set; }

    public bool Waits { get; set; }

    /// <summary>What the sender has asked for.</summary>
    public CallStop? Stop { get; set; }

    public byte[]? Reply { get; set; }
}

/// <summary>
/// The commands of other nodes' clients that run here, because this node takes itself for the soft owner of their keys.
/// Each runs once at most: a number that is not above the last one is not looked at.
/// </summary>
internal sealed class RoutedRuns(
    IStreamProgress streams, RoutingOptions options, IRoutingSink sink, Action<Outgoing> send)
{
    private readonly Dictionary<ushort, Peer> _peers = [];
    private readonly List<RoutedRun> _behind = [];
    private long _keepAliveAt;

    public int Count => _peers.Values.Sum(peer => peer.Runs.Count);

    public long Started { get; private set; }

    public long Refused { get; private set; }

    /// <summary>Commands that ran though the client's own writes could not be taken in here.</summary>
    public long Early { get; private set; }

    /// <summary>Tells of a partition whether this node is its soft owner.</summary>
    public Func<ushort, bool> IsMine { get; set; } = _ => false;

    private CausalBarrier Barrier => streams.Barrier;

    public void Connect(ushort node) => _peers[node] = new Peer(new ReplyWindow(options));

    /// <summary>Nobody waits for the replies any more.</summary>
    public void Disconnect(ushort node)
    {
        if (_peers.Remove(node, out Peer? peer))
        {
            foreach (RoutedRun run in peer.Runs.Values.Where(run => run.IsStarted && run.Reply is null))
            {
                sink.Stop(run, CallStop.Abandon);
            }

            peer.Replies.Close();
            _behind.RemoveAll(run => run.Node == node);
        }
    }

    public void Take(ushort node, ulong id, RoutedCommand command)
    {
        Peer peer = _peers[node];
        if (id <= peer.LastId)
        {
            return;
        }

        peer.LastId = id;
        var run = new RoutedRun(node, id, command, peer.Replies);
        if (!IsWelcome(peer, command))
        {
            Refuse(run);
            return;
        }

        peer.Runs.Add(id, run);
        if (MayStart(run))
        {
            Start(run);
        }
        else
        {
            _behind.Add(run);
        }
    }

    /// <summary>The sender's client wants to wait no longer. Abandoning a call that has ended acknowledges its reply.</summary>
    public void Stop(ushort node, ulong id, CallStop how)
    {
        RoutedRun? run = _peers[node].Runs.GetValueOrDefault(id);
        run?.Stop = how;
        if (run is { IsStarted: true, Reply: null })
        {
            sink.Stop(run, how);
        }
        else if (run is not null && how == CallStop.Abandon)
        {
            _behind.Remove(run);
            Forget(run);
        }

        if (how == CallStop.Abandon)
        {
            _peers[node].Replies.Release(id);
        }
    }

    /// <summary>More of a reply is wanted.</summary>
    public void More(ushort node, ulong id, uint from)
    {
        if (!_peers[node].Runs.TryGetValue(id, out RoutedRun? run) || run.Reply is not { } reply || from >= reply.Length)
        {
            throw new RecordFormatException("a request reads past the end of a reply");
        }

        ReadOnlySpan<byte> part = reply.AsSpan((int)from, Math.Min(options.PartBytes, reply.Length - (int)from));
        send(new Outgoing(node, Lane.Prompt, PartMessage.Write(MessageKind.RoutedPart, id, from, part)));
        if (from + part.Length == reply.Length)
        {
            Forget(run);
        }
    }

    /// <summary>A command has had no effect yet and waits for keys.</summary>
    public void Waits(RoutedRun run)
    {
        if (!IsKnown(run))
        {
            return;
        }

        run.Waits = true;
        run.Replies.Release(run.Id);
        send(new Outgoing(run.Node, Lane.Prompt, SignalMessage.Write(MessageKind.RoutedWaits, run.Id)));
        LeaveToOthers(run);
    }

    /// <summary>A command is over.</summary>
    /// <param name="run">The command.</param>
    /// <param name="reply">The whole reply; null when it had no effect.</param>
    /// <param name="written">Where its write is in this node's journal, 0 when it wrote nothing.</param>
    public void End(RoutedRun run, byte[]? reply, long written)
    {
        if (!IsKnown(run))
        {
            return;
        }

        bool isAbandoned = run.Stop == CallStop.Abandon;
        run.Replies.Hold(run.Id, isAbandoned ? 0 : reply?.Length ?? 0);
        if (reply is null)
        {
            Forget(run);
            Refuse(run);
            return;
        }

        if (isAbandoned)
        {
            Forget(run);
            return;
        }

        // What the reply tells of may have been written by others: the journal counts as a whole, and is sent first.
        streams.Hurry(run.Node);
        var message = new ReplyMessage(run.Id, HasRun: true, written, streams.OwnEnd, (uint)reply.Length);
        int first = Math.Min(options.PartBytes, reply.Length);
        send(new Outgoing(run.Node, Lane.Prompt, message.Write(reply.AsSpan(0, first))));
        run.Reply = reply;
        _peers[run.Node].HeldBytes += reply.Length;
        if (first == reply.Length)
        {
            Forget(run);
        }
    }

    /// <summary>Other nodes may be the soft owners now: what waits here for their keys is given back.</summary>
    public void OwnersChanged()
    {
        foreach (RoutedRun run in _peers.Values.SelectMany(peer => peer.Runs.Values).Where(run => run.Waits).ToArray())
        {
            LeaveToOthers(run);
        }
    }

    /// <summary>Sends keep-alives, and starts the commands whose clients' writes have arrived.</summary>
    public void Tick(long now)
    {
        if (now >= _keepAliveAt)
        {
            _keepAliveAt = now + options.KeepAliveMilliseconds;
            foreach (RoutedRun run in _peers.Values.SelectMany(peer => peer.Runs.Values).Where(run => !run.Waits && sink.IsLongRunning(run)))
            {
                send(new Outgoing(run.Node, Lane.Prompt, SignalMessage.Write(MessageKind.RoutedKeepAlive, run.Id)));
            }
        }

        if (_behind.Count == 0)
        {
            return;
        }

        foreach (RoutedRun run in _behind.ToArray())
        {
            if (MayStart(run))
            {
                _behind.Remove(run);
                Start(run);
            }
        }
    }

    private bool IsWelcome(Peer peer, RoutedCommand command) =>
        peer.Runs.Count < options.RunsMax && (command.Partition is not { } partition || IsMine(partition));

    /// <summary>The sender has flushed its own stream ahead of the request.</summary>
    private bool MayStart(RoutedRun run) => (run.Command.AfterOthers.Count == 0 || Barrier.Await(WritesAtOthers(run.Command))) &&
        Barrier.Has(run.Node, run.Command.After) && _peers[run.Node].HeldBytes < options.HeldBytesMax;

    /// <summary>A command that takes a distributed lock gets the writes of connected nodes through it.</summary>
    private IEnumerable<(ushort Node, long Position)> WritesAtOthers(RoutedCommand command) =>
        command.RaisesFence ? command.AfterOthers.Where(write => Barrier.IsExpected(write.Node)) : command.AfterOthers;

    private bool IsKnown(RoutedRun run) =>
        _peers.TryGetValue(run.Node, out Peer? peer) && peer.Runs.TryGetValue(run.Id, out RoutedRun? known) &&
        ReferenceEquals(known, run);

    private void Start(RoutedRun run)
    {
        Started++;
        Early += Barrier.Lacks(run.Node, run.Command.After) || WritesAtOthers(run.Command).Any(write => Barrier.Lacks(write.Node, write.Position)) ? 1 : 0;
        run.IsStarted = true;
        sink.Run(run);
        if (run.Stop is { } how)
        {
            sink.Stop(run, how);
        }
    }

    private void LeaveToOthers(RoutedRun run)
    {
        if (run.Reply is null && run.Command.Partition is { } partition && !IsMine(partition))
        {
            sink.Stop(run, CallStop.Abandon);
        }
    }

    private void Refuse(RoutedRun run)
    {
        Refused++;
        send(new Outgoing(
            run.Node, Lane.Prompt, new ReplyMessage(run.Id, HasRun: false, 0, 0, 0).Write([])));
    }

    private void Forget(RoutedRun run)
    {
        Peer peer = _peers[run.Node];
        peer.Runs.Remove(run.Id);
        peer.HeldBytes -= run.Reply?.Length ?? 0;
    }

    private sealed class Peer(ReplyWindow replies)
    {
        public ReplyWindow Replies => replies;

        public ulong LastId { get; set; }

        public Dictionary<ulong, RoutedRun> Runs { get; } = [];

        public long HeldBytes { get; set; }
    }
}
