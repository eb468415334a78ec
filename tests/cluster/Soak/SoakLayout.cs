namespace Marekvs.Cluster.Tests.Soak;

/// <summary>The regions of the soak test's nodes.</summary>
/// <param name="RegionByNode">One name per node; empty for the default region.</param>
internal sealed record SoakLayout(IReadOnlyList<string> RegionByNode)
{
    public const string GlobalPrefix = "global:";

    public static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(60);

    public static SoakLayout OneRegion { get; } = new([.. Enumerable.Repeat("", SoakRun.Nodes)]);

    /// <summary>With two replicas, the first region is sharded and the second fully replicated.</summary>
    public static SoakLayout TwoRegions { get; } = new(["east", "east", "east", "west", "west"]);

    public IReadOnlyList<string> Regions { get; } = [.. RegionByNode.Distinct()];

    public bool HasRegions => Regions.Count > 1;

    public string RegionOfClient(int client) => RegionByNode[client % RegionByNode.Count];

    public int[] ClientsIn(string region) => [.. Enumerable.Range(0, SoakRun.Clients).Where(client => RegionOfClient(client) == region)];

    /// <summary>The node IDs of a region.</summary>
    public int[] NodesIn(string region) => [.. Enumerable.Range(1, RegionByNode.Count).Where(node => RegionByNode[node - 1] == region)];

    public Dictionary<string, string> SettingsIn(string region) => !HasRegions ? [] : new()
    {
        ["MAREKVS_REGION"] = region,
        ["MAREKVS_PARTIAL"] = "auto",
        ["MAREKVS_ROUTING_GLOBAL"] = GlobalPrefix,
    };
}
