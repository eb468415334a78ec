namespace Marekvs.Storage.Engine;

/// <summary>The periodic jobs that are too small for a class of their own.</summary>
internal sealed class Upkeep(KeyspaceData data, CausalContext context, JournalLog journal)
{
    private long _journalEnd;
    private long _packedAt;

    /// <summary>Slows the ticks down once one has found nothing new. The next write speeds them up again.</summary>
    /// <param name="hasWork">Whether a job has work that does not come from writes.</param>
    public void AdjustTicks(bool hasWork)
    {
        long end = journal.End;
        if (hasWork && data.Jobs.IsQuiet)
        {
            data.Jobs.IsQuiet = false;
        }
        else if (!hasWork && !data.Jobs.IsQuiet && end == _journalEnd && data.DirtyKeys == 0 &&
            !Array.Exists(data.Shards, static shard => shard.CanExpire))
        {
            data.Jobs.IsQuiet = true;
            if (!journal.TellGrowth(end, () => data.Jobs.IsQuiet = false))
            {
                data.Jobs.IsQuiet = false;
            }
        }

        _journalEnd = end;
    }

    /// <summary>Forgets what all nodes have applied. If much is left, replication pauses for a checkpoint.</summary>
    public void Forget(MemoryWaits waits)
    {
        if (context.Forget())
        {
            waits.PausePeers();
        }
    }

    /// <summary>Once a second: packs idle keys, and takes back memory that is no longer needed.</summary>
    public void PackIdleKeys(StoreCache cache)
    {
        long now = context.Times.Read().Now / 1000;
        if (now != _packedAt)
        {
            _packedAt = now;
            data.Packing.PackIdle(now);
            data.Memory.Rebalance();
            cache.Look();
        }
    }
}
