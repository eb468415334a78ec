using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>A call that waits for keys.</summary>
internal interface IKeyWaiter
{
    /// <summary>When it began to wait, as a number that grows from one to the next.</summary>
    long Arrival { get; }

    /// <summary>Whether it also ends when a key is gone or has become another type.</summary>
    bool AwaitsOtherType { get; }

    /// <summary>The condition it waits for; null when its command names none.</summary>
    WaitCondition? Condition { get; }

    /// <summary>Whether it waits for what has happened to one of its keys.</summary>
    /// <param name="type">What the key holds now, or null when it is gone.</param>
    bool AwaitsKeyOf(KeyType? type);

    /// <summary>Lets it run again; the queue's lock is held.</summary>
    /// <returns>False when its wait has ended in another way.</returns>
    bool TryTakeTurn(WaitQueue queue);

    /// <summary>Puts it aside until <see cref="Resume"/>.</summary>
    void Park();

    /// <summary>Puts it aside until a task has completed.</summary>
    sealed void ParkUntil(Task task)
    {
        Park();
        _ = task.ContinueWith(
            _ => Resume(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    /// <summary>Lets it go on.</summary>
    void Resume();

    /// <summary>Lets it look again, though none of its keys has changed.</summary>
    void RunAgain();
}

/// <summary>The condition of a blocked call.</summary>
/// <param name="Identity">See <see cref="KeyspaceCall.AwaitCondition"/>.</param>
/// <param name="RetryAt">When the call's own timer retries it, in Unix milliseconds; <see cref="long.MaxValue"/> for never.</param>
internal sealed record WaitCondition(object Identity, long RetryAt);
