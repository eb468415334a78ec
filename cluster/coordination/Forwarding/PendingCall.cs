using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>A step of routing that ends by itself and never blocks on keys.</summary>
/// <param name="Node">The node that replies; 0 for this one.</param>
/// <param name="Reply">The outcome.</param>
internal sealed record PendingCall(ushort Node, Task<RoutedReply> Reply) : IRoutedCall
{
    public static RoutedReply NotRun => new(RoutedEnd.NotRun, [], 0);

    /// <summary>Waits for a task, after which the call is routed again.</summary>
    public static PendingCall After(Task task) => new(0, WaitAsync(task));

    /// <summary>As <see cref="After"/>, but fails the call if the handoff times out.</summary>
    public static PendingCall AfterHandoff(Task<HandoffResult> handoff) => new(0, WaitForHandoffAsync(handoff));

    public static PendingCall Fail(ReadOnlySpan<byte> error) =>
        new(0, Task.FromResult(new RoutedReply(RoutedEnd.Answered, RoutingErrors.AsReply(error), 0)));

    /// <summary>Sends a command once a task, if any, has completed.</summary>
    public static IRoutedCall Send(ICommandRouter router, ushort node, RoutedCommand command, Task? first) =>
        first is null ? router.Send(node, command) : new PendingCall(node, SendAsync(router, node, command, first));

    public void Stop(CallStop how)
    {
    }

    private static async Task<RoutedReply> WaitAsync(Task task)
    {
        await task;
        return NotRun;
    }

    private static async Task<RoutedReply> WaitForHandoffAsync(Task<HandoffResult> handoff) => await handoff == HandoffResult.TimedOut
        ? new RoutedReply(RoutedEnd.Answered, RoutingErrors.AsReply(RoutingErrors.HandoffTimedOut), 0)
        : NotRun;

    private static async Task<RoutedReply> SendAsync(ICommandRouter router, ushort node, RoutedCommand command, Task first)
    {
        await first;
        return await router.Send(node, command).Reply;
    }
}
