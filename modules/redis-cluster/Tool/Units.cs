namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>Rounded quantities for people.</summary>
internal static class Units
{
    public static string Duration(double seconds) => seconds switch
    {
        < 120 => $"{(long)Math.Round(seconds)} s",
        < 2 * 3600 => $"{(long)(seconds / 60)} min",
        < 2 * 86400 => $"{(long)(seconds / 3600)} h",
        _ => $"{(long)(seconds / 86400)} days",
    };

    public static string Time(double unixSeconds) => $"{DateTimeOffset.FromUnixTimeSeconds((long)unixSeconds):u}";

    public static string Region(string name) => name.Length == 0 ? "default" : name;

    public static string Size(double bytes) => bytes switch
    {
        < 10 << 10 => $"{(long)bytes} B",
        < 10 << 20 => $"{(long)bytes >> 10} KiB",
        _ => $"{(long)bytes >> 20} MiB",
    };

    public static string Nodes(IEnumerable<int> ids) => ids.ToArray() is [int id] ? $"node {id}" : $"nodes {string.Join(", ", ids)}";

    public static string Nodes(IEnumerable<ClusterNode> nodes) => Nodes(nodes.Select(node => node.Id));
}
