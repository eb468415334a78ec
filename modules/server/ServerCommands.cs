using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>Commands about the node as a whole.</summary>
internal sealed class ServerCommands(
    INodeState state, INodeShutdown shutdown, IClusterTopology cluster, IDatabaseSwaps swaps, ILoadedExtensions extensions, TimeProvider time)
{
    public static Reply KeyCount(in CommandCall call) =>
        Reply.Integer(call.Keyspace.CountClusterKeys(call.Database));

    public Reply FlushAll(in CommandCall call) => Flush(call, database: null, static keyspace => keyspace.FlushAll());

    public Reply FlushDatabase(in CommandCall call) => Flush(call, call.Database, static keyspace => keyspace.FlushDatabase());

    private static bool CoordinatesPartitions(ClusterView view) =>
        Enumerable.Range(0, Limits.Partitions).Any(partition => view.Owners.Of((ushort)partition) is [ushort first, ..] && first == view.Self.Origin.Node);

    /// <summary>ASYNC and SYNC are the same, since nothing is freed before the reply.</summary>
    private Reply Flush(in CommandCall call, int? database, Action<KeyspaceCall> flush)
    {
        bool isWord = call.Args.Count == 1 || Ascii.EqualsIgnoreCase(call.Args[1], "ASYNC"u8) ||
            Ascii.EqualsIgnoreCase(call.Args[1], "SYNC"u8);
        if (!isWord || call.Args.Count > 2)
        {
            return Reply.SyntaxError;
        }

        flush(call.Keyspace);
        ISession session = call.Session;
        foreach (IFlushObserver observer in extensions.OfType<IFlushObserver>())
        {
            call.Keyspace.AfterCommit(() => session.HoldReply(observer.OnFlushed(database)));
        }

        return Reply.Ok;
    }

    public Reply Now(in CommandCall call)
    {
        TimeSpan sinceEpoch = time.GetUtcNow() - DateTimeOffset.UnixEpoch;
        long microseconds = sinceEpoch.Ticks / TimeSpan.TicksPerMicrosecond;
        call.Writer.Array(2);
        call.Writer.BulkInteger(microseconds / 1_000_000);
        call.Writer.BulkInteger(microseconds % 1_000_000);
        return Reply.Written;
    }

    public Reply Draw(in CommandCall call) => Rumour.Show(call, state.Version);

    /// <summary>To a Redis client each node is a master, unless it follows one.</summary>
    public Reply Role(in CommandCall call) => extensions.FindReplication().WriteRole(call.Writer);

    /// <summary>Swaps what two numbers stand for, on all nodes.</summary>
    public Reply SwapDatabases(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[1], out long first))
        {
            return Reply.Error("ERR invalid first DB index"u8);
        }

        if (!RedisNumber.TryParseInt64(call.Args[2], out long second))
        {
            return Reply.Error("ERR invalid second DB index"u8);
        }

        if (Math.Min(first, second) < 0 || Math.Max(first, second) >= call.Keyspace.Databases)
        {
            return Reply.Error("ERR DB index is out of range"u8);
        }

        if (first == second)
        {
            return Reply.Ok;
        }

        (int one, int other, ISession session) = ((int)first, (int)second, call.Session);
        if (call.Keyspace.IsNested)
        {
            // What comes after it sees them swapped, and nobody else does before all of it is certain.
            call.Keyspace.SwapDatabases(one, other);
            call.Keyspace.AfterCommit(() => session.HoldReply(swaps.SwapCommitted(one, other)));
            return Reply.Ok;
        }

        try
        {
            session.HoldReply(swaps.Swap(one, other));
            return Reply.Ok;
        }
        catch (SharedMapException e)
        {
            return Reply.Error($"ERR {e.Message}");
        }
    }

    public static Reply RefuseModule(in CommandCall call) => Reply.Error(
        "ERR modules are chosen in modules.json and loaded at the start; they do not come and go while the node runs"u8);

    public Reply ListModules(in CommandCall call)
    {
        call.Writer.Array(extensions.Modules.Count);
        foreach ((IModule module, string file) in extensions.Modules)
        {
            call.Writer.Map(4);
            call.Writer.Bulk("name"u8);
            call.Writer.Bulk(module.ListedName);
            call.Writer.Bulk("ver"u8);
            call.Writer.Integer(ModuleVersion.Of(module));
            call.Writer.Bulk("path"u8);
            call.Writer.Bulk(file);
            call.Writer.Bulk("args"u8);
            call.Writer.Array(0);
        }

        return Reply.Written;
    }

    /// <summary>Stops the node in order. NOSAVE loses nothing: what is acknowledged is in the journal. It
    /// hands over to the others with FAILOVER or without.</summary>
    public Reply Shutdown(in CommandCall call)
    {
        HashSet<string> words = new(StringComparer.OrdinalIgnoreCase);
        for (int i = 1; i < call.Args.Count; i++)
        {
            words.Add(Encoding.ASCII.GetString(call.Args[i]));
        }

        bool isAbort = words.Remove("ABORT");
        bool isSave = words.Remove("SAVE");
        bool isNoSave = words.Remove("NOSAVE");
        bool isForced = words.Remove("FORCE");
        bool isSafe = words.Remove("SAFE");
        bool isFailover = words.Remove("FAILOVER");
        bool isNow = words.Remove("NOW");
        bool hasOther = isNow || isForced || isSafe || isFailover;
        if (words.Count > 0 || (isSave && isNoSave) || (isAbort && (isSave || isNoSave || hasOther)))
        {
            return Reply.SyntaxError;
        }

        if (isAbort)
        {
            return Reply.Error(state.IsStopping ? "ERR A shutdown cannot be aborted."u8 : "ERR No shutdown in progress."u8);
        }

        if (isFailover && !cluster.IsDistributed)
        {
            return Reply.Error("ERR SHUTDOWN FAILOVER is only supported in cluster mode."u8);
        }

        if (isSafe && !isForced && cluster.IsDistributed && CoordinatesPartitions(cluster.View))
        {
            return Reply.Error("ERR Errors trying to SHUTDOWN. This node owns slots: drain it first, or leave out SAFE."u8);
        }

        shutdown.RequestStop(waitsForReplicas: !isNow);
        (call.Session as IClientSession)?.CloseAfterReply();
        return Reply.None;
    }
}
