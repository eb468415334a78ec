using System.Formats.Tar;
using System.IO.Compression;
using System.Text;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>Builds a stored backup that consists of the node backup of one node.</summary>
internal static class NodeBackupArchive
{
    public const string Name = "shop/20000105-000000";
    public const string Layout = "partial: false";

    /// <summary>The content of the file <c>store/rows</c>.</summary>
    public static string Rows { get; } = new Random(1).GetHexString(300_000);

    /// <summary>The files of the backup, by their keys.</summary>
    public static Dictionary<string, byte[]> Build()
    {
        using var archive = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(archive, CompressionLevel.Fastest)))
        {
            Add(tar, "is-backup", "");
            Add(tar, "store/rows", Rows);
            Add(tar, "cluster-gossip/peers", "peer original-2:7946\nmembers 2\n");
        }

        byte[] bytes = archive.ToArray();
        return new()
        {
            [$"{Name}/node-1.tar.gz"] = bytes,
            [$"{Name}/backup.json"] = Encoding.UTF8.GetBytes($$"""{"layout":"{{Layout}}","bytes":[{{bytes.Length}}]}"""),
        };
    }

    private static void Add(TarWriter tar, string file, string content) =>
        tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, file) { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(content)) });
}
