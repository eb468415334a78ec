using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.RedisCluster;

/// <summary>CLUSTER FORGET, REMOVE and REPAIR.</summary>
internal sealed class MaintenanceCommands(IClusterMaintenance cluster)
{
    private const CommandFlags Flags = Admin | Stale | NoAsyncLoading | NoScript | NoMulti;

    public CommandSpec[] Rows =>
    [
        Row("CLUSTER|FORGET", 3, Flags, Remove, "3.0.0", "O(1)", "Removes a dead node from the whole cluster."),
        Row("CLUSTER|REMOVE", -3, Flags, Remove, "8.0.0", "O(1)", "Removes a dead node, and gives up the writes and replicas that only it has."),
        Row("CLUSTER|REPAIR", 2, Flags, Repair, "8.0.0", "O(1)", "Starts comparing the node's partitions with all their replicas."),
    ];

    private static Reply Answer(in CommandCall call, Func<CancellationToken, Task<string?>> work) => call.ReplyLater(
        async (reply, cancellation) => reply.Raw(await work(cancellation) is { } error ? LateReplies.Error(error) : LateReplies.Simple("OK")));

    private Reply Remove(in CommandCall call)
    {
        bool force = call.Args.Count == 4 && Ascii.EqualsIgnoreCase(call.Args[3], "FORCE"u8);
        if (call.Args.Count > 3 && !force)
        {
            return Reply.SyntaxError;
        }

        string node = Encoding.UTF8.GetString(call.Args[2]);
        return Answer(call, cancellation => cluster.RemoveAsync(node, force, cancellation));
    }

    private Reply Repair(in CommandCall call) => Answer(call, cluster.StartRepairAsync);
}
