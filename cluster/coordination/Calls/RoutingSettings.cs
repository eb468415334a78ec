using System.Text;

namespace Marekvs.Cluster.Coordination;

/// <summary>What is routed.</summary>
/// <param name="RoutesDestructive">Whether commands that take something away or look before they write are.</param>
/// <param name="CounterPrefixes">Beginnings of the names of counters whose answers are to be unique, such as
/// <see cref="AllCounters"/>.</param>
internal sealed record RoutingSettings(bool RoutesDestructive, IReadOnlyList<string> CounterPrefixes)
{
    // Who wants nothing routed and says no more means the counters as well; who names some means these.
    private readonly byte[][] _prefixes = CounterPrefixes is [""] && !RoutesDestructive
        ? []
        : [.. CounterPrefixes.Select(Encoding.UTF8.GetBytes)];

    /// <summary>Every name begins with it.</summary>
    public static IReadOnlyList<string> AllCounters { get; } = [""];

    /// <summary>Whether commands of a pipeline go to different owners at one time, which gives up their order.</summary>
    public bool SendsInParallel { get; init; }

    /// <summary>Whether a call that spans coordinators switches a fully replicated region to a global coordinator.</summary>
    public bool AllowsGlobalCoordinator { get; init; }

    /// <summary>The global coordinator ends once no call has needed it for this long.</summary>
    public TimeSpan GlobalCoordinatorIdleTime { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The initial value of <see cref="RoutingRules.Prefixes"/>.</summary>
    public GlobalPrefixes GlobalPrefixes { get; init; } = GlobalPrefixes.None;

    /// <summary>Whether the answers of any counters are to be unique.</summary>
    public bool RoutesCounters => _prefixes.Length > 0;

    /// <summary>Whether the answers of a counter are to be unique.</summary>
    /// <param name="name">The key.</param>
    public bool IsCounterRouted(ReadOnlySpan<byte> name)
    {
        foreach (byte[] prefix in _prefixes)
        {
            if (name.StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }
}
