using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>The commands of a master in the replication of Redis.</summary>
public sealed class MasterModule(ReplicationNode server) : IModule
{
    private const CommandFlags Operator = Admin | NoScript;

    /// <summary>Longer than any option or id.</summary>
    private const int WordBytesMax = 128;

    /// <inheritdoc/>
    public string Name => "master";

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddCommands(
            "server",
            Row("SYNC", 1, Operator | NoAsyncLoading | NoMulti, Sync, "1.0.0", "O(N) where N is the size of the data",
                "Sends a snapshot of all data, and then every change."),
            Row("PSYNC", -3, Operator | NoAsyncLoading | NoMulti, SyncFromOffset, "2.8.0", "O(N) where N is the size of the data",
                "Sends every change from an offset on, or after a snapshot."),
            Row("REPLCONF", -1, Operator | Loading | Stale | AllowBusy, Configure, "3.0.0", "O(1)",
                "Sets a replica's options or acknowledges its offset."),
            Row("FAILOVER", -1, Operator | Stale, FailOver, "6.2.0", "O(1)",
                "Not supported: every node accepts writes."));
    }

    private static string WordOf(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes[..Math.Min(bytes.Length, WordBytesMax)]);

    private Reply FailOver(in CommandCall call) => call.Args.Count switch
    {
        2 when Ascii.EqualsIgnoreCase(call.Args[1], "ABORT"u8) => Reply.Error("ERR No failover in progress."u8),
        > 1 when !Ascii.EqualsIgnoreCase(call.Args[1], "TO"u8) && !Ascii.EqualsIgnoreCase(call.Args[1], "TIMEOUT"u8) =>
            Reply.SyntaxError,
        _ when server.Replicas.Links.Count == 0 => Reply.Error("ERR FAILOVER requires connected replicas."u8),
        _ => Reply.Error("ERR a node does not fail over: stop the writers, WAIT, and send REPLICAOF NO ONE to the replica"u8),
    };

    private Reply Sync(in CommandCall call) => Attach(call, known: null);

    /// <summary>A replica names the first byte that it lacks, counted from 1.</summary>
    private Reply SyncFromOffset(in CommandCall call) =>
        call.Args.Count > 3 && Ascii.EqualsIgnoreCase(call.Args[3], "FAILOVER"u8)
            ? Reply.Error("ERR PSYNC FAILOVER can't be sent to a master."u8)
        : RedisNumber.TryParseInt64(call.Args[2], out long next) ? Attach(call, (WordOf(call.Args[1]), Math.Max(0, next) - 1))
        : Reply.Error(RespErrors.NotInteger);

    private Reply Attach(in CommandCall call, (string Id, long Offset)? known)
    {
        if (call.Session is not IClientSession { IsMonitor: false, IsSubscribed: false, Tracking.Mode: null } session)
        {
            return Reply.Error("ERR a replica needs a connection that is sent nothing else"u8);
        }

        // With this code a Redis tries again in a second; with any other at once, and without end.
        string later = known is null ? "ERR" : "NOMASTERLINK";
        ReplicaWishes wishes = ReplicaWishes.Of(session);
        return session.IsReplica ? Reply.None
            : wishes is { WantsKeys: false, WantsChanges: true } ? Reply.Error("ERR rdb-filter-only needs rdb-only"u8)
            : server.Replicas.TryAdd(session, known) ? Reply.None
            : Reply.Error($"{later} a node serves at most {Limits.ReplicasMax} replicas");
    }

    private Reply Configure(in CommandCall call)
    {
        if (call.Args.Count % 2 == 0)
        {
            return Reply.SyntaxError;
        }

        for (int i = 1; i < call.Args.Count; i += 2)
        {
            bool isAck = Ascii.EqualsIgnoreCase(call.Args[i], "ACK"u8);
            if (isAck && RedisNumber.TryParseInt64(call.Args[i + 1], out long offset))
            {
                server.Replicas.Acknowledge(call.Session, offset);
            }

            if (isAck || Ascii.EqualsIgnoreCase(call.Args[i], "GETACK"u8) || call.Session is not IClientSession { IsReplica: false })
            {
                // These have no answer, but a transaction needs one for each command.
                return call.IsNested ? Reply.Ok : Reply.None;
            }

            if (ReplicaWishes.Of(call.Session).Add(WordOf(call.Args[i]), call.Args[i + 1]) is { } mistake)
            {
                return Reply.Error($"ERR {mistake}");
            }
        }

        return Reply.Ok;
    }
}
