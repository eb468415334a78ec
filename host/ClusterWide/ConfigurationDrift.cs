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

    private readonly Fingerprint<AclRules> _users = new(AclFingerprintBytes, static rules => UserVersion.Of(rules).Rules);
    private readonly Fingerprint<string> _parameters = new(ConfigFingerprintBytes, static value => value);

    /// <summary>The number of cluster-wide users and parameters that are different on this node.</summary>
    public int Count => clusterUsers.Drift.Count() + clusterParameters.Drift.Count();

    public IReadOnlyList<(string Name, string Value)> ReadFields() =>
    [
        ("cluster_users_drift", string.Join(',', clusterUsers.Drift)),
        ("cluster_settings_drift", string.Join(',', clusterParameters.Drift)),
        ("acl_fingerprint", _users.Of([.. users.All.Select(static user => (user.Name, user.Rules))])),
        ("config_fingerprint", _parameters.Of(
            [.. config.Parameters.Where(static one => ClusterParameters.WhyNotShared(one) is null).Select(static one => (one.Name, one.Get()))])),
    ];

    /// <summary>A hash of named values, which is computed again only when they change.</summary>
    private sealed class Fingerprint<T>(int bytes, Func<T, string> describe)
    {
        private volatile Tuple<(string Name, T Value)[], string>? _last;

        public string Of((string Name, T Value)[] values)
        {
            if (_last is var (hashed, known) && hashed.SequenceEqual(values))
            {
                return known;
            }

            IEnumerable<string> lines = values.Select(one => $"{one.Name} {describe(one.Value)}").Order(StringComparer.Ordinal);
            string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))), 0, bytes);
            _last = new(values, hash);
            return hash;
        }
    }
}
