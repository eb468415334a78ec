using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Commands;

namespace Marekvs.Host.Routing;

/// <summary>A command of another node's client that a third node runs.</summary>
internal sealed class SentOn : IExecution
{
    private readonly IRoutedCall _call;

    /// <summary>Passes the answer on.</summary>
    /// <param name="call">The command on its way.</param>
    /// <param name="listener">Who waits for it.</param>
    public SentOn(IRoutedCall call, IExecutionListener listener)
    {
        _call = call;
        _ = PassOnAsync(listener);
    }

    public void Stop(CallStop how) => _call.Stop(how);

    private async Task PassOnAsync(IExecutionListener listener)
    {
        RoutedReply reply = await _call.Reply.ConfigureAwait(false);
        byte[]? answer = reply.End switch
        {
            RoutedEnd.Answered => reply.Bytes,
            RoutedEnd.InDoubt => CommandErrors.AsReply(CommandErrors.InDoubt),
            _ => null,
        };
        listener.Ended(answer, journalPosition: 0);
    }
}
