using System.Globalization;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Objects;

/// <summary>How the objects of a cluster are named and marked.</summary>
internal static class Names
{
    /// <summary>On a pod or a Job: a hash of what it was made from.</summary>
    public const string Revision = MarekvsCluster.Group + "/revision";

    /// <summary>On a volume: since when its node is no member.</summary>
    public const string RetiredAt = MarekvsCluster.Group + "/retired-at";

    /// <summary>On the StatefulSet: the size that the operator last gave it.</summary>
    public const string Size = MarekvsCluster.Group + "/size";

    /// <summary>On the StatefulSet: a hash of the pod spec as the API server stored it.</summary>
    public const string StoredTemplate = MarekvsCluster.Group + "/stored-template";

    /// <summary>On the resource: its deletion waits for a backup.</summary>
    public const string Finalizer = MarekvsCluster.Group + "/last-backup";

    public const string AccessKey = "access-key-id";
    public const string SecretAccessKey = "secret-access-key";
    public const string PasswordKey = "password";
    public const string AuthoritiesKey = "ca.crt";
    public const string Operator = "marekvs-operator";
    public const string Container = "marekvs";
    public const string DataVolume = "data";
    public const string HttpPort = "http";

    public static string HeadlessService(MarekvsCluster cluster) => $"{cluster.Name()}-nodes";

    public static string Bootstrap(MarekvsCluster cluster) => $"{cluster.Name()}-bootstrap";

    /// <summary>The folder of its backups. A resource that is made anew, perhaps empty, has its own, and so never prunes that of the former.</summary>
    public static string Series(MarekvsCluster cluster) => $"{cluster.Name()}-{cluster.Uid().Split('-')[0]}";

    public static string Job(MarekvsCluster cluster) => $"{cluster.Name()}-transfer";

    public static Dictionary<string, string> Labels(MarekvsCluster cluster) => new()
    {
        ["app.kubernetes.io/name"] = "marekvs",
        ["app.kubernetes.io/instance"] = cluster.Name(),
    };

    /// <summary>For the pods of Jobs, which no Service and no budget must take for nodes.</summary>
    public static Dictionary<string, string> TransferLabels(MarekvsCluster cluster) =>
        new(Labels(cluster)) { ["app.kubernetes.io/name"] = "marekvs-transfer" };

    /// <summary>The number behind a prefix and a dash, as a StatefulSet names things; 0 for any other name.</summary>
    public static int Ordinal(string name, string prefix) =>
        name.StartsWith(prefix + "-", StringComparison.Ordinal) &&
        int.TryParse(name.AsSpan(prefix.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int ordinal)
            ? ordinal
            : 0;
}
