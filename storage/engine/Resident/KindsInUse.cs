using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Which record kinds may be written, kept in a small file: a line for each, its tag and its name. Without a file every
/// kind may be. The cluster takes further kinds into use when all nodes know them.
/// </summary>
internal sealed class KindsInUse : IRecordKinds
{
    /// <summary>The tags of the first version, whose nodes show no others and compare one hash over all they know.
    /// </summary>
    private static ReadOnlySpan<byte> FirstTags => "SXcghnpqsxz"u8;

    private const byte ThirdParties = 128;

    /// <summary>Stands for keys of other spaces than 0, which nodes of earlier versions would take for keys of database
    /// 0. It has a tag that no module can have.</summary>
    public const byte NumberedTag = 31;

    /// <summary>Stands for the flush of one space by a vector, in the same way.</summary>
    public const byte SpaceFlushTag = 30;

    private const string NumberedName = "numbered database";

    /// <summary>Stands for patches, which nodes of earlier versions cannot read: until it is in use, whole values are
    /// written.</summary>
    public const byte PatchTag = 24;

    private const string PatchName = "patch";

    /// <summary>Stands for insertion timestamps in records. Until it is in use, elements are ordered by their last write.</summary>
    public const byte InsertionOrderTag = 25;

    /// <summary>Stands for renames that move a head. Until it is in use, a cluster copies the elements.</summary>
    public const byte RenameTag = 27;

    /// <summary>Stands for the parts of a large value in repair. Until it is in use, such a value is sent whole.</summary>
    public const byte ValuePartTag = 28;

    /// <summary>Stands for entries with such a rename and further writes, and for renaming a value to its own name.</summary>
    public const byte CompoundRenameTag = 29;

    /// <summary>Stands for such renames of and onto keys with counters.</summary>
    public const byte CounterRenameTag = 23;

    /// <summary>Stands for journal records that omit a long key name. Until it is in use, each record has its key.</summary>
    public const byte RepeatedKeyTag = 22;

    /// <summary>Stands for range tombstones over counters in a cluster.</summary>
    public const byte CounterTrimTag = 21;

    private readonly KeyTypeCatalog _types;
    private readonly ILogger _logger;
    private readonly string? _path;
    private SortedDictionary<byte, string> _used = [];
    private readonly byte[]?[] _refusals = new byte[256][];
    private readonly Lock _lock = new();
    private IReadOnlyList<KnownRecordKind> _known = [];
    private ulong _fingerprint;
    private bool _hasFailed;

    /// <param name="types">The kinds there are.</param>
    /// <param name="path">The file; null: every kind is in use.</param>
    /// <param name="isNew">Whether there is no data yet.</param>
    /// <param name="logger">Reports.</param>
    public KindsInUse(KeyTypeCatalog types, string? path, bool isNew, ILogger logger)
    {
        (_types, _path, _logger) = (types, path, logger);
        if (path is null || !TryRead(path))
        {
            // Data without the file is of a version that wrote whatever its modules knew.
            foreach (KnownRecordKind kind in All)
            {
                if (path is null || FirstTags.Contains(kind.Tag) || (kind.Tag >= ThirdParties && !isNew))
                {
                    _used[kind.Tag] = kind.Name;
                }
            }

            TrySave(_used);
        }

        Refresh();
    }

    /// <summary>The hash of what is in use: see <see cref="IReplica.RecordFingerprint"/>.</summary>
    public ulong Fingerprint => Volatile.Read(ref _fingerprint);

    public IReadOnlyList<KnownRecordKind> Known => Volatile.Read(ref _known);

    public ulong FingerprintOfAll => _types.FingerprintOf(tag => !IsLater(tag));

    /// <summary>Why a kind must not be written, as an error; null when it may be.</summary>
    public byte[]? RefusalOf(byte tag) => Volatile.Read(ref _refusals[tag]);

    public void Use(IReadOnlyList<byte> tags)
    {
        lock (_lock)
        {
            SortedDictionary<byte, string> used = new(_used);
            foreach (byte tag in tags)
            {
                used[tag] = All.First(kind => kind.Tag == tag).Name;
            }

            // Nothing is written of a kind that the next start would not know to be in use.
            if (used.Count > _used.Count && TrySave(used))
            {
                _used = used;
                Refresh();
            }
        }
    }

    public void Hold(byte tag, string reason)
    {
        lock (_lock)
        {
            if (!_used.ContainsKey(tag))
            {
                Volatile.Write(ref _refusals[tag], Encoding.UTF8.GetBytes(reason));
            }
        }
    }

    private IEnumerable<KnownRecordKind> All =>
    [
        new(CounterTrimTag, "counter trim", Hash: 0, IsInUse: false),
        new(RepeatedKeyTag, "repeated key", Hash: 0, IsInUse: false),
        new(CounterRenameTag, "counter rename", Hash: 0, IsInUse: false),
        new(PatchTag, PatchName, Hash: 0, IsInUse: false),
        new(InsertionOrderTag, "insertion order", Hash: 0, IsInUse: false),
        new(RangeTombstone.Tag, "range tombstone", Hash: 0, IsInUse: false),
        new(RenameTag, "rename", Hash: 0, IsInUse: false),
        new(ValuePartTag, "value part", Hash: 0, IsInUse: false),
        new(CompoundRenameTag, "compound rename", Hash: 0, IsInUse: false),
        new(SpaceFlushTag, "database flush", Hash: 0, IsInUse: false),
        new(NumberedTag, NumberedName, Hash: 0, IsInUse: false),
        .. _types.Kinds,
    ];

    private static bool IsLater(byte tag) => tag < ThirdParties && !FirstTags.Contains(tag);

    /// <returns>False when there is no such file, or it is damaged.</returns>
    private bool TryRead(string path)
    {
        foreach (string line in File.Exists(path) ? File.ReadAllLines(path) : [])
        {
            string[] words = line.Split(' ', 2);
            if (!byte.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out byte tag))
            {
                _logger.LogWarning("{Path} is damaged and will be rewritten", path);
                _used.Clear();
                return false;
            }

            _used[tag] = words[^1];
        }

        return File.Exists(path);
    }

    private void Refresh()
    {
        foreach (KnownRecordKind kind in All)
        {
            byte[]? refusal = _used.ContainsKey(kind.Tag)
                ? null
                : _refusals[kind.Tag] ?? "LOADING it is not known yet whether all nodes know these records"u8.ToArray();
            Volatile.Write(ref _refusals[kind.Tag], refusal);
        }

        ulong fingerprint = _types.FingerprintOf(_used.ContainsKey);
        Volatile.Write(ref _fingerprint, _used.ContainsKey(NumberedTag) ? ~fingerprint : fingerprint);
        Volatile.Write(
            ref _known, [.. All.Select(kind => kind with { IsInUse = _used.ContainsKey(kind.Tag), IsLater = IsLater(kind.Tag) })]);
    }

    private bool TrySave(SortedDictionary<byte, string> used)
    {
        if (_path is null)
        {
            return true;
        }

        try
        {
            string fresh = _path + ".new";
            using (FileStream file = File.Create(fresh))
            {
                foreach ((byte tag, string name) in used)
                {
                    file.Write(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{tag} {name}\n")));
                }

                DiskSync.SyncFile(file);
            }

            DiskSync.Rename(fresh, _path);
            _hasFailed = false;
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_hasFailed)
            {
                _logger.LogWarning("Cannot save the list of record kinds in use: {Reason}", e.Message);
            }

            _hasFailed = true;
            return false;
        }
    }
}
