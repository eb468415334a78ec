using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>How far this node's region is behind another one, as an immutable value.</summary>
/// <param name="Name">The other region.</param>
internal sealed record RegionStanding(string Name)
{
    /// <summary>A region is behind beyond this lag, unless a request names another limit.</summary>
    public const long LagLimitMilliseconds = 10_000;

    /// <summary>After the first connection to a region, the remaining ones are awaited for this long.</summary>
    private const long ConnectMilliseconds = 5000;

    private const long BacklogKeptMilliseconds = 2 * LagLimitMilliseconds;

    /// <summary>Since when a node of this region has been in contact with it; null while it is unreachable.</summary>
    public long? ReachableSince { get; private init; }

    /// <summary>Whether this region has yet to receive what the other one had when contact began.</summary>
    public bool IsReturning { get; private init; } = true;

    public long Lag { get; private init; }

    /// <summary>This region has all that the other one had at this time; null if a node of either cannot confirm it.</summary>
    public long? CompleteAt { get; private init; }

    /// <summary>The journal bytes that were missing on return. It outlasts the return, so that the choice between two
    /// returning regions does not change halfway.</summary>
    public long Backlog { get; private init; }

    /// <summary>The least lag limit at which the other region can take this one's clients; null if there is none.</summary>
    public long? TakeoverLag { get; init; }

    public bool IsBehind => IsReturning || Lag > LagLimitMilliseconds;

    /// <param name="nodes">The progress of each serving node of this region; null for one without contact.</param>
    /// <param name="now">Milliseconds.</param>
    public RegionStanding Update(ProbedRegion?[] nodes, long now)
    {
        ProbedRegion[] reaching = [.. nodes.OfType<ProbedRegion>()];
        if (reaching.Length == 0)
        {
            return new RegionStanding(Name) { Backlog = IsBehind ? Backlog : 0 };
        }

        bool isComplete = Array.TrueForAll(nodes, node => node?.Staleness is not null);
        bool isConfirmed = isComplete ||
            (now - ReachableSince >= ConnectMilliseconds && Array.TrueForAll(reaching, node => node.IsConfirmed));
        var next = new RegionStanding(Name)
        {
            ReachableSince = ReachableSince ?? now,
            IsReturning = IsReturning && !isConfirmed,
            Lag = reaching.Max(node => node.Lag),
            CompleteAt = isComplete ? now - reaching.Max(node => node.Staleness) : null,
        };
        long backlog = IsReturning ? Math.Max(Backlog, reaching.Max(node => node.Backlog)) : Backlog;
        return next.IsBehind || now - next.ReachableSince <= BacklogKeptMilliseconds ? next with { Backlog = backlog } : next;
    }
}
