using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>Tells every shard, in the background, which keys the store has, so that it can tell which it has not: at the start,
/// and again when most of those that it knows are gone.</summary>
/// <param name="data">The shards.</param>
/// <param name="store">The store.</param>
/// <param name="isInline">Whether it reads on the thread that asks for it, as in simulations.</param>
/// <param name="logger">Told of a failure.</param>
internal sealed class StoredKeyLearner(KeyspaceData data, IStore store, bool isInline, ILogger logger) : IDisposable
{
    /// <summary>The filters take at most one in this many bytes of the memory limit.</summary>
    private const int MemoryShare = 8;

    private Thread? _learner;
    private volatile bool _hasFailed;
    private volatile bool _closing;

    /// <summary>Whether the store could not be listed; that is not tried again.</summary>
    public bool HasFailed => _hasFailed;

    /// <summary>Begins, if a shard needs it.</summary>
    public void LearnIfDue()
    {
        if (_learner is { IsAlive: true } || _hasFailed || Array.FindAll(data.Shards, NeedsLearning) is [])
        {
            return;
        }

        foreach (Shard shard in data.Shards)
        {
            lock (shard.Lock)
            {
                shard.BeginLearning();
            }
        }

        if (isInline)
        {
            Learn();
            return;
        }

        _learner = new Thread(() => OutOfMemoryGuard.Run(Learn)) { IsBackground = true, Name = "stored-keys" };
        _learner.Start();
    }

    public void Dispose()
    {
        _closing = true;
        _learner?.Join();
    }

    private bool NeedsLearning(Shard shard)
    {
        lock (shard.Lock)
        {
            shard.StoredFilter.BytesMax = data.Memory.BytesMax / MemoryShare / data.Shards.Length;
            if (!shard.HasColdKeys && !shard.StoredFilter.IsComplete)
            {
                shard.BeginLearning();
                shard.Learn([], isLast: true);
            }

            return !shard.StoredFilter.IsComplete || shard.StoredFilter.IsWorn(shard.Keys);
        }
    }

    private void Learn()
    {
        const int AtOnce = 4096;
        var learnt = new List<ulong>[data.Shards.Length];
        for (int i = 0; i < learnt.Length; i++)
        {
            learnt[i] = new List<ulong>(AtOnce);
        }

        try
        {
            using IStoreScan scan = store.ScanOnce([StorageKeys.Heads], [StorageKeys.Heads + 1]);
            while (!_closing && scan.MoveNext())
            {
                ulong hash = StorageKeys.HashIn(scan.Key);
                Shard shard = data.ShardOf(KeyHash.PartitionOf(hash));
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

        for (int i = 0; !_closing && i < learnt.Length; i++)
        {
            Teach(data.Shards[i], learnt[i], isLast: true);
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
