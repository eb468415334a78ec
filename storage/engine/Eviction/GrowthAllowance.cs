using System.Collections.Concurrent;

namespace Marekvs.Storage.Engine;

/// <summary>
/// By how much the data may grow before the evictor has looked at it again. Writes spend it, the evictor is asked for
/// more shortly before it is gone, and writes that find none wait.
/// </summary>
/// <remarks>Only growth is counted, so one comparison tells a write that it may go on. What was deleted, which keys are
/// mere copies and who is to evict is the evictor's to find out.</remarks>
internal sealed class GrowthAllowance(JobWorker evictor)
{
    private long _spent;
    private long _granted;
    private long _askAt;

    /// <summary>Writes that wait; each is told whether there is room.</summary>
    public ConcurrentQueue<Action<bool>> Waiting { get; } = new();

    /// <summary>All growth so far.</summary>
    public long Spent => Volatile.Read(ref _spent);

    /// <summary>How far that may go.</summary>
    public long Granted => Volatile.Read(ref _granted);

    public bool IsExhausted => Spent > Granted;

    /// <summary>Wakes the evictor; shard locks may be held.</summary>
    public void Ask() => evictor.Wake();

    public void Spend(long bytes)
    {
        if (Interlocked.Add(ref _spent, bytes) > Volatile.Read(ref _askAt))
        {
            Ask();
        }
    }

    public void Wait(Action<bool> resume)
    {
        Waiting.Enqueue(resume);
        Ask();
    }

    /// <param name="through">How far <see cref="Spent"/> may go.</param>
    /// <param name="reserve">How much is left when more is asked for.</param>
    public void Grant(long through, long reserve)
    {
        Volatile.Write(ref _askAt, through - reserve);
        Volatile.Write(ref _granted, through);
    }

    public void Extend(long bytes) => Interlocked.Add(ref _granted, bytes);

    /// <summary>Takes back what is left; a debt stays.</summary>
    public void Revoke() => Grant(Math.Min(Granted, Spent - 1), reserve: 0);
}
