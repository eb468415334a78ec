using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>The node's secrets for gossip and the mesh: from the settings, or from a file that is reloaded while the node runs.</summary>
internal sealed class ClusterSecrets
{
    private readonly GossipSettings _settings;
    private readonly Complaints _complaints;
    private readonly ILogger _logger;
    private readonly Lock _reloading = new();
    private (string Primary, string Accepted) _current;

    /// <exception cref="ClusterException">The settings conflict, or the file is unusable.</exception>
    public ClusterSecrets(GossipSettings settings, TimeProvider time, ILogger logger)
    {
        (_settings, _complaints, _logger) = (settings, new Complaints(time, logger), logger);
        _current = settings switch
        {
            { SecretFile: "", Secret: "", AcceptedSecret: not "" } =>
                throw new ClusterException("MAREKVS_CLUSTER_ACCEPTED_SECRET needs MAREKVS_CLUSTER_SECRET."),
            { SecretFile: "" } => (settings.Secret, settings.AcceptedSecret),
            { Secret: "", AcceptedSecret: "" } => ReadFile(),
            _ => throw new ClusterException("MAREKVS_CLUSTER_SECRET_FILE excludes MAREKVS_CLUSTER_SECRET and MAREKVS_CLUSTER_ACCEPTED_SECRET."),
        };
        (Gossip, Mesh) = Derive();
    }

    public ClusterSecret Gossip { get; }

    public ClusterSecret Mesh { get; }

    public IEnumerable<ClusterFigure> Figures =>
    [
        new("secrets", "Cluster secrets that this node accepts; 2 during a rotation.", Gossip.Count),
        new("accepted_secret_uses_total", "Datagrams that were signed with the accepted secret instead of the primary one.", Gossip.AcceptedUses),
    ];

    /// <summary>Reads the file again, if there is one. While it is unusable, the previous secrets stay in force.</summary>
    public void Reload()
    {
        if (_settings.SecretFile.Length == 0)
        {
            return;
        }

        lock (_reloading)
        {
            try
            {
                if (ReadFile() is var secrets && secrets != _current)
                {
                    _current = secrets;
                    (ClusterSecret gossip, ClusterSecret mesh) = Derive();
                    Gossip.Adopt(gossip);
                    Mesh.Adopt(mesh);
                    _logger.LogInformation("Reloaded the cluster secrets from {File}: {Count} accepted", _settings.SecretFile, Gossip.Count);
                }
            }
            catch (ClusterException e)
            {
                _complaints.Tell("Keeping the previous cluster secrets", e.Message);
            }
        }
    }

    private (ClusterSecret Gossip, ClusterSecret Mesh) Derive() => (
        ClusterSecret.Derive(_current.Primary, _settings.ClusterName, "gossip", _current.Accepted),
        ClusterSecret.Derive(_current.Primary, _settings.ClusterName, "mesh", _current.Accepted));

    private (string Primary, string Accepted) ReadFile()
    {
        try
        {
            return File.ReadAllText(_settings.SecretFile).Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) switch
            {
                [string primary] => (primary, ""),
                [string primary, string accepted] => (primary, accepted),
                _ => throw new ClusterException($"The cluster secret file {_settings.SecretFile} must have one or two lines."),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"The cluster secret file cannot be read: {e.Message}", e);
        }
    }
}
