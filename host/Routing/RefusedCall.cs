using Marekvs.Abstractions.Cluster;

namespace Marekvs.Host.Routing;

/// <summary>A command that a node has not run, while the two come to one view of its owner; see <see cref="Succession"/>.
/// </summary>
internal sealed class RefusedCall : IRoutedCall
{
    /// <param name="refuser">That node.</param>
    /// <param name="agreement">Tells whether they have.</param>
    public RefusedCall(ushort refuser, Task<bool> agreement) => Reply = WaitAsync(refuser, agreement);

    /// <summary>The node that the command has to do without; 0 for none.</summary>
    public ushort Node { get; private set; }

    public Task<RoutedReply> Reply { get; }

    /// <summary>It soon ends by itself.</summary>
    public void Stop(CallStop how)
    {
    }

    private async Task<RoutedReply> WaitAsync(ushort refuser, Task<bool> agreement)
    {
        Node = await agreement.ConfigureAwait(false) ? (ushort)0 : refuser;
        return new RoutedReply(RoutedEnd.NotRun, [], 0);
    }
}
