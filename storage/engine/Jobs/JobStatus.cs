namespace Marekvs.Storage.Engine;

/// <summary>What a job needs after one bounded step.</summary>
internal enum JobStatus
{
    /// <summary>Nothing, until the next tick or wake-up.</summary>
    Idle,

    /// <summary>Another step.</summary>
    More,

    /// <summary>Another step, after a short pause. Shard locks are not fair, so their waiters need one.</summary>
    Pause,

    /// <summary>A checkpoint, and then another step.</summary>
    Checkpoint,
}
