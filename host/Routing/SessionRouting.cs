using Marekvs.Abstractions.Cluster;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Routing;

/// <summary>What a session has to do with other nodes: the command that runs there, and what it wrote there.</summary>
internal sealed class SessionRouting
{
    private IRoutedCall? _call;
    private RoutedPipeline? _pipeline;
    private volatile bool _isHere;

    /// <summary>Of <see cref="Writes"/>, the newest ones that may be in partitions of other owners.</summary>
    private Dictionary<ushort, long>? _spanningWrites;

    /// <summary>Whether the command that was sent last uses keys of several partitions.</summary>
    private bool _spansPartitions;

    /// <summary>The command under way at another node, or null; others may read it.</summary>
    public IRoutedCall? Call => Volatile.Read(ref _call);

    /// <summary>Whether the next command is one of those that were sent together.</summary>
    public bool IsInPipeline => _pipeline is not null;

    /// <summary>Whether a command that looks before it writes runs here, or is about to; see <see cref="RunsHere"/>.
    /// </summary>
    public bool IsHere
    {
        get => _isHere;
        set => _isHere = value;
    }

    /// <summary>What that command looks at.</summary>
    public LookedAt Keys { get; set; }

    /// <summary>The partition for whose soft owner the last call was; null when it was for none.</summary>
    public ushort? Partition { get; private set; }

    /// <summary>When the command came, as a timestamp.</summary>
    public long Since { get; private set; }

    /// <summary>The node that last refused the command; 0 for none.</summary>
    public ushort Refuser { get; set; }

    /// <summary>Nodes that have not run it.</summary>
    public int Tries { get; set; }

    /// <summary>How often soft owners had changed when the last of them did not.</summary>
    public int Round { get; set; }

    /// <summary>Whether the command may use any key here, as far as it does not name them.</summary>
    public bool MayUseAnyKey { get; set; }

    /// <summary>Whether it has come upon a key of another owner.</summary>
    public bool SeeksLead { get; set; }

    /// <summary>Whether the command has waited for what it needs from other nodes.</summary>
    public bool IsPrepared { get; set; }

    /// <summary>The client's newest write at each node where it has written through this one.</summary>
    public Dictionary<ushort, RemoteWrite>? Writes { get; private set; }

    /// <summary>What WAIT or WAITAOF has learnt so far; null when it asks nobody.</summary>
    public AcknowledgementCount? Acknowledgements { get; set; }

    /// <summary>A command has come.</summary>
    public void Begin(long now) =>
        (Since, Refuser, Tries, Acknowledgements, IsPrepared) = (now, 0, 0, null, false);

    /// <summary>The client's writes at other nodes that the next command may meet. Where each keeps to one partition, they meet
    /// only at its owner.</summary>
    /// <param name="spansPartitions">Whether that command uses keys of several partitions.</param>
    public IReadOnlyList<(ushort Node, long Position)> WritesToAwait(bool spansPartitions)
    {
        _spansPartitions = spansPartitions;
        return spansPartitions && Writes is not null ? [.. Writes.Select(static write => (write.Key, write.Value.Position))]
            : _spanningWrites is not null ? [.. _spanningWrites.Select(static write => (write.Key, write.Value))]
            : [];
    }

    /// <summary>It is on its way.</summary>
    /// <param name="call">The call.</param>
    /// <param name="partition">The partition of its keys.</param>
    public void Follow(IRoutedCall call, ushort? partition)
    {
        Partition = partition;
        Volatile.Write(ref _call, call);
    }

    /// <summary>It is on its way, with some of those behind it.</summary>
    public void Follow(RoutedPipeline pipeline) => Follow(_pipeline = pipeline, partition: null);

    /// <summary>Comes to the next of those commands, all of which have ended.</summary>
    /// <returns>False when it has not run; else its reply is there to be taken.</returns>
    public bool TryFollowPipeline()
    {
        (IRoutedCall Call, ushort? Partition)? next = _pipeline!.Take();
        _pipeline = _pipeline.Count == 0 ? null : _pipeline;
        Partition = next?.Partition;
        Volatile.Write(ref _call, next?.Call);
        return next is not null;
    }

    /// <summary>It has ended.</summary>
    /// <param name="ticket">Is told of what it wrote here.</param>
    /// <returns>How, and where.</returns>
    public (RoutedReply Reply, ushort Node) TakeReply(CallTicket ticket)
    {
        IRoutedCall call = _call!;
        Volatile.Write(ref _call, null);
        ticket.ForgetGlances();
        RoutedReply reply = call.Reply.GetAwaiter().GetResult();
        if (call.Node == 0)
        {
            ticket.JournalPosition = Math.Max(ticket.JournalPosition, reply.JournalPosition);
        }
        else if (reply.JournalPosition > 0)
        {
            (Writes ??= [])[call.Node] = new RemoteWrite(reply.JournalPosition, Partition);
            if (_spansPartitions)
            {
                (_spanningWrites ??= [])[call.Node] = reply.JournalPosition;
            }
        }

        return (reply, call.Node);
    }
}

/// <summary>A write of a client at another node.</summary>
/// <param name="Position">Where it is in that node's journal.</param>
/// <param name="Partition">The partition of its key.</param>
internal readonly record struct RemoteWrite(long Position, ushort? Partition);
