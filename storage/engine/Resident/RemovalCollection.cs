namespace Marekvs.Storage.Engine.Resident;

/// <summary>Promotes the tombstones of large removals to the old generation in small steps. They outlive a young collection, which would
/// otherwise stop all clients to copy tens of thousands.</summary>
internal sealed class RemovalCollection
{
    /// <summary>Smaller changes do not count, so that a flood of ordinary commands keeps its rate.</summary>
    private const int TombstonesMin = LargeKeyLimits.SliceRecordsMax / 2;

    /// <summary>About 300 KB.</summary>
    private const int TombstonesPerStep = 1024;

    private int _young;
    private Task _running = Task.CompletedTask;

    /// <summary>Starts a collection of generations 0 and 1; null if the node leaves that to the runtime.</summary>
    public Func<Task>? CollectYoung { private get; set; }

    /// <summary>Not on the caller's thread, which holds locks: the runtime can delay a collection for 100 ms while other threads go on.</summary>
    public static Task CollectOnPool() => Task.Run(static () => GC.Collect(1, GCCollectionMode.Forced));

    /// <summary>Called for each committed change. Any lock may be held.</summary>
    public void Note(int tombstones)
    {
        if (tombstones >= TombstonesMin && Interlocked.Add(ref _young, tombstones) >= TombstonesPerStep && _running.IsCompleted)
        {
            Volatile.Write(ref _young, 0);
            _running = CollectYoung?.Invoke() ?? Task.CompletedTask;
        }
    }
}
