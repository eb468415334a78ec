using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The record kinds of modules that may be written, kept in a small file: a line for each, its tag and its name. Without a file every
/// kind may be. The cluster takes further kinds into use when all nodes know them.
/// </summary>
internal sealed class KindsInUse : IRecordKinds
{
    /// <summary>The tags of data format 1, which has no such file. They are always in use.</summary>
    private static ReadOnlySpan<byte> FirstTags => "SXcghnpqsxz"u8;

    private const byte ThirdParties = 128;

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
            foreach (KnownRecordKind kind in _types.Kinds)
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

    /// <summary>Why a kind must not be written, as an error; null when it may be.</summary>
    public byte[]? RefusalOf(byte tag) => Volatile.Read(ref _refusals[tag]);

    public void Use(IReadOnlyList<byte> tags)
    {
        lock (_lock)
        {
            SortedDictionary<byte, string> used = new(_used);
            foreach (byte tag in tags)
            {
                used[tag] = _types.Kinds.First(kind => kind.Tag == tag).Name;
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
        foreach (KnownRecordKind kind in _types.Kinds)
        {
            byte[]? refusal = _used.ContainsKey(kind.Tag)
                ? null
                : _refusals[kind.Tag] ?? "LOADING it is not known yet whether all nodes know these records"u8.ToArray();
            Volatile.Write(ref _refusals[kind.Tag], refusal);
        }

        Volatile.Write(ref _fingerprint, _types.FingerprintOf(_used.ContainsKey));
        Volatile.Write(ref _known, [.. _types.Kinds.Select(kind => kind with { IsInUse = _used.ContainsKey(kind.Tag) })]);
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
