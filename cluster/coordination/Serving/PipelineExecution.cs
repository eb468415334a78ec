using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// Commands of another node's client that came together. They run one after the other, each as if it had come alone. None
/// runs behind one that has not, so that the sender can go on from there in their order.
/// </summary>
/// <param name="commands">The commands.</param>
/// <param name="run">Begins one on the thread that calls.</param>
/// <param name="whenSafe">Completes when the journal up to a position is as safe as a reply needs it.</param>
/// <param name="listener">Who waits for them.</param>
/// <param name="time">The clock.</param>
internal sealed class PipelineExecution(
    IReadOnlyList<RoutedCommand> commands, Func<RoutedCommand, IExecutionListener, IExecution?> run, Func<long, ValueTask> whenSafe,
    IExecutionListener listener, TimeProvider time) : IExecution, IThreadPoolWorkItem
{
    private volatile IExecution? _current;
    private volatile bool _isStopped;

    public bool IsLongRunning => _current is { IsLongRunning: true };

    /// <summary>Nothing of it waits for keys, so this means that nobody wants the replies.</summary>
    public void Stop(CallStop how)
    {
        _isStopped = true;
        _current?.Stop(how);
    }

    void IThreadPoolWorkItem.Execute() => _ = RunAsync();

    private async Task RunAsync()
    {
        List<RoutedReply> replies = await RunInOrderAsync();
        long written = replies.Count == 0 ? 0 : replies.Max(static reply => reply.JournalPosition);
        try
        {
            await whenSafe(written);
        }
        catch (IOException)
        {
            // Nobody can say what of them will last.
            byte[] error = RoutingErrors.AsReply(RespErrors.SyncFailed);
            replies = replies.ConvertAll(reply => reply with { Bytes = error });
        }

        listener.Ended(replies.Count == 0 ? null : PipelineFormat.WriteReplies(replies), written);
    }

    private async Task<List<RoutedReply>> RunInOrderAsync()
    {
        var replies = new List<RoutedReply>(commands.Count);
        (long bytes, long began) = (0, time.GetTimestamp());
        foreach (RoutedCommand command in commands)
        {
            var end = new ExecutionEnd(listener);
            if (_isStopped || bytes >= Limits.RoutedPipelineBytesMax ||
                time.GetElapsedTime(began).TotalSeconds >= Limits.RoutedPipelineSecondsMax ||
                (_current = run(command, end)) is null ||
                await end.WhenEnded is not { End: RoutedEnd.Answered } reply)
            {
                break;
            }

            replies.Add(reply);
            bytes += reply.Bytes.Length;
        }

        return replies;
    }
}
