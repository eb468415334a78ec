using System.Text.Json;

namespace Marekvs.Operator.Archives;

/// <summary>Reads a backup that consists of node backups. Only a complete one has a manifest.</summary>
/// <remarks><code>
/// SERIES/20260131-040000/node-1.tar.gz
///                        node-2.tar.gz
///                        backup.json      {"layout": "...", "bytes": [of node 1, of node 2]}
/// </code></remarks>
/// <param name="store">Where it lies.</param>
/// <param name="name">Series and time.</param>
/// <param name="layout">What the cluster that is restored must have in common with the original.</param>
internal sealed class StoredBackup(IBackupStore store, string name, string layout)
{
    private const string ManifestFile = "/backup.json";
    private const int FilesSearchedMax = 10_000;
    private const int NamesShownMax = 10;

    public async Task RestoreAsync(int node, string data, CancellationToken cancellation)
    {
        Dictionary<string, long> files = await store.ListAsync(name + "/").ToDictionaryAsync(cancellationToken: cancellation);
        if (!files.ContainsKey(name + ManifestFile))
        {
            string[] keys = await store.ListAsync("").Take(FilesSearchedMax).Select(file => file.Key).ToArrayAsync(cancellation);
            string others = string.Join(", ", Whole(keys).Take(NamesShownMax).DefaultIfEmpty("none"));
            throw new IOException($"there is no complete backup {name}; found: {others}");
        }

        await using Stream json = await store.OpenAsync(name + ManifestFile, cancellation);
        Manifest? manifest = await JsonSerializer.DeserializeAsync<Manifest>(json, JsonSerializerOptions.Web, cancellation);
        if (manifest?.Layout != layout)
        {
            throw new IOException($"the backup needs a cluster with {manifest?.Layout}; this one has {layout}");
        }

        if (BytesOf(node, files) != manifest.Bytes?.ElementAtOrDefault(node - 1))
        {
            throw new IOException($"{KeyOf(node)} is damaged: its length has changed");
        }

        await using Stream archive = await store.OpenAsync(KeyOf(node), cancellation);
        try
        {
            await DataArchive.UnpackAsync(archive, data, cancellation);
        }
        catch (InvalidDataException e)
        {
            throw new IOException($"{KeyOf(node)} is damaged", e);
        }
    }

    private string KeyOf(int node) => $"{name}/node-{node}.tar.gz";

    private long BytesOf(int node, Dictionary<string, long> files) =>
        files.TryGetValue(KeyOf(node), out long bytes) ? bytes : throw new IOException($"{KeyOf(node)} is missing");

    /// <summary>The names of the backups that have a manifest, the newest first.</summary>
    private static IEnumerable<string> Whole(string[] keys) =>
        keys.Where(key => key.EndsWith(ManifestFile, StringComparison.Ordinal)).Select(key => key[..^ManifestFile.Length])
            .OrderByDescending(Path.GetFileName, StringComparer.Ordinal);

    private sealed record Manifest(string? Layout, long[]? Bytes);
}
