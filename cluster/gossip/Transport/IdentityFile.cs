using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Identity;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>
/// Stores a node's <see cref="Affiliation"/> as one line: <c>STAGE ID [restore-incomplete]</c>.
/// </summary>
/// <param name="directory">The provider's directory.</param>
/// <param name="complaints">Reports failed writes.</param>
internal sealed class IdentityFile(string directory, Complaints complaints)
{
    private const string Incomplete = "restore-incomplete";

    private readonly string _path = Path.Combine(directory, "identity");

    /// <summary>Reads the affiliation at the start, and stores it if it had to be derived.</summary>
    /// <param name="clusterName">Identifies the cluster of a data directory without this file.</param>
    /// <param name="isStoreNew">Whether the node has no data from an earlier start.</param>
    /// <exception cref="ClusterException">The file is damaged, or cannot be read or written.</exception>
    public Affiliation Load(string clusterName, bool isStoreNew)
    {
        try
        {
            string restored = Path.Combine(directory, ClusterContext.RestoredFileName);
            Affiliation? stored = File.Exists(_path) ? Parse(File.ReadAllText(_path)) : null;
            Affiliation own = isStoreNew ? Affiliation.None
                : stored ?? (File.Exists(Path.Combine(directory, MemoryFile.Name)) ? Affiliation.Legacy(clusterName) : Affiliation.None);
            if (own.Stage == AffiliationStage.Member && File.Exists(restored))
            {
                own = new Affiliation(AffiliationStage.Restored, own.Id);
            }

            if (own != stored)
            {
                Write(own);
            }

            // The next write syncs the directory, so the marker cannot return after a decision.
            File.Delete(restored);
            return own;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"The cluster ID in {_path} cannot be read or written: {e.Message}", e);
        }
    }

    public bool TrySave(Affiliation affiliation)
    {
        try
        {
            Write(affiliation);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            complaints.Tell("The cluster ID cannot be saved", e.Message);
            return false;
        }
    }

    private void Write(Affiliation own) =>
        MemoryFile.Replace(_path, $"{own.Stage} {own.Id}{(own.IsRestoreIncomplete ? " " + Incomplete : "")}\n".ToLowerInvariant());

    private Affiliation Parse(string text) =>
        text.Trim().Split(' ') is ([_, _] or [_, _, Incomplete]) and var words &&
        Enum.TryParse(words[0], ignoreCase: true, out AffiliationStage stage) && Enum.IsDefined(stage) &&
        ClusterId.Parse(words[1]) is ClusterId id
            ? new Affiliation(stage, id) { IsRestoreIncomplete = words.Length == 3 }
            : throw new ClusterException($"{_path} is damaged: copy the file from another member of the cluster.");
}
