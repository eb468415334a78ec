using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>What nodes are like that keep a part each.</summary>
internal static class MovingOptions
{
    /// <summary>Most clusters have their keys in these, for a run costs by the partitions that move.</summary>
    private static readonly PartitionSet Few = PartitionSet.Where(partition => partition % 128 == 0);

    /// <summary>Keys may be anywhere.</summary>
    public static SimulationOptions AllPartitions => Hasty() with { Ownership = Hasty().Ownership with { Partitions = PartitionSet.All } };

    /// <summary>Partitions change hands sooner than in earnest.</summary>
    public static SimulationOptions Hasty(OwnershipFault fault = OwnershipFault.None) => new()
    {
        SegmentBytes = 16 * 1024,
        SyncMilliseconds = 128,
        Replication = new ReplicationOptions { BacklogBytes = 64 * 1024 },
        Reads = HastyReads.Draw(new Random(1)),
        Ownership = new OwnershipOptions
        {
            Keeps = Keeping.Part,
            AwaitsOwners = true,
            TakeOverMilliseconds = 200,
            DropMilliseconds = 1000,
            DonorMilliseconds = 4000,
            UnreachedMilliseconds = 6000,
            UntidyMilliseconds = 5000,
            OfferMilliseconds = 1000,
            HollowMilliseconds = 4000,
            RestMilliseconds = 400,
            Partitions = Few,
            Fault = fault,
        },
    };

    /// <summary>What a seed stands for.</summary>
    public static SimulationOptions From(int seed, Random random, Pace pace)
    {
        SimulationOptions options = Hasty();
        PartitionSet partitions = seed % 250 == 0 ? PartitionSet.All : Few;
        return options with
        {
            Nodes = random.Next(3, 6),
            RetainBytes = random.Next(3) == 0 ? 0 : options.RetainBytes,
            IsCold = seed % 5 == 2,
            PromotesCollections = seed % 10 == 7,
            DefersApplies = seed % 7 < 4,
            StallsShards = seed % 7 < 2,
            AppliesInRuns = seed % 7 is 1 or 3,
            GuardsStore = StoreGuard.Covers(seed),
            ScrubRecords = seed % 8 == 1 ? options.ScrubRecords : 0,
            CheckpointMilliseconds = pace.Time(seed % 10 == 2 ? 300 : 5000),
            SyncMilliseconds = pace.Time(seed % 3 == 0 ? 1000 : 128),
            Replication = Pace.VaryLoads(pace.Vary(seed % 3 == 1 ? Scale(options.Replication, partitions) : options.Replication), seed) with
            {
                BacklogBytes = pace.Size(options.Replication.BacklogBytes),
            },
            Reads = Prolong(pace.Vary(HastyReads.Draw(random)), seed),
            Ownership = pace.Vary(options.Ownership) with
            {
                StandInMilliseconds = random.Next(2) * pace.Time(500),
                Keeps = seed % 11 < 4 ? Keeping.AllWhileFew : Keeping.Part,
                AwaitsOwners = seed % 4 != 3,
                Partitions = partitions,
            },
        };
    }

    /// <summary>Whether leases outlast the faults of a run, as they do in earnest.</summary>
    public static bool HasLongLeases(int seed) => seed % 12 == 4;

    private static ReadOptions Prolong(ReadOptions options, int seed) =>
        HasLongLeases(seed) ? options with { LeaseMilliseconds = 30_000 } : options;

    /// <summary>A round of a comparison takes as small a share of these partitions as it does of all in earnest.</summary>
    private static ReplicationOptions Scale(ReplicationOptions options, PartitionSet partitions) =>
        options with { CloserPartitions = options.CloserPartitions * partitions.Count / Limits.Partitions };
}
