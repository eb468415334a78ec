using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Host.Builtins;
using Marekvs.Host.Following;
using Marekvs.Host.RdbReading;
using Marekvs.Host.Replicas;
using Marekvs.Host.Settings;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>
/// The RDB file that redis-server would have loaded from its <c>dir</c>. A node that has no data there yet loads it, or does not
/// start: to come up empty would look like a loss. A mark lies beside it until all is on disk, so a load that broke off
/// begins anew.
/// </summary>
internal sealed class InheritedDump(string path, string mark, RdbSurvey survey)
{
    /// <summary>Looks for it and checks it, before the node makes files of its own.</summary>
    /// <returns>Null when there is nothing to load.</returns>
    /// <exception cref="StartException">There is data that cannot be taken over like this.</exception>
    public static InheritedDump? Find(ServerContext server)
    {
        NodeSettings settings = server.Settings;
        string directory = settings.DataDirectory;
        string mark = Path.Combine(directory, DataLayout.Inheriting);
        var files = new RedisDataFiles(settings);
        string path = files.Dump;
        if (!File.Exists(mark))
        {
            if (Directory.EnumerateDirectories(directory, $"{DataLayout.StorePrefix}*").Any())
            {
                return null;
            }

            RefuseAppendOnlyFile(files, directory);

            // A cluster member that saves to another volume must be able to rejoin with a new disk. The start banner reports the file.
            bool isOutside = Path.GetRelativePath(directory, path) != Path.GetFileName(path);
            if (!File.Exists(path) || (server.Cluster.IsDistributed && isOutside))
            {
                return null;
            }
        }

        RdbSurvey survey = Check(path, server);
        FileReplacement.Write(mark, [], UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return new InheritedDump(path, mark, survey);
    }

    /// <summary>Loads it, while the data is open and clients are still kept from it.</summary>
    public async Task LoadAsync(ServerContext server, ILogger logger)
    {
        logger.LogInformation("Loading the {Keys} keys of {File} (first start only)", survey.Keys, path);
        var monitor = new LinkMonitor(server.Time, logger);
        monitor.CountOmissions(survey);
        await Task.Factory.StartNew(
            () => Load(server, monitor), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await server.Keyspace.WhenSynced(server.Figures.JournalBytes);
        new KnownRdbFiles(server.Settings.DataDirectory).RecordLoaded(path);
        File.Delete(mark);
        DiskSync.SyncDirectory(server.Settings.DataDirectory);
    }

    private static void RefuseAppendOnlyFile(RedisDataFiles files, string directory)
    {
        if (files.IsAppendOnly && files.AppendOnlyFilesIn(directory).FirstOrDefault() is { } found)
        {
            throw new StartException(
                $"Redis has its data in {found}, and only RDB files are read here: end Redis with SHUTDOWN SAVE, and start " +
                "this node once with --appendonly no");
        }
    }

    private static RdbSurvey Check(string path, ServerContext server)
    {
        if (server.Cluster.IsDistributed)
        {
            throw new StartException($"{path} could overwrite newer data in the cluster: move it away, and use marekvs import");
        }

        try
        {
            using FileStream file = File.OpenRead(path);
            var survey = new RdbSurvey(file, now: 0, server.Lifetime.StopRequested, readsModule: server.RdbModules.Reads);
            return survey.Databases <= server.Settings.Get(SettingTable.Databases)
                ? survey
                : throw new InvalidDataException($"it needs {survey.Databases} databases");
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new StartException($"{path} cannot be loaded: {e.Message}", e);
        }
    }

    private void Load(ServerContext server, LinkMonitor monitor)
    {
        using FileStream file = File.OpenRead(path);
        using var calls = new MasterCalls(server.Keyspace, monitor, server.Time, server.Lifetime.StopRequested);
        var commands = new MasterCommands(server, calls);
        commands.DeleteEverything();
        try
        {
            new RdbCommands(file, commands.Apply, readsModule: survey.ReadsModule).Send();
        }
        catch (InvalidDataException e)
        {
            throw new StartException($"{path} cannot be loaded: {e.Message}", e);
        }
    }
}
