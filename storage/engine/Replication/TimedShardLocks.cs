namespace Marekvs.Storage.Engine;

/// <summary>Locks shards for the protocol thread, which must not wait for a holder that reads the store or runs a long script.</summary>
/// <remarks>A timeout covers every such holder, including one that itself waits for another shard. It is paid once: until another call
/// has locked the shard, further attempts fail at once. It doubles while calls keep succeeding each other, so they cannot starve the thread.
/// </remarks>
internal sealed class TimedShardLocks(Shard[] shards)
{
    private const int TimeoutMilliseconds = 10;
    private const int DoublingsMax = 4;

    /// <summary>Per shard, its <see cref="ShardQueue.Acquisitions"/> at the last timeout.</summary>
    private readonly long?[] _stalledAt = new long?[shards.Length];
    private readonly int[] _doublings = new int[shards.Length];
    private int _doublingsOfAll;

    public long Refusals { get; private set; }

    /// <summary>Shards that a simulation treats as stalled, as a mask.</summary>
    public ulong SimulatedStalls { get; set; }

    /// <param name="partition">Null for all.</param>
    public bool TryEnter(ushort? partition)
    {
        ReadOnlySpan<Shard> wanted = ShardsOf(partition);
        ref int doublings = ref partition is null ? ref _doublingsOfAll : ref _doublings[wanted[0].Index];
        for (int i = 0; i < wanted.Length; i++)
        {
            if (!TryEnter(wanted[i], ref doublings))
            {
                Exit(wanted[..i]);
                Refusals++;
                return false;
            }
        }

        doublings = 0;
        return true;
    }

    public void Exit(ushort? partition) => Exit(ShardsOf(partition));

    private static void Exit(ReadOnlySpan<Shard> locked)
    {
        foreach (Shard shard in locked)
        {
            shard.Lock.Exit();
        }
    }

    private ReadOnlySpan<Shard> ShardsOf(ushort? partition) => partition is { } one ? shards.AsSpan(Shard.IndexOf(one, shards.Length), 1) : shards;

    private bool TryEnter(Shard shard, ref int doublings)
    {
        ref long? stalledAt = ref _stalledAt[shard.Index];
        bool hasTimedOut = stalledAt == shard.Queue.Acquisitions;
        if ((SimulatedStalls >> shard.Index & 1) == 0 && shard.Lock.TryEnter(hasTimedOut ? 0 : TimeoutMilliseconds << doublings))
        {
            stalledAt = null;
            return true;
        }

        if (!hasTimedOut)
        {
            (stalledAt, doublings) = (shard.Queue.Acquisitions, Math.Min(doublings + 1, DoublingsMax));
        }

        return false;
    }
}
