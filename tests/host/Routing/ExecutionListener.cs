using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Routing;

/// <summary>Takes what an execution tells.</summary>
internal sealed class ExecutionListener : IExecutionListener
{
    private static readonly TimeSpan Patience = Eventually.Patience;

    private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<(string? Reply, long Position)> _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task WhenWaiting => _waiting.Task.WaitAsync(Patience);

    public Task<(string? Reply, long Position)> WhenEnded => _ended.Task.WaitAsync(Patience);

    /// <summary>The thread that has told of the end.</summary>
    public int EndedOn { get; private set; }

    /// <summary>Large replies wait for this.</summary>
    public Task ReplyTurn { get; init; } = Task.CompletedTask;

    public Task? Reserve(long bytes) => ReplyTurn.IsCompleted ? null : ReplyTurn;

    public void Waits() => _waiting.SetResult();

    public void Ended(byte[]? reply, long journalPosition)
    {
        EndedOn = Environment.CurrentManagedThreadId;
        _ended.SetResult((reply is null ? null : Encoding.Latin1.GetString(reply), journalPosition));
    }
}
