using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Host.Routing;

/// <summary>
/// Commands of another node's client that came together. They run one after the other, each as if it had come alone. None
/// runs behind one that has not, so that the sender can go on from there in their order.
/// </summary>
/// <param name="commands">The commands.</param>
/// <param name="run">Begins one on the thread that calls.</param>
/// <param name="listener">Who waits for them.</param>
/// <param name="time">The clock.</param>
internal sealed class PipelineExecution(
    IReadOnlyList<RoutedCommand> commands, Func<RoutedCommand, IExecutionListener, IExecution?> run, IExecutionListener listener,
    TimeProvider time) : IExecution, IThreadPoolWorkItem
{
    /// <summary>No more of them begin after that. The sender waits for all no longer than for one, so with a slow disk it would
    /// have to take all for in doubt.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(1);

    private volatile IExecution? _current;
    private volatile bool _isStopped;

    /// <summary>Nothing of it waits for keys, so this means that nobody wants the replies.</summary>
    public void Stop(CallStop how)
    {
        _isStopped = true;
        _current?.Stop(how);
    }

    void IThreadPoolWorkItem.Execute() => _ = RunAsync();

    private async Task RunAsync()
    {
        var replies = new RecordWriter();
        (long written, long began) = (0, time.GetTimestamp());
        foreach (RoutedCommand command in commands)
        {
            var end = new ExecutionEnd();
            if (_isStopped || replies.Length >= Limits.RoutedPipelineBytesMax || time.GetElapsedTime(began) >= TimeMax ||
                (_current = run(command, end)) is null ||
                await end.WhenEnded.ConfigureAwait(false) is not { End: RoutedEnd.Answered } reply)
            {
                break;
            }

            PipelineFormat.WriteReply(replies, reply);
            written = Math.Max(written, reply.JournalPosition);
        }

        listener.Ended(replies.Length == 0 ? null : replies.ToArray(), written);
    }
}
