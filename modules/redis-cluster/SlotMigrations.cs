using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster;

/// <summary>Migrations that operators start. Nodes place slots by themselves, so there never is one to show or to cancel.
/// </summary>
internal static class SlotMigrations
{
    /// <summary>CLUSTER MIGRATION, Redis's command for all of it.</summary>
    public static Reply Migration(in CommandCall call)
    {
        string verb = Encoding.ASCII.GetString(call.Args[2]).ToUpperInvariant();
        string which = Encoding.ASCII.GetString(call.Args[3]).ToUpperInvariant();
        return (verb, which) switch
        {
            ("IMPORT", _) => ClusterCommands.Refuse(call),
            not ("STATUS" or "CANCEL", "ID" or "ALL") => Reply.Error("ERR unknown argument"u8),
            _ when call.Args.Count != (which == "ID" ? 5 : 4) => Reply.Error(CommandErrors.WrongArity("cluster|migration")),
            ("STATUS", _) => List(call),
            _ => Reply.Integer(0),
        };
    }

    public static Reply List(in CommandCall call)
    {
        call.Writer.Array(0);
        return Reply.Written;
    }

    public static Reply Cancel(in CommandCall call) => Reply.Error("ERR No migrations ongoing"u8);
}
