using System.Text.Json;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.Following;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>How many items of each file are on the disk of a node, kept as JSON until an import is complete. Files are
/// known by their content.</summary>
internal sealed class ImportProgress(string path, ServerAddress target, Terminal terminal)
{
    private Dictionary<string, Mark> _marks = [];
    private bool _hasFailed;

    /// <summary>Whether there is something to go on from.</summary>
    public bool IsKept { get; private set; }

    public Mark this[RdbSource source] => _marks.GetValueOrDefault(NameOf(source));

    /// <summary>Reads what an earlier import has left, if it has.</summary>
    public void Load()
    {
        if (File.Exists(path))
        {
            _marks = FollowOrders.Decode(File.ReadAllBytes(path), ImportJson.Default.DictionaryStringMark) ??
                throw new InvalidDataException($"{path} is not an import state file");
            IsKept = true;
        }
    }

    /// <summary>Lets the import begin with the first key.</summary>
    public void Forget() => _marks.Clear();

    public void Save(RdbSource source, Mark mark)
    {
        _marks[NameOf(source)] = mark;
        try
        {
            byte[] json = JsonSerializer.SerializeToUtf8Bytes(_marks, ImportJson.Default.DictionaryStringMark);
            FileReplacement.Write(path, json, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            IsKept = true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_hasFailed)
            {
                terminal.Complain($"This import cannot be resumed if it fails; give --state a writable path: {e.Message}");
            }

            _hasFailed = true;
        }
    }

    public void Complete()
    {
        if (IsKept && !_hasFailed)
        {
            File.Delete(path);
        }
    }

    private string NameOf(RdbSource source) => $"{source.File.Length}-{source.Survey.Checksum:x16} to {target}";

    /// <summary>Items that are done, and how many of their commands the node refused.</summary>
    public readonly record struct Mark(long Items, long Refused);
}
