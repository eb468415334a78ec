namespace Marekvs.Storage.Engine;

/// <summary>How whoever changes data asks for a checkpoint, and learns that one has passed.</summary>
internal sealed class CheckpointRequests(JobWorker worker)
{
    private int _isPending;
    private int _isSuggested;
    private long _completed;
    private volatile bool _areFailing;

    /// <summary>Whether someone asked for a round that has not begun.</summary>
    public bool IsPending => (Volatile.Read(ref _isPending) | Volatile.Read(ref _isSuggested)) == 1;

    /// <summary>Checkpoints that ended well.</summary>
    public long Completed => Volatile.Read(ref _completed);

    /// <summary>Whether the last round failed.</summary>
    public bool AreFailing => _areFailing;

    public void Ask() => Volatile.Write(ref _isPending, 1);

    /// <summary>As <see cref="Ask"/>, unless a round ends first. For callers that repeat it while their reason lasts, and so also
    /// during the round that removes it.</summary>
    public void Suggest() => Volatile.Write(ref _isSuggested, 1);

    /// <summary>As <see cref="Ask"/>, and someone waits for it.</summary>
    public void AskNow()
    {
        Ask();
        worker.Wake();
    }

    /// <summary>A round begins.</summary>
    /// <returns>Whether it was asked for.</returns>
    public bool Take() => (Interlocked.Exchange(ref _isPending, 0) | Interlocked.Exchange(ref _isSuggested, 0)) == 1;

    /// <summary>A round has ended well.</summary>
    public void Complete()
    {
        Volatile.Write(ref _isSuggested, 0);
        Interlocked.Increment(ref _completed);
        _areFailing = false;
    }

    public void NoteFailure() => _areFailing = true;
}
