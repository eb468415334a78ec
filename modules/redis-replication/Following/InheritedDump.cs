using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.RedisReplication.RdbReading;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>
/// The RDB file that redis-server would have loaded from its <c>dir</c>. A node that has no data there yet loads it, or does not
/// start: to come up empty would look like a loss. A mark lies beside it until all is on disk, so a load that broke off
/// begins anew.
/// </summary>
internal sealed class InheritedDump(string path, string mark, RdbSurvey survey)
{
    /// <summary>Looks for it and checks it, before the node makes files of its own.</summary>
    /// <returns>Null when there is nothing to load.</returns>
    /// <exception cref="IOException">There is data that cannot be taken over like this.</exception>
    public static InheritedDump? Find(ReplicationNode server, IRedisDataFiles files)
    {
        string directory = server.DataDirectory;
        string mark = Path.Combine(directory, DataLayout.Inheriting);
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
    public async Task LoadAsync(ReplicationNode server, ILogger logger)
    {
        logger.LogInformation("Loading the {Keys} keys of {File} (first start only)", survey.Keys, path);
        var monitor = new LinkMonitor(server.Time, logger);
        monitor.CountOmissions(survey);
        await Task.Factory.StartNew(
            () => Load(server, monitor), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await server.Writes.WhenSyncedAsync();
        new KnownRdbFiles(server.DataDirectory).RecordLoaded(path);
        File.Delete(mark);
        DiskSync.SyncDirectory(server.DataDirectory);
    }

    private static void RefuseAppendOnlyFile(IRedisDataFiles files, string directory)
    {
        if (files.IsAppendOnly && files.AppendOnlyFilesIn(directory).FirstOrDefault() is { } found)
        {
            throw new IOException(
                $"Redis has its data in {found}, and only RDB files are read here: end Redis with SHUTDOWN SAVE, and start " +
                "this node once with --appendonly no");
        }
    }

    private static RdbSurvey Check(string path, ReplicationNode server)
    {
        if (server.Cluster.IsDistributed)
        {
            throw new IOException($"{path} could overwrite newer data in the cluster: move it away, and use marekvs import");
        }

        try
        {
            using FileStream file = File.OpenRead(path);
            var survey = new RdbSurvey(file, now: 0, server.State.StopRequested, readsModule: server.RdbModules.Reads);
            return survey.Databases <= server.Databases
                ? survey
                : throw new InvalidDataException($"it needs {survey.Databases} databases");
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new IOException($"{path} cannot be loaded: {e.Message}", e);
        }
    }

    private void Load(ReplicationNode server, LinkMonitor monitor)
    {
        using FileStream file = File.OpenRead(path);
        using var calls = new MasterCalls(server.Writes, monitor, server.Time, server.State.StopRequested);
        var commands = new MasterCommands(server, calls);
        commands.DeleteEverything();
        try
        {
            using var load = new RdbCommands(file, commands.Apply, readsModule: survey.ReadsModule)
            {
                SortSpace = SortSpace.In(server.DataDirectory),
                Sorting = server.State.StopRequested.ThrowIfCancellationRequested,
            };
            load.Send();
        }
        catch (InvalidDataException e)
        {
            throw new IOException($"{path} cannot be loaded: {e.Message}", e);
        }
    }
}
