using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Format;

/// <summary>The backups in one location.
/// <code>
/// backups/NAME       a SealedFile: format u8 = 1 | Manifest in JSON
/// data/NAME/...      the blocks that a run of this backup added, under its own ID; later backups may use them too
/// archive/...        see Segment
/// </code></summary>
internal sealed partial class Catalog(IObjectStore store)
{
    private const string Manifests = "backups/";
    private const string Data = "data/";
    private const byte Format = 1;

    public static string NameAt(DateTimeOffset time) => time.UtcDateTime.ToString("yyyyMMdd'T'HHmmss.fff'Z'", CultureInfo.InvariantCulture);

    public static bool IsName(string text) => NamePattern().IsMatch(text);

    public static string PrefixOf(string name, string run, ushort node) => $"{Data}{name}/{run}-{node}";

    /// <summary>The complete backups, the oldest first.</summary>
    public string[] ListNames() => [.. store.List(Manifests).Select(static file => file.Key[Manifests.Length..]).Where(IsName)];

    /// <exception cref="InvalidDataException">The manifest is damaged.</exception>
    public Manifest Read(string name) => SealedFile.Open(store.Get(Manifests + name), Manifests + name) is [Format, ..] content
        ? JsonSerializer.Deserialize(content.AsSpan(1), BackupJson.Default.Manifest)!
        : throw new InvalidDataException($"the backup {name} was made by a newer version");

    /// <returns>False if another run has completed the backup.</returns>
    public bool TryAdd(Manifest backup) =>
        store.TryCreate(Manifests + backup.Name, SealedFile.Seal([Format, .. JsonSerializer.SerializeToUtf8Bytes(backup, BackupJson.Default.Manifest)]));

    /// <summary>Whether all of a backup's files are there, with their sizes.</summary>
    public bool HasFiles(Manifest backup) => backup.ListBlocks().GroupBy(static block => block.Key[..(block.Key.LastIndexOf('/') + 1)])
        .All(folder => store.List(folder.Key).ToHashSet().IsSupersetOf(folder.Select(static block => (block.Key, block.Bytes))));

    public IEnumerable<Segment> ListSegments(string cluster) =>
        store.List($"{Segment.Root}{cluster}/").Select(static file => Segment.Parse(file.Key)).OfType<Segment>();

    /// <summary>Keeps the newest backups. It deletes the others, the remains of failed ones, and the archive before the oldest that stays.</summary>
    public void Prune(int keep)
    {
        string[] names = ListNames();
        Manifest[] kept = [.. names.TakeLast(keep).Select(Read)];
        HashSet<string> used = [.. kept.SelectMany(static backup => backup.ListBlocks()).Select(static block => block.Key)];
        var oldest = new Stamp(kept.Min(static backup => backup.Cut));
        IEnumerable<string> obsolete = names.SkipLast(keep).Select(static name => Manifests + name)
            .Concat(store.List(Data).Select(static file => file.Key).Where(key => !used.Contains(key) && IsOfEarlier(key)))
            .Concat(store.List(Segment.Root).Select(static file => file.Key).Where(key => Segment.Parse(key)?.Newest <= oldest));
        foreach (string key in obsolete)
        {
            store.Delete(key);
        }

        // Another run of the newest backup may still be writing.
        bool IsOfEarlier(string key) => key.Split('/') is [_, string name, _] && IsName(name) && string.CompareOrdinal(name, names[^1]) < 0;
    }

    [GeneratedRegex(@"^[0-9]{8}T[0-9]{6}(\.[0-9]{3})?Z\z")]
    private static partial Regex NamePattern();
}
