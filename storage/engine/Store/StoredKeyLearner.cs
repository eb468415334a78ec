using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Tells every shard, in the background, which keys the store has, so that it can tell which it has not: at the start,
/// and again when most of those that it knows are gone.</summary>
internal sealed class StoredKeyLearner
{
    /// <summary>The filters take at most one in this many bytes of the memory limit.</summary>
    private const int MemoryShare = 8;

    private readonly KeyspaceData _data;
    private readonly JobWorker _worker;
    private volatile bool _hasFailed;

    public StoredKeyLearner(KeyspaceData data, IStore store, ILogger logger) =>
        (_data, _worker) = (data, data.Jobs.AddWorker(JobOptions.LongRunning).Add(() => Learn(store, logger)));

    /// <summary>Whether the store could not be listed; that is not tried again.</summary>
    public bool HasFailed => _hasFailed;

    /// <summary>Begins, if a shard needs it.</summary>
    public void LearnIfDue()
    {
        if (_worker.IsRunning || _hasFailed || Array.FindAll(_data.Shards, NeedsLearning) is [])
        {
            return;
        }

        foreach (Shard shard in _data.Shards)
        {
            lock (shard.Lock)
            {
                shard.BeginLearning();
            }
        }

        _ = _worker.RunAsync();
    }

    private bool NeedsLearning(Shard shard)
    {
        lock (shard.Lock)
        {
            shard.StoredFilter.BytesMax = _data.Memory.BytesMax / MemoryShare / _data.Shards.Length;
            if (!shard.HasColdKeys && !shard.StoredFilter.IsComplete)
            {
                shard.BeginLearning();
                shard.Learn([], isLast: true);
            }

            return !shard.StoredFilter.IsComplete || shard.StoredFilter.IsWorn(shard.Keys);
        }
    }

    private void Learn(IStore store, ILogger logger)
    {
        const int AtOnce = 4096;
        var learnt = new List<ulong>[_data.Shards.Length];
        for (int i = 0; i < learnt.Length; i++)
        {
            learnt[i] = new List<ulong>(AtOnce);
        }

        try
        {
            using IStoreScan scan = store.ScanOnce([StorageKeys.Heads], [StorageKeys.Heads + 1]);
            while (!_worker.IsStopped && scan.MoveNext())
            {
                ulong hash = StorageKeys.HashIn(scan.Key);
                Shard shard = _data.ShardOf(KeyHash.PartitionOf(hash));
                List<ulong> hashes = learnt[shard.Index];
                hashes.Add(hash);
                if (hashes.Count == AtOnce)
                {
                    Teach(shard, hashes, isLast: false);
                }
            }
        }
        catch (Exception e) when (e is StorageException or OutOfMemoryException)
        {
            // Not knowing costs reads, nothing else.
            _hasFailed = true;
            logger.LogError(e, "The stored keys could not be listed; new keys are looked up in the store.");
            return;
        }

        for (int i = 0; !_worker.IsStopped && i < learnt.Length; i++)
        {
            Teach(_data.Shards[i], learnt[i], isLast: true);
        }
    }

    private static void Teach(Shard shard, List<ulong> hashes, bool isLast)
    {
        lock (shard.Lock)
        {
            shard.Learn(hashes, isLast);
        }

        hashes.Clear();
    }
}
