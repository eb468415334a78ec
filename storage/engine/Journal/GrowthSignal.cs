namespace Marekvs.Storage.Engine;

/// <summary>One-time callbacks for the next append. They have a lock of their own, since an appender may hold the journal's while it
/// waits for the disk.</summary>
internal sealed class GrowthSignal
{
    private readonly Lock _lock = new();
    private Action? _callbacks;

    /// <summary>Registers a callback, at most once. The caller reads the journal's end afterwards.</summary>
    public void Add(Action callback)
    {
        lock (_lock)
        {
            _callbacks = (_callbacks - callback) + callback;
        }

        Interlocked.MemoryBarrier();
    }

    public void Remove(Action callback)
    {
        lock (_lock)
        {
            _callbacks -= callback;
        }
    }

    /// <summary>Called after the append lock is released, which has published the new end with a full fence.</summary>
    public void Raise()
    {
        if (Volatile.Read(ref _callbacks) is null)
        {
            return;
        }

        Action? callbacks;
        lock (_lock)
        {
            (callbacks, _callbacks) = (_callbacks, null);
        }

        callbacks?.Invoke();
    }
}
