using System.Formats.Tar;
using System.IO.Compression;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Operator.Archives;

/// <summary>Unpacks the data directory of one node from a <c>.tar.gz</c> stream.</summary>
internal static class DataArchive
{
    private const string Staging = "restoring";

    /// <summary>Fills a directory that is empty, or has only what an earlier attempt has put there.</summary>
    public static async Task UnpackAsync(Stream archive, string data, CancellationToken cancellation)
    {
        DirectoryInfo staging = Clear(new DirectoryInfo(data));
        await using (var tar = new GZipStream(archive, CompressionMode.Decompress))
        {
            await TarFile.ExtractToDirectoryAsync(tar, staging.FullName, overwriteFiles: false, cancellation);

            // The checksum stands behind the last file.
            await tar.CopyToAsync(Stream.Null, cancellation);
        }

        ForgetAddresses(Path.Combine(staging.FullName, "cluster-gossip", "peers"));
        Array.ForEach(Directory.GetFiles(staging.FullName, "*", SearchOption.AllDirectories), DiskSync.SyncFile);
        Array.ForEach(Directory.GetDirectories(staging.FullName, "*", SearchOption.AllDirectories), DiskSync.SyncDirectory);

        // No node starts on a store without its journal.
        foreach (FileSystemInfo entry in staging.GetFileSystemInfos().OrderBy(entry => entry.Name == "journal"))
        {
            Directory.Move(entry.FullName, Path.Combine(data, entry.Name));
        }

        staging.Delete();
        DiskSync.SyncDirectory(data);
    }

    /// <summary>Leaves only an empty folder to unpack into. A node that ever ran here has left its <c>lock</c>.</summary>
    private static DirectoryInfo Clear(DirectoryInfo data)
    {
        FileSystemInfo[] found = [.. data.GetFileSystemInfos().Where(entry => entry.Name != "lost+found")];
        bool isOwn = found.Any(entry => entry.Name is Staging or "is-backup") && found.All(entry => entry.Name != "lock");
        if (found.Length > 0 && !isOwn)
        {
            throw new IOException("the volume holds data, which a restore does not replace");
        }

        DirectoryInfo staging = data.CreateSubdirectory(Staging);
        foreach (FileSystemInfo entry in found.Where(entry => entry.Name != Staging).Concat(staging.GetFileSystemInfos()))
        {
            if (entry is DirectoryInfo directory)
            {
                directory.Delete(recursive: true);
            }
            else
            {
                entry.Delete();
            }
        }

        return staging;
    }

    /// <summary>A copy that knew where the nodes of the original are would join them.</summary>
    private static void ForgetAddresses(string peers)
    {
        if (File.Exists(peers))
        {
            File.WriteAllLines(peers, File.ReadAllLines(peers).Where(line => !line.StartsWith("peer ", StringComparison.Ordinal)));
        }
    }
}
