using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Gossip.Membership;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>Keeps <see cref="PeerMemory"/> in a file. It helps and is not needed, so a disk that fails is reported and
/// borne.</summary>
/// <param name="directory">A directory of the provider's own.</param>
/// <param name="logger">Reports.</param>
internal sealed class MemoryFile(string directory, ILogger logger)
{
    public const string Name = "peers";

    private readonly string _path = Path.Combine(directory, Name);
    private PeerMemory _written = PeerMemory.Empty;
    private bool _hasFailed;

    /// <summary>Replaces a small text file atomically and durably.</summary>
    public static void Replace(string path, string text)
    {
        string fresh = path + ".new";
        using (FileStream file = File.Create(fresh))
        {
            file.Write(Encoding.UTF8.GetBytes(text));
            DiskSync.SyncFile(file);
        }

        DiskSync.Rename(fresh, path);
    }

    public PeerMemory Read()
    {
        try
        {
            return File.Exists(_path) ? PeerMemory.Parse(File.ReadAllText(_path)) : PeerMemory.Empty;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("Cannot read the saved member list: {Reason}", e.Message);
            return PeerMemory.Empty;
        }
    }

    /// <summary>Writes when something changed.</summary>
    public void Write(PeerMemory memory)
    {
        if (memory.Generation == _written.Generation && memory.Region == _written.Region && memory.Peers.SequenceEqual(_written.Peers) &&
            memory.IsRemoved == _written.IsRemoved && memory.Removals.SequenceEqual(_written.Removals) &&
            memory.Left.SequenceEqual(_written.Left) &&
            _written.Members is { } members && memory.Members!.SequenceEqual(members))
        {
            return;
        }

        try
        {
            string marker = Path.Combine(directory, ClusterContext.RemovedFileName);
            if (memory.IsRemoved && !File.Exists(marker))
            {
                Replace(marker, "");
            }

            Replace(_path, memory.Format());
            (_written, _hasFailed) = (memory, false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_hasFailed)
            {
                logger.LogWarning("Cannot save the member list: {Reason}", e.Message);
            }

            _hasFailed = true;
        }
    }
}
