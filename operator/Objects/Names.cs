using System.Globalization;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>How the objects of a cluster are named and marked.</summary>
internal static class Names
{
    /// <summary>On a pod: a hash of the template that it was made from.</summary>
    public const string Revision = MarekvsCluster.Group + "/revision";

    /// <summary>On a volume: since when its node is no member.</summary>
    public const string RetiredAt = MarekvsCluster.Group + "/retired-at";

    /// <summary>On the StatefulSet: the size that the operator last gave it.</summary>
    public const string Size = MarekvsCluster.Group + "/size";

    public const string PasswordKey = "password";
    public const string ClusterSecretKey = "cluster-secret";
    public const string AuthoritiesKey = "ca.crt";
    public const string Operator = "marekvs-operator";
    public const string Container = "marekvs";
    public const string DataVolume = "data";
    public const string HttpPort = "http";

    public static string HeadlessService(MarekvsCluster cluster) => $"{cluster.Name()}-nodes";

    public static Dictionary<string, string> Labels(MarekvsCluster cluster) => new()
    {
        ["app.kubernetes.io/name"] = "marekvs",
        ["app.kubernetes.io/instance"] = cluster.Name(),
    };

    /// <summary>The number behind a prefix and a dash, as a StatefulSet names things; 0 for any other name.</summary>
    public static int Ordinal(string name, string prefix) =>
        name.StartsWith(prefix + "-", StringComparison.Ordinal) &&
        int.TryParse(name.AsSpan(prefix.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int ordinal)
            ? ordinal
            : 0;
}
