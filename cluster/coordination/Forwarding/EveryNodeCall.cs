using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// A command about the clients of a node, asked of all nodes of the region at once. What one does not tell, because it is lost or
/// does not know the question, is left out.
/// </summary>
internal sealed class EveryNodeCall : IRoutedCall
{
    private readonly IRoutedCall[] _others;

    public EveryNodeCall(ICommandRouter router, PeerExecutor executor, RoutedCommand command)
    {
        _others = [.. router.RegionPeers.Select(peer => router.Send(peer, command))];
        var here = new ExecutionEnd();
        executor.Start(command, here);
        Reply = SumUpAsync(here.WhenEnded, command.ProtocolVersion);
    }

    public ushort Node => 0;

    public Task<RoutedReply> Reply { get; }

    public void Stop(CallStop how)
    {
        foreach (IRoutedCall other in _others)
        {
            other.Stop(how);
        }
    }

    private async Task<RoutedReply> SumUpAsync(Task<RoutedReply> here, int protocolVersion)
    {
        RoutedReply own = await here;
        var sum = new ReplySum(own.Bytes);
        foreach (IRoutedCall other in _others)
        {
            RoutedReply reply = await other.Reply;
            if (reply.End == RoutedEnd.Answered)
            {
                sum.Add(reply.Bytes);
            }
        }

        return own with { Bytes = sum.ToReply(protocolVersion) };
    }
}
