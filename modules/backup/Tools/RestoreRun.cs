using System.Globalization;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Backup.Format;
using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>Restores a backup into a running cluster. It rebuilds one source at a time in a scratch directory, and imports its keys as new
/// writes. So the target may have any size and any history.</summary>
internal sealed class RestoreRun(IToolCall call, IObjectStore store, Manifest backup, NodeClient target, string scratch, ToolConsole console)
{
    private readonly BackupContent _content = new(store, backup);

    /// <summary>Null to restore the backup alone.</summary>
    public Stamp? Until { get; init; }

    public bool AllowsGaps { get; init; }

    public bool Replaces { get; init; }

    /// <returns>Whether no key was left out.</returns>
    public bool Run()
    {
        long began = console.Time.GetTimestamp();
        CheckTarget();

        // The first source is checked while it is rebuilt, which also precedes the first change.
        long laterBytes = backup.Sources.Skip(1).SelectMany(static source => source.ListBlocks()).Sum(static block => block.Bytes);
        _content.Verify(console.Progress("Verifying", laterBytes), skipped: 1);
        ArchivedWrites? archive = Until is { } until ? ReadArchive(until) : null;
        byte[] maps = archive?.Maps ?? backup.Maps;
        Dictionary<byte[], byte[]> swaps = MapCodec.Read(maps).GetValueOrDefault(MapCodec.Swaps) ?? new(BytesComparer.Instance);
        Action<long> progress = console.Progress("Rebuilding", _content.Bytes);
        var targetTypes = new Lazy<string[]>(() => Encoding.UTF8.GetString(Send([[.. "SNAPSHOT"u8], [.. "TYPES"u8]])).Split('\n'));
        bool isWhole = true;
        foreach ((int index, Source source) in backup.Sources.Index())
        {
            using var files = new RestoreFiles(Path.Combine(scratch, $"part-{index + 1}-of-{backup.Sources.Length}"), targetTypes);
            isWhole &= Rebuild(source, archive, swaps, files, progress);
            if (index == 0 && Replaces)
            {
                Send(["FLUSHALL"u8.ToArray()]);
            }

            isWhole &= Import(files.RdbPath);
            files.Records.Send(target);
        }

        // Last, because the users may lock this tool out.
        Send([[.. "SNAPSHOT"u8], [.. "ADDMAPS"u8], maps]);
        console.Print($"Restored {backup.Name} as of {ToolConsole.TimeOf(Until ?? new Stamp(backup.Cut))}, in {console.Time.GetElapsedTime(began).TotalSeconds:N1} s");
        return isWhole;
    }

    private void CheckTarget()
    {
        int databases = target.Describe().Databases;
        if (databases < backup.Databases)
        {
            throw new IOException($"the backup has {backup.Databases} databases and {target} has {databases}; raise node.databases");
        }

        for (int database = 0; database < databases && !Replaces; database++)
        {
            target.Call("SELECT", $"{database}");
            if (long.Parse(target.Call("DBSIZE"), CultureInfo.InvariantCulture) > 0)
            {
                throw new IOException($"{target} has keys in database {database}; --replace deletes all keys first");
            }
        }
    }

    private ArchivedWrites ReadArchive(Stamp until)
    {
        var archive = new ArchivedWrites(
            store, backup, until, Directory.CreateDirectory(Path.Combine(scratch, "archive")).FullName, console.Progress("Reading the archive", total: 0));
        if (archive.End < until)
        {
            throw new IOException(archive.End.Value > backup.Cut
                ? $"the archive ends at {ToolConsole.TimeOf(archive.End)}"
                : $"nothing is archived after the backup {backup.Name}; is archive.to set to this location?");
        }

        List<Gap> gaps = archive.FindGaps();
        gaps.ForEach(gap => console.Warn($"{gap}"));
        return gaps.Count == 0 || AllowsGaps
            ? archive
            : throw new IOException("the archive has gaps; choose an earlier time, wait if those nodes are only behind, or accept them with --allow-gaps");
    }

    private bool Rebuild(Source source, ArchivedWrites? archive, Dictionary<byte[], byte[]> swaps, RestoreFiles files, Action<long> progress)
    {
        string directory = Directory.CreateDirectory(Path.Combine(scratch, $"node-{source.Node}")).FullName;
        using (IScratchStore keys = call.OpenScratchStore(directory, source.ReadPartitions()))
        {
            _content.Read(source, keys, progress);
            archive?.Replay(source, keys);
            keys.ReadKeys(files.Add, backup.Databases, swaps);
            files.Complete();
        }

        Directory.Delete(directory, recursive: true);
        foreach ((string reason, (long count, string example)) in files.LeftOut)
        {
            console.Warn($"left out ({count:N0}): {reason}, such as {example}");
        }

        return files.LeftOut.Count == 0;
    }

    private bool Import(string file) => call.RunTool("import", file, "--to", call.ValueOf(BackupCommands.To), "--state", Path.Combine(scratch, "import.json")) switch
    {
        ExitCodes.Success => true,
        ExitCodes.LeftOut => false,
        _ => throw new IOException("the restore is incomplete; repeat it with --replace"),
    };

    /// <summary>The first connection may have been idle for hours.</summary>
    private byte[] Send(byte[][] command)
    {
        using NodeClient node = target.ConnectAgain();
        return node.Call(command);
    }
}
