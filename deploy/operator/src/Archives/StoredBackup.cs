using System.Text.Json;
using System.Text.RegularExpressions;

namespace Marekvs.Operator.Archives;

/// <summary>One backup in a store. Its manifest is written last and deleted first, so only whole backups have one.</summary>
/// <remarks><code>
/// SERIES/20260131-040000/node-1.tar.gz
///                        node-2.tar.gz
///                        backup.json      {"layout": "...", "bytes": [of node 1, of node 2]}
/// </code></remarks>
/// <param name="store">Where it lies.</param>
/// <param name="name">Series and time.</param>
/// <param name="layout">What the cluster that is restored must have in common with the original.</param>
internal sealed partial class StoredBackup(IBackupStore store, string name, string layout)
{
    private const string ManifestFile = "/backup.json";
    private const int FilesSearchedMax = 10_000;
    private const int NamesShownMax = 10;

    public async Task<bool> IsCompleteAsync(CancellationToken cancellation) =>
        (await ListAsync(cancellation)).ContainsKey(name + ManifestFile);

    public Task WriteAsync(int node, string folder, IEnumerable<string> files, CancellationToken cancellation) =>
        DataArchive.PackAsync(folder, files, archive => store.WriteAsync(KeyOf(node), archive, cancellation));

    public async Task CompleteAsync(int nodes, CancellationToken cancellation)
    {
        Dictionary<string, long> files = await ListAsync(cancellation);
        var manifest = new Manifest(layout, [.. Enumerable.Range(1, nodes).Select(node => BytesOf(node, files))]);
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(manifest, JsonSerializerOptions.Web));
        await store.WriteAsync(name + ManifestFile, json, cancellation);
    }

    /// <summary>Deletes earlier backups of this series: those that failed, and all that are not among the newest.</summary>
    public async Task PruneAsync(int keep, CancellationToken cancellation)
    {
        string series = name[..(name.LastIndexOf('/') + 1)];
        string[] earlier = await store.ListAsync(series).Select(file => file.Key)
            .Where(key => OwnFile().IsMatch(key[series.Length..]) && string.CompareOrdinal(key, name) < 0)
            .ToArrayAsync(cancellation);
        string[] kept = [.. Whole(earlier).Take(keep - 1)];
        foreach (string key in earlier.Where(key => !kept.Contains(NameIn(key))).OrderByDescending(IsManifest))
        {
            await store.DeleteAsync(key, cancellation);
        }
    }

    public async Task RestoreAsync(int node, string data, CancellationToken cancellation)
    {
        Dictionary<string, long> files = await ListAsync(cancellation);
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

    private ValueTask<Dictionary<string, long>> ListAsync(CancellationToken cancellation) =>
        store.ListAsync(name + "/").ToDictionaryAsync(cancellationToken: cancellation);

    /// <summary>The names of the backups that have a manifest, the newest first.</summary>
    private static IEnumerable<string> Whole(string[] keys) =>
        keys.Where(IsManifest).Select(NameIn).OrderByDescending(Path.GetFileName, StringComparer.Ordinal);

    private static bool IsManifest(string key) => key.EndsWith(ManifestFile, StringComparison.Ordinal);

    private static string NameIn(string key) => key[..key.LastIndexOf('/')];

    [GeneratedRegex(@"^\d{8}-\d{6}/(backup\.json|node-\d+\.tar\.gz)(\.new)?$")]
    private static partial Regex OwnFile();

    private sealed record Manifest(string? Layout, long[]? Bytes);
}
