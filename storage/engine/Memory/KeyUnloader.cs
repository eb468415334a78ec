using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Unloads clean keys for an allocation that needs their memory now, and frees their sparse slabs.</summary>
internal sealed class KeyUnloader(KeyspaceData data)
{
    /// <summary>Only reached if a shard's holder waits for the caller, or at gigabytes of keys.</summary>
    private const int WaitMillisecondsMax = 500;

    private Task _running = Task.CompletedTask;

    /// <summary>Unloads the shards that the caller has not locked. It may hold any lock, so another thread does the work, and it waits
    /// only briefly. One caller at a time.</summary>
    public void UnloadUnlocked()
    {
        try
        {
            Shard[] shards = Array.FindAll(data.Shards, static shard => !shard.Lock.IsHeldByCurrentThread);
            if (_running.IsCompleted && shards.Length > 0)
            {
                // The pool's threads may all be waiting behind the caller.
                _running = Task.Factory.StartNew(() => Unload(shards), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }

            _running.Wait(WaitMillisecondsMax);
        }
        catch (Exception e) when (e is TaskSchedulerException || OutOfMemoryGuard.Matches(e))
        {
            // The caller sees that too little was freed.
        }
    }

    /// <summary>Unloads all shards on a thread of the pool.</summary>
    public Task UnloadAllAsync() => Task.Run(() => Unload(data.Shards));

    private void Unload(Shard[] shards)
    {
        foreach (Shard shard in shards)
        {
            data.Memory.Unload(shard);
            KeyPacking.Compact(shard);
        }

        data.Room.NoteGarbage();
    }
}
