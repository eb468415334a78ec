using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Commands;

namespace Marekvs.Host.Routing;

/// <summary>A command that waits for something before it runs here, such as that this node may lead. It has not run
/// then, and is looked at again.</summary>
internal sealed class PreparedCall : IRoutedCall
{
    private static readonly RoutedReply NotRun = new(RoutedEnd.NotRun, [], 0);

    /// <param name="prepared">What it waits for.</param>
    public PreparedCall(Task prepared) => Reply = WaitAsync(prepared);

    /// <param name="claim">The claim to lead; where that stays open, the command is refused.</param>
    public PreparedCall(Task<LeadClaim> claim) => Reply = WaitForLeadAsync(claim);

    /// <param name="refuser">A node that has not run it.</param>
    /// <param name="agreement">Whether the two have come to one view of its owner; see <see cref="Succession"/>.</param>
    public PreparedCall(ushort refuser, Task<bool> agreement) => Reply = WaitForAgreementAsync(refuser, agreement);

    /// <summary>The node that the command has to do without; 0 for none.</summary>
    public ushort Node { get; private set; }

    public Task<RoutedReply> Reply { get; }

    /// <summary>It soon ends by itself.</summary>
    public void Stop(CallStop how)
    {
    }

    private static async Task<RoutedReply> WaitAsync(Task prepared)
    {
        await prepared.ConfigureAwait(false);
        return NotRun;
    }

    private static async Task<RoutedReply> WaitForLeadAsync(Task<LeadClaim> claim) =>
        await claim.ConfigureAwait(false) == LeadClaim.Open
            ? new RoutedReply(RoutedEnd.Answered, CommandErrors.AsReply(CommandErrors.NoLead), 0)
            : NotRun;

    private async Task<RoutedReply> WaitForAgreementAsync(ushort refuser, Task<bool> agreement)
    {
        Node = await agreement.ConfigureAwait(false) ? (ushort)0 : refuser;
        return NotRun;
    }
}
