using System.Security.Cryptography;
using System.Text;
using Marekvs.Host.Access;
using Marekvs.Host.Parameters;

namespace Marekvs.Host.ClusterWide;

/// <summary>Shows how a node's users and parameters differ from the cluster-wide ones, and from those of other nodes.</summary>
internal sealed class ConfigurationDrift(ClusterUsers clusterUsers, ClusterParameters clusterParameters, UserDirectory users, RuntimeConfig config)
{
    // It covers password hashes and may be shown without a login. A longer one would confirm guesses offline.
    private const int AclFingerprintBytes = 2;
    private const int ConfigFingerprintBytes = 8;

    /// <summary>The number of cluster-wide users and parameters that are different on this node.</summary>
    public int Count => clusterUsers.Drift.Count() + clusterParameters.Drift.Count();

    public IReadOnlyList<(string Name, string Value)> ReadFields()
    {
        IEnumerable<string> rules = users.All.Select(user => $"{user.Name} {UserVersion.Of(user.Rules).Rules}");
        IEnumerable<string> values = config.Parameters.Where(one => ClusterParameters.WhyNotShared(one) is null).Select(one => $"{one.Name} {one.Get()}");
        return
        [
            ("cluster_users_drift", string.Join(',', clusterUsers.Drift)),
            ("cluster_settings_drift", string.Join(',', clusterParameters.Drift)),
            ("acl_fingerprint", Fingerprint(rules, AclFingerprintBytes)),
            ("config_fingerprint", Fingerprint(values, ConfigFingerprintBytes)),
        ];
    }

    private static string Fingerprint(IEnumerable<string> lines, int bytes) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines.Order(StringComparer.Ordinal)))), 0, bytes);
}
