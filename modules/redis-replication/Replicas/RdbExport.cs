using System.Globalization;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.RdbReading;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>Makes RDB files of the node's keys and functions.</summary>
/// <param name="directory">Where scratch files lie.</param>
/// <param name="scripts">Knows the functions.</param>
/// <param name="jobs">Keeps the data open meanwhile.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Told of keys that no Redis could hold.</param>
internal sealed class RdbExport(string directory, ScriptStatus scripts, IBackgroundTasks jobs, TimeProvider time, ILogger logger)
{
    public required RdbModuleCatalog Modules { private get; init; }

    public KnownRdbFiles KnownFiles => new(directory);

    /// <summary>Runs work that waits for disks and for its reader, on a thread of its own.</summary>
    /// <param name="work">Is told when to give up.</param>
    /// <param name="cancellation">Gives up, as the node does when it stops.</param>
    public Task RunAsync(Action<CancellationToken> work, CancellationToken cancellation) => jobs.Run(async stop =>
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, cancellation);
        await Task.Factory.StartNew(() => work(either.Token), either.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return true;
    });

    /// <summary>Writes a whole file.</summary>
    /// <param name="target">Receives it.</param>
    /// <param name="keys">The keys; null for none.</param>
    /// <param name="wishes">What its reader has asked for.</param>
    /// <param name="cancellation">Gives up.</param>
    public void Write(Stream target, IDataSnapshot? keys, ReplicaWishes wishes, CancellationToken cancellation)
    {
        var file = new RdbFileWriter(target, wishes.IsValkey);
        file.WriteAux("redis-ver", scripts.RedisVersion);
        file.WriteAux("ctime", time.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture));
        foreach (byte[] library in wishes.WantsFunctions ? scripts.Libraries() : [])
        {
            file.WriteLibrary(library);
        }

        if (keys is not null)
        {
            Modules.SaveAuxiliaryData(file);
        }

        keys?.WriteTo(file, OpenScratch, cancellation);
        file.End();
        ReportLeftOut(keys);
    }

    /// <summary>Writes keys for a file that another node assembles.</summary>
    public void WriteFragment(Action<ReadOnlySpan<byte>> sink, IDataSnapshot keys, bool isForValkey, CancellationToken cancellation)
    {
        RdbFileWriter.WriteFragment(sink, isForValkey, fragment => keys.WriteTo(fragment, OpenScratch, cancellation));
        ReportLeftOut(keys);
    }

    public FileStream OpenScratch() => SpoolFile.Create(directory);

    private void ReportLeftOut(IDataSnapshot? keys)
    {
        foreach ((string type, long count) in keys?.LeftOut.ToArray() ?? [])
        {
            logger.LogWarning("{Count} keys of type {Type} are left out of the snapshot: RDB has no encoding for them", count, type);
        }
    }
}
