using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;

namespace Marekvs.Simulation.Tests;

/// <summary>
/// When things happen, drawn from a seed: every time and size by itself, up to ten times smaller or larger than usual.
/// How long nodes need may depend on it, and nothing else.
/// </summary>
/// <param name="random">The chance.</param>
/// <param name="widest">How many times, where ten would take too long.</param>
internal sealed class Pace(Random random, double widest = 10)
{
    /// <summary>A lease counts from the question: a shorter one is over when the answer comes.</summary>
    private const long LeaseMin = 250;

    /// <summary>How many times slower than usual the slowest of all is.</summary>
    public double Slowest { get; private set; } = 1;

    /// <summary>Bulk loads in one batch or in many; some end early, and in some seeds there are none.</summary>
    public static ReplicationOptions VaryLoads(ReplicationOptions options, int seed) => options with
    {
        LoadBytesMax = (seed % 13) switch { < 4 => 100, < 8 => 2000, _ => options.LoadBytesMax },
        LoadLagBytes = (seed % 17) switch { < 2 => 0, < 5 => 1000, _ => options.LoadLagBytes },
    };

    public long Time(long usual)
    {
        double factor = Draw();
        Slowest = Math.Max(Slowest, factor);
        return Math.Max(1, (long)(usual * factor));
    }

    public int Size(long usual) => (int)Math.Clamp(usual * Draw(), 1, int.MaxValue / 2);

    public ReplicationOptions Vary(ReplicationOptions options) => WithBeatsInTime(options with
    {
        BatchBytes = Size(options.BatchBytes),
        PaceMilliseconds = Time(options.PaceMilliseconds),
        AcknowledgeMilliseconds = Time(options.AcknowledgeMilliseconds),
        WindowBytes = Size(options.WindowBytes),
        BeatMilliseconds = Time(options.BeatMilliseconds),
        IdleBeatMilliseconds = Time(options.IdleBeatMilliseconds),
        IdleAfterMilliseconds = Time(options.IdleAfterMilliseconds),
        StatusMilliseconds = Time(options.StatusMilliseconds),
        IdleStatusMilliseconds = Time(options.IdleStatusMilliseconds),
        RetryMilliseconds = Time(options.RetryMilliseconds),
        CompareMilliseconds = Time(options.CompareMilliseconds),
        CompareAllMilliseconds = Time(options.CompareAllMilliseconds),
        CompareTimeoutMilliseconds = Time(options.CompareTimeoutMilliseconds),
        CloserPartitions = Size(options.CloserPartitions),
        RestlessPartitions = Size(options.RestlessPartitions),
        ChunkBytes = Size(options.ChunkBytes),
        BulkWindowBytes = Size(options.BulkWindowBytes),
        AbsentAfterMilliseconds = Time(options.AbsentAfterMilliseconds),
    });

    public OwnershipOptions Vary(OwnershipOptions options) => options with
    {
        TakeOverMilliseconds = Time(options.TakeOverMilliseconds),
        DropMilliseconds = Time(options.DropMilliseconds),
        UnreachedMilliseconds = Time(options.UnreachedMilliseconds),
        DonorMilliseconds = Time(options.DonorMilliseconds),
        HoleMilliseconds = Time(options.HoleMilliseconds),
        UntidyMilliseconds = Time(options.UntidyMilliseconds),
        OfferMilliseconds = Time(options.OfferMilliseconds),
        HollowMilliseconds = Time(options.HollowMilliseconds),
        LookMilliseconds = Time(options.LookMilliseconds),
        RestMilliseconds = Time(options.RestMilliseconds),
        TellMilliseconds = Time(options.TellMilliseconds),
    };

    /// <summary>A lease outlives its renewal, and silence some signs of life; else there would be none.</summary>
    public ReadOptions Vary(ReadOptions options)
    {
        long lease = Math.Max(LeaseMin, Time(options.LeaseMilliseconds));
        long beat = Time(options.BeatMilliseconds);
        return options with
        {
            LeaseMilliseconds = lease,
            RenewBeforeMilliseconds = Math.Min(Time(options.RenewBeforeMilliseconds), lease / 2),
            BeatMilliseconds = beat,
            SilenceMilliseconds = Math.Max(Time(options.SilenceMilliseconds), 3 * beat),
            NextOwnerMilliseconds = Time(options.NextOwnerMilliseconds),
            PatienceMilliseconds = Time(options.PatienceMilliseconds),
            RetryMilliseconds = Time(options.RetryMilliseconds),
            AloneMilliseconds = Time(options.AloneMilliseconds),
            DropAfterMilliseconds = Time(options.DropAfterMilliseconds),
            SeenMilliseconds = Time(options.SeenMilliseconds),
            SweepMilliseconds = Time(options.SweepMilliseconds),
        };
    }

    /// <summary>If healthy peers timed out between two heartbeats, no write would ever count as applied everywhere.</summary>
    private static ReplicationOptions WithBeatsInTime(ReplicationOptions options) =>
        options.IdleBeatMilliseconds < options.AbsentAfterMilliseconds
            ? options
            : options with { IdleBeatMilliseconds = options.AbsentAfterMilliseconds / 2 };

    /// <summary>As likely smaller as larger.</summary>
    private double Draw() => Math.Pow(widest, (2 * random.NextDouble()) - 1);
}
