using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>REPLICAOF, under both its names.</summary>
public sealed class FollowingModule(ReplicationNode node, IClientDirectory clients) : IModule
{
    private const CommandFlags Flags = Admin | NoScript | Stale | NoAsyncLoading;
    private const string Summary = "Starts or stops replication from a Redis master.";

    public string Name => "following";

    private FollowControl Control => node.Following;

    private static ReadOnlySpan<byte> SentinelRefusal =>
        "ERR a Sentinel may not make this node a replica; to replace its data, send REPLICAOF on its own from another client"u8;

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row("REPLICAOF", 3, Flags, ReplicaOf, "5.0.0", "O(1)", Summary),
        Row("SLAVEOF", 3, Flags, ReplicaOf, "1.0.0", "O(1)", Summary));

    private Reply ReplicaOf(in CommandCall call)
    {
        if (Ascii.EqualsIgnoreCase(call.Args[1], "NO"u8) && Ascii.EqualsIgnoreCase(call.Args[2], "ONE"u8))
        {
            return Answer(call, Control.EndAsync);
        }

        if (!RedisNumber.TryParseInt64(call.Args[2], out long port) || port is < 0 or > ushort.MaxValue)
        {
            return Reply.Error("ERR Invalid master port"u8);
        }

        if (ServerAddress.Parse($"{Encoding.UTF8.GetString(call.Args[1])} {port}") is not { } master)
        {
            return Reply.Error("ERR Invalid master host"u8);
        }

        if (call.Session is not IClientSession session || !SentinelRequests.IsSentinel(session.Name, clients.TransactionOf(session)))
        {
            return Answer(call, () => Control.Follow(master));
        }

        if (Control.OwnOrder is { } order)
        {
            return Answer(call, () => Control.Redirect(order, master));
        }

        Control.LogSentinelRefusal(session.RemoteAddress, master);
        SentinelRequests.RefuseRestOfTransaction(clients.TransactionOf(session), SentinelRefusal);
        return Reply.Error(SentinelRefusal);
    }

    private static Reply Answer(in CommandCall call, Func<Task?> change)
    {
        Task<byte[]> reply = AnswerAsync(change);
        if (reply.IsCompleted)
        {
            call.Writer.Raw(reply.Result);
            return Reply.Written;
        }

        if (call.Session is IClientSession { InTransaction: false } session)
        {
            session.ReplyLater(reply);
            return Reply.None;
        }

        call.Session.HoldReply(reply);
        return Reply.Ok;
    }

    private static async Task<byte[]> AnswerAsync(Func<Task?> change)
    {
        try
        {
            if (change() is not { } known)
            {
                return LateReplies.Simple("OK Already connected to specified master");
            }

            await known;
            return LateReplies.Simple("OK");
        }
        catch (Exception e) when (FollowControl.IsOfDisk(e) || e is OperationCanceledException)
        {
            return LateReplies.Error($"ERR {e.Message}");
        }
    }
}
