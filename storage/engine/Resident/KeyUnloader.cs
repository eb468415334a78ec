using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>Unloads clean keys for a thread that needs their memory now. That thread may hold any lock, so other threads do the work,
/// and it waits only briefly, and not for the shards that it has locked. One caller at a time.</summary>
internal sealed class KeyUnloader(KeyspaceData data)
{
    /// <summary>Only reached if a shard's holder waits for the caller, or at gigabytes of keys.</summary>
    private const int WaitMillisecondsMax = 500;

    private Task _unlocked = Task.CompletedTask;
    private Task _locked = Task.CompletedTask;

    /// <summary>Brings the shards down to their limits, and frees their sparse slabs.</summary>
    public void Unload()
    {
        try
        {
            _locked = _locked.IsCompleted ? Start(Array.FindAll(data.Shards, static shard => shard.Lock.IsHeldByCurrentThread)) : _locked;
            _unlocked = _unlocked.IsCompleted ? Start(Array.FindAll(data.Shards, static shard => !shard.Lock.IsHeldByCurrentThread)) : _unlocked;
            _unlocked.Wait(WaitMillisecondsMax);
        }
        catch (Exception e) when (e is TaskSchedulerException || OutOfMemoryGuard.Matches(e))
        {
            // The caller sees that too little was freed.
        }
    }

    /// <remarks>The pool's threads may all be waiting behind the caller.</remarks>
    private Task Start(Shard[] shards) => shards.Length == 0
        ? Task.CompletedTask
        : Task.Factory.StartNew(() => Array.ForEach(shards, Unload), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Unload(Shard shard)
    {
        data.Memory.Unload(shard);
        KeyPacking.Compact(shard);
    }
}
