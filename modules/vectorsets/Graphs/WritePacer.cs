using Marekvs.Abstractions;

namespace Marekvs.Modules.VectorSets.Graphs;

/// <summary>Holds back the replies to VADD while the indexer works, because writing an element is far faster than linking it.</summary>
/// <remarks>It admits one write for two indexed elements, so each batch is about half as long as the one before, down to twice the allowance.
/// Nobody waits while the indexer is idle, blocked or failing.</remarks>
internal sealed class WritePacer
{
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource> _held = new();
    private double _allowance = double.PositiveInfinity;

    /// <summary>Counts a write, and returns what its reply has to wait for, if anything.</summary>
    public Task? Admit()
    {
        lock (_lock)
        {
            if (_allowance >= 1)
            {
                _allowance--;
                return null;
            }

            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _held.Enqueue(turn);
            return turn.Task;
        }
    }

    public void Start()
    {
        lock (_lock)
        {
            _allowance = Math.Min(_allowance, Limits.VectorWritesAhead);
        }
    }

    public void NoteIndexed() => Grant(0.5);

    public void Stop() => Grant(double.PositiveInfinity);

    private void Grant(double writes)
    {
        lock (_lock)
        {
            for (_allowance += writes; _allowance >= 1 && _held.TryDequeue(out TaskCompletionSource? turn); _allowance--)
            {
                turn.SetResult();
            }
        }
    }
}
