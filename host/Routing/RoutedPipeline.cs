using Marekvs.Abstractions.Cluster;

namespace Marekvs.Host.Routing;

/// <summary>
/// The next commands of a client, which go to their owners in one call for each. When all calls have ended, the connection
/// comes to the commands in their order and takes what has become of each. One that has not run is sent as if it had just come.
/// </summary>
internal sealed class RoutedPipeline : IRoutedCall
{
    private readonly List<Share> _shares = [];

    // Null for a command that is this node's own.
    private readonly Queue<(Share? Share, int At)> _commands = new();

    /// <summary>Commands that the connection has not come to.</summary>
    public int Count => _commands.Count;

    ushort IRoutedCall.Node => 0;

    /// <summary>Completes when all calls have ended, and tells nothing of how.</summary>
    public Task<RoutedReply> Reply { get; private set; } = Task.FromResult(default(RoutedReply));

    /// <summary>Adds a command for another node.</summary>
    /// <param name="node">That node.</param>
    /// <param name="command">The command.</param>
    /// <param name="copied">What it waits for; see <see cref="CopyingCall"/>.</param>
    public void Add(ushort node, RoutedCommand command, Task? copied)
    {
        Share? share = _shares.Find(known => known.Node == node);
        if (share is null)
        {
            _shares.Add(share = new Share(node));
        }

        _commands.Enqueue((share, share.Commands.Count));
        share.Commands.Add(command);
        if (copied is not null)
        {
            share.Copies.Add(copied);
        }
    }

    /// <summary>Adds a command that runs when the connection comes to it.</summary>
    public void AddOwn() => _commands.Enqueue((null, 0));

    public void Send(ICommandRouter router)
    {
        foreach (Share share in _shares)
        {
            RoutedCommand joined = PipelineFormat.Join(share.Commands);
            share.Call = share.Copies.Count == 0
                ? router.Send(share.Node, joined)
                : new CopyingCall(router, share.Node, joined, Task.WhenAll(share.Copies));
        }

        Reply = WaitAsync();
    }

    public void Stop(CallStop how) => _shares.ForEach(share => share.Call!.Stop(how));

    /// <summary>Comes to the next command.</summary>
    /// <returns>Its call, which has ended, and the partition for which it was; null when it has not run.</returns>
    public (IRoutedCall Call, ushort? Partition)? Take() =>
        _commands.Dequeue() is ({ } share, var at) && share.Replies[at] is { End: not RoutedEnd.NotRun } reply
            ? (new EndedCall(share.Node, Task.FromResult(reply)), share.Commands[at].Partition)
            : null;

    private async Task<RoutedReply> WaitAsync()
    {
        foreach (Share share in _shares)
        {
            share.Replies = PipelineFormat.ReadReplies(await share.Call!.Reply.ConfigureAwait(false), share.Commands.Count);
        }

        return default;
    }

    /// <summary>The commands for one node.</summary>
    private sealed class Share(ushort node)
    {
        public ushort Node => node;

        public List<RoutedCommand> Commands { get; } = [];

        public List<Task> Copies { get; } = [];

        public IRoutedCall? Call { get; set; }

        public RoutedReply[] Replies { get; set; } = [];
    }

    private sealed record EndedCall(ushort Node, Task<RoutedReply> Reply) : IRoutedCall
    {
        public void Stop(CallStop how)
        {
        }
    }
}
