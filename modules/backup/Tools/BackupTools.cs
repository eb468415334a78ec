using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Backup.Format;
using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>Checks the arguments of the tools, and turns failures into one line and an exit code.</summary>
internal sealed partial class BackupTools(IToolCall call, ToolConsole console)
{
    /// <summary>With exponential backoff this outlasts the throttling while S3 scales.</summary>
    private const int Retries = 8;

    /// <summary>A time without a zone is refused, because it would mean another moment on each machine.</summary>
    /// <returns>The last timestamp of that millisecond.</returns>
    public static Stamp ParseTime(string text) =>
        ZonedTime().IsMatch(text) && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTimeOffset time) && time.Year >= 1970
            ? new Stamp(Stamp.FromUnixMilliseconds(time.ToUnixTimeMilliseconds() + 1).Value - 1)
            : throw new InvalidDataException("--until needs a date, a time and a zone, such as 2026-01-31T04:00:00Z or 2026-01-31T05:00:00.250+01:00");

    public int Backup() => Run("backup", () => call.Operands switch
    {
        ["verify", string location] => Use(location, Verify),
        ["list", string location] => Use(location, List),
        [string location and not ("verify" or "list")] => Make(location),
        _ => throw new InvalidDataException("expected LOCATION, verify LOCATION or list LOCATION"),
    });

    public int Restore() => Run("restore", () => call.Operands is [string location] ? Use(location, Restore) : throw new InvalidDataException("expected one location"));

    [GeneratedRegex(@"^\d{4}-\d\d-\d\d[T ]\d\d:\d\d.*(Z|[+-]\d\d:?\d\d)$")]
    private static partial Regex ZonedTime();

    private int Run(string name, Func<int> tool)
    {
        try
        {
            return tool();
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or StorageException or RecordFormatException
            or JsonException or FormatException or ArgumentException)
        {
            console.Warn($"marekvs {name}: {e.Message}");
            return ExitCodes.Failed;
        }
    }

    private int Use(string location, Func<IObjectStore, int> tool)
    {
        using IObjectStore store = Locations.Open(location, S3Settings.Of(call.Environment), Retries, console.Time);
        return tool(store);
    }

    private int Make(string location)
    {
        string name = call.ValueOf(BackupCommands.Name) is [_, ..] given ? given : Catalog.NameAt(console.Time.GetUtcNow());
        if (!Catalog.IsName(name))
        {
            throw new InvalidDataException("--name must be a time in UTC, such as 20260131T040000Z");
        }

        if (!int.TryParse(call.ValueOf(BackupCommands.Keep), NumberStyles.None, CultureInfo.InvariantCulture, out int keep))
        {
            throw new InvalidDataException("--keep must be a number");
        }

        using var entry = new NodeClient(ServerLogin.Parse(call.ValueOf(BackupCommands.From), call), console.Time);
        if (Locations.IsDirectory(location))
        {
            Directory.CreateDirectory(location);
        }

        return Use(location, store =>
        {
            new BackupRun(store, entry, console).Run(name, call.IsSet(BackupCommands.Full));
            Prune(store, keep);
            return ExitCodes.Success;
        });
    }

    /// <summary>The backup is complete, and its credentials often may not delete.</summary>
    private void Prune(IObjectStore store, int keep)
    {
        try
        {
            if (keep > 0)
            {
                new Catalog(store).Prune(keep);
            }
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            string warning = $"older backups were not deleted: {e.Message}";
            console.Warn(warning);
            if (call.ValueOf(BackupCommands.WarningFile) is [_, ..] file)
            {
                File.WriteAllText(file, warning);
            }
        }
    }

    private int List(IObjectStore store)
    {
        var catalog = new Catalog(store);
        foreach (Manifest backup in catalog.ListNames().Select(catalog.Read))
        {
            console.Print($"{backup.Name,-22}{ToolConsole.TimeOf(new Stamp(backup.Cut))}  {ToolConsole.Size(new BackupContent(store, backup).Bytes),14}  {backup.Cluster}");
        }

        return ExitCodes.Success;
    }

    private int Verify(IObjectStore store)
    {
        Manifest backup = Choose(store, until: null);
        var content = new BackupContent(store, backup);
        content.Verify(console.Progress("Verifying", content.Bytes));
        console.Print($"The backup {backup.Name} is intact: {ToolConsole.Size(content.Bytes)} as of {ToolConsole.TimeOf(new Stamp(backup.Cut))}");
        var archive = new ArchivedWrites(store, backup, until: null, cache: null, console.Progress("Reading the archive", total: 0));
        List<Gap> gaps = archive.FindGaps();
        Stamp end = gaps.Select(static gap => gap.After).Append(archive.End).Min();
        if (archive.End.Value > backup.Cut)
        {
            // Only whole milliseconds can be asked for.
            console.Print($"The archive is complete until {ToolConsole.TimeOf(Stamp.FromUnixMilliseconds(end.UnixMilliseconds - 1))}");
        }

        foreach (Gap gap in gaps.Where(gap => gap.Through < archive.End))
        {
            console.Print($"Gap: {gap}");
        }

        foreach ((ushort node, Stamp at) in archive.Flushes)
        {
            console.Print($"Flush on node {node}; to undo it: --until {ToolConsole.TimeOf(Stamp.FromUnixMilliseconds(at.UnixMilliseconds - 1))}");
        }

        return ExitCodes.Success;
    }

    private int Restore(IObjectStore store)
    {
        Stamp? until = call.ValueOf(BackupCommands.Until) is [_, ..] time ? ParseTime(time) : null;
        Manifest backup = Choose(store, until);
        using var target = new NodeClient(ServerLogin.Parse(call.ValueOf(BackupCommands.To), call), console.Time);
        string scratch = Path.GetFullPath(Path.Combine(call.ValueOf(BackupCommands.Scratch), $"marekvs-restore-{Catalog.NameAt(console.Time.GetUtcNow())}"));
        _ = OperatingSystem.IsWindows()
            ? Directory.CreateDirectory(scratch)
            : Directory.CreateDirectory(scratch, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            var restore = new RestoreRun(call, store, backup, target, scratch, console)
            {
                Until = until,
                AllowsGaps = call.IsSet(BackupCommands.AllowGaps),
                Replaces = call.IsSet(BackupCommands.Replace),
            };
            return restore.Run() ? ExitCodes.Success : ExitCodes.LeftOut;
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }
    }

    /// <summary>The backup that is named, or the newest one up to a time.</summary>
    private Manifest Choose(IObjectStore store, Stamp? until)
    {
        var catalog = new Catalog(store);
        string wanted = call.ValueOf(BackupCommands.Name);
        string[] names = catalog.ListNames();
        string found = string.Join(", ", names.TakeLast(10).DefaultIfEmpty("none"));
        return Enumerable.Reverse(names).Where(name => wanted.Length == 0 || name == wanted).Select(catalog.Read).FirstOrDefault(backup => !(backup.Cut > until?.Value))
            ?? throw new IOException($"there is no complete backup{$" {wanted}".TrimEnd()}{(until is null ? "" : " from before that time")}; found: {found}");
    }
}
