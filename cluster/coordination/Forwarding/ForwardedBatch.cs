using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>Pipelined commands that are forwarded with one request per node. When all requests have ended, the connection takes the
/// outcomes in order, and routes a command that has not run as if it had just arrived.</summary>
internal sealed class ForwardedBatch : IRoutedCall
{
    private readonly List<Share> _shares = [];

    /// <summary>The share is null for a command that stays on this node.</summary>
    private readonly Queue<(Share? Share, int Index, Destination Destination)> _commands = new();

    /// <summary>The commands that the connection has not taken yet.</summary>
    public int Count => _commands.Count;

    /// <summary>Whether the next command was left out because it has another partition coordinator.</summary>
    public bool EndsAtOtherCoordinator { get; set; }

    ushort IRoutedCall.Node => 0;

    /// <summary>Completes, without a result, when all requests have ended.</summary>
    public Task<RoutedReply> Reply { get; private set; } = Task.FromResult(default(RoutedReply));

    /// <param name="node">The receiver.</param>
    /// <param name="destination">Its role.</param>
    /// <param name="arguments">The encoded command.</param>
    /// <param name="first">A task that must complete before the command is sent.</param>
    public void Add(ushort node, Destination destination, byte[] arguments, Task? first)
    {
        Share? share = _shares.Find(known => known.Node == node);
        if (share is null)
        {
            _shares.Add(share = new Share(node));
        }

        _commands.Enqueue((share, share.Commands.Count, destination));
        share.Commands.Add(new RoutedCommand(arguments) { Partition = destination.Partition });
        share.First = Work.Both(share.First, first);
    }

    /// <summary>Adds a command that runs when the connection reaches it.</summary>
    public void AddLocal() => _commands.Enqueue(default);

    /// <param name="router">The transport.</param>
    /// <param name="header">The client's part of each request.</param>
    public void Send(ICommandRouter router, RoutedCommand header)
    {
        foreach (Share share in _shares)
        {
            share.Call = PendingCall.Send(router, share.Node, header with { Arguments = PipelineFormat.Join(share.Commands).Arguments }, share.First);
        }

        Reply = WaitAsync();
    }

    public void Stop(CallStop how) => _shares.ForEach(share => share.Call!.Stop(how));

    /// <summary>Takes the outcome of the next command; null if it has not run.</summary>
    public (IRoutedCall? Call, Destination? Destination) Take() =>
        _commands.Dequeue() is ({ } share, var index, var destination) && share.Replies[index] is { End: not RoutedEnd.NotRun } reply
            ? (new PendingCall(share.Node, Task.FromResult(reply)), destination)
            : (null, null);

    private async Task<RoutedReply> WaitAsync()
    {
        foreach (Share share in _shares)
        {
            share.Replies = PipelineFormat.ReadReplies(await share.Call!.Reply, share.Commands.Count);
        }

        return default;
    }

    /// <summary>The commands for one node.</summary>
    private sealed class Share(ushort node)
    {
        public ushort Node => node;

        public List<RoutedCommand> Commands { get; } = [];

        public Task? First { get; set; }

        public IRoutedCall? Call { get; set; }

        public RoutedReply[] Replies { get; set; } = [];
    }
}
