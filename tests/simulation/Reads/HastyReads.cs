using Marekvs.Cluster.Gossip.Reads;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Reads from owners under which everything happens sooner than in earnest, and bounds are met.</summary>
internal static class HastyReads
{
    public static ReadOptions Draw(Random random) => new()
    {
        LeaseMilliseconds = random.Next(500, 3000),
        RenewBeforeMilliseconds = 200,
        DropAfterMilliseconds = random.Next(100, 2000),
        DropBlindAfterMilliseconds = 200,
        NextOwnerMilliseconds = 150,
        AloneMilliseconds = 100,
        BeatMilliseconds = 50,
        SilenceMilliseconds = 300,
        SweepMilliseconds = 200,
        SeenMilliseconds = 50,
        PatienceMilliseconds = 300,
        RetryMilliseconds = 20,
        SweepPartitions = 1024,
        PermitSlots = 1024,
        RecentKeysMax = 2,
        WholePartitionFrom = random.Next(3) == 0 ? 1 : 4096,
        ChunkBytes = random.Next(2) == 0 ? 60 : 128 * 1024,
    };
}
