using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>The rebuilt keys of one source, in temporary files: an RDB file for the keys that it can hold, and records for all others.</summary>
internal sealed class RestoreFiles : IDisposable
{
    /// <summary>Measuring a dump costs as much as writing it, so it is skipped for records below this fraction of the limit.</summary>
    private const int MeasuredFraction = 64;

    private const int ShownBytesMax = 200;

    private readonly Lazy<string[]> _targetTypes;
    private readonly FileStream _output;
    private readonly RdbFileWriter _rdb;

    /// <param name="path">The path of the files, without an extension.</param>
    /// <param name="targetTypes">The names of the target's key types.</param>
    public RestoreFiles(string path, Lazy<string[]> targetTypes)
    {
        (_targetTypes, RdbPath, Records) = (targetTypes, $"{path}.rdb", new RecordCommands($"{path}.records"));
        _output = File.Create(RdbPath);
        _rdb = new RdbFileWriter(_output, isForValkey: false);
    }

    public string RdbPath { get; }

    public RecordCommands Records { get; }

    /// <summary>The size of the largest value that an import sends in one <c>RESTORE</c>.</summary>
    public long DumpBytesMax { get; init; } = Limits.RestoredBytesMax;

    /// <summary>The keys that cannot be restored, by the reason.</summary>
    public Dictionary<string, (long Count, string Example)> LeftOut { get; } = [];

    public void Add(int database, Key key)
    {
        if (key.Type is not { } type)
        {
            LeaveOut("keys whose module this tool has not loaded", database, key);
        }
        else if (type.Rdb is { } form && form.DescribeObstacle(key, isStreamed: false) is null && !IsTooLarge(key, form))
        {
            _rdb.WriteKey(database, key);
        }
        else if (_targetTypes.Value.Contains(type.Name))
        {
            Records.Add(database, key);
        }
        else
        {
            LeaveOut($"keys of type {type.Name}, whose module the target has not loaded", database, key);
        }
    }

    public void Complete()
    {
        _rdb.End();
        _output.Dispose();
    }

    public void Dispose()
    {
        Records.Dispose();
        _output.Dispose();
        File.Delete(RdbPath);
    }

    private static string Show(ReadOnlySpan<byte> name) =>
        string.Concat(Encoding.UTF8.GetString(name[..Math.Min(name.Length, ShownBytesMax)]).Select(static letter => char.IsControl(letter) ? '?' : letter));

    private static bool HasMoreBytes(Key key, long bytes)
    {
        foreach (RecordKind kind in key.Type!.Kinds)
        {
            for (ElementCursor walk = key.Scan(kind); bytes >= 0 && walk.MoveNext();)
            {
                bytes -= walk.Element.Length + walk.Value.Payload.Length;
            }
        }

        return bytes < 0;
    }

    /// <summary>An import splits the values of the other encodings into several commands.</summary>
    private bool IsTooLarge(Key key, RdbForm form)
    {
        if (!form.ValueTypes.Any(static value => value is RdbValueType.Module or RdbValueType.Stream or RdbValueType.Array) ||
            !HasMoreBytes(key, DumpBytesMax / MeasuredFraction))
        {
            return false;
        }

        long bytes = 0;
        var dump = new RdbWriter { Sink = part => bytes += part.Length };
        form.Write(key, dump);
        return bytes + dump.Written.Length > DumpBytesMax;
    }

    private void LeaveOut(string reason, int database, Key key) => LeftOut[reason] = LeftOut.TryGetValue(reason, out var known)
        ? (known.Count + 1, known.Example)
        : (1, $"\"{Show(key.Name)}\" in database {database}");
}
