using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>Waits for the end of what runs here.</summary>
/// <param name="pipeline">The listener of the pipeline that it is a part of, if any.</param>
internal sealed class ExecutionEnd(IExecutionListener? pipeline = null) : IExecutionListener
{
    private readonly TaskCompletionSource<RoutedReply> _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<RoutedReply> WhenEnded => _ended.Task;

    public void Waits()
    {
    }

    public Task? Reserve(long bytes) => pipeline?.Reserve(bytes);

    public void Ended(byte[]? reply, long journalPosition) => _ended.SetResult(
        new RoutedReply(reply is null ? RoutedEnd.NotRun : RoutedEnd.Answered, reply ?? [], journalPosition));
}
