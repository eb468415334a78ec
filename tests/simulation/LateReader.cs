using System.Runtime.CompilerServices;

namespace Marekvs.Simulation.Tests;

/// <summary>Stands for the thread that reads for comparisons: now and then it gets to that only after all else of a step.
/// </summary>
internal sealed class LateReader
{
    private const int LateEvery = 3;

    private readonly Queue<(Task Read, long At)> _late = new();
    private int _reads;
    private long _now;

    /// <summary>How long every read takes, where the disk is slow.</summary>
    public long Milliseconds { get; set; }

    [MethodImpl(MethodImplOptions.NoInlining)] // For StoreGuard.
    public Task Read(Action read)
    {
        if (Milliseconds == 0 && ++_reads % LateEvery != 0)
        {
            read();
            return Task.CompletedTask;
        }

        var late = new Task(read);
        _late.Enqueue((late, _now + Milliseconds));
        return late;
    }

    public void CatchUp(long now)
    {
        _now = now;
        while (_late.TryPeek(out (Task Read, long At) late) && late.At <= now)
        {
            _late.Dequeue().Read.RunSynchronously(TaskScheduler.Default);
            late.Read.GetAwaiter().GetResult();
        }
    }
}
