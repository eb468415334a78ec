using Marekvs.Abstractions.Cluster;

namespace Marekvs.Host.Routing;

/// <summary>
/// A command that is sent to the soft owner of its keys while this node knows of no lead. That owner may pass it on to
/// one (<see cref="SentOn"/>), and then answers behind its own journal, which lacks the write. A lead runs nothing before
/// all nodes know of it, so this one can tell when the answer comes, and then waits for the lead's journal too.
/// </summary>
internal sealed class UnledCall : IRoutedCall
{
    private readonly IRoutedCall _call;

    /// <summary>Follows the call.</summary>
    /// <param name="call">The command on its way to the owner.</param>
    /// <param name="lead">The lead that there may come to be.</param>
    public UnledCall(IRoutedCall call, OneLead lead)
    {
        (_call, Node) = (call, call.Node);
        Reply = WaitAsync(lead);
    }

    public ushort Node { get; private set; }

    public Task<RoutedReply> Reply { get; }

    public void Stop(CallStop how) => _call.Stop(how);

    private async Task<RoutedReply> WaitAsync(OneLead lead)
    {
        RoutedReply reply = await _call.Reply.ConfigureAwait(false);
        if (reply is not { End: RoutedEnd.Answered, JournalPosition: 0 } || lead.TryCatchUp() is not { } question)
        {
            return reply;
        }

        RoutedReply behind = await question.Reply.ConfigureAwait(false);
        if (behind.End != RoutedEnd.Answered)
        {
            return reply;
        }

        Node = question.Node;
        return reply with { JournalPosition = behind.Reach, Reach = behind.Reach };
    }
}
