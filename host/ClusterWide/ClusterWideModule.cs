using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Access;
using Marekvs.Host.Connections;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Host.ClusterWide;

/// <summary>CLUSTER ACL and CLUSTER CONFIG. They are refused until the node has caught up with its cluster.</summary>
internal sealed class ClusterWideModule(ClusterAclCommands acl, ClusterConfigCommands config, UserDirectory users) : IModule
{
    private const CommandFlags Flags = Connection | Admin | NoScript | NoMulti;

    public string Name => "cluster";

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "cluster",
        Row("CLUSTER|ACL", -3, Flags, Choose("ACL", new("SETUSER", -4, acl.Set), new("DELUSER", -4, acl.Delete), new("LIST", 3, acl.List)),
            "8.10.0", "O(N) where N is the number of cluster-wide users.", "Changes or lists the users of the whole cluster."),
        Row("CLUSTER|CONFIG", -4, Flags, Choose("CONFIG", new("SET", -5, config.Set), new("GET", -4, config.Get), new("UNSET", -4, config.Unset, "SET")),
            "8.10.0", "O(N) where N is the number of parameters.", "Changes or lists the parameters of the whole cluster."));

    private CommandHandler Choose(string container, params Subcommand[] subcommands) => (in CommandCall call) =>
    {
        var session = (Session)call.Session;
        session.Redact(~0b111UL);
        string name = Encoding.Latin1.GetString(call.Args[2]);
        if (Array.Find(subcommands, one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } subcommand)
        {
            return Reply.Error($"ERR unknown subcommand of CLUSTER {container}. Try {string.Join(", ", subcommands.Select(one => one.Name))}.");
        }

        if (subcommand.Arity < 0 ? call.Args.Count < -subcommand.Arity : call.Args.Count != subcommand.Arity)
        {
            return Reply.Error(CommandErrors.WrongArity($"cluster|{container.ToLowerInvariant()}"));
        }

        try
        {
            return Authorize(session, container, subcommand.PerNode ?? subcommand.Name) is { } refusal ? Reply.Error(refusal) : subcommand.Run(call);
        }
        catch (SharedMapException e)
        {
            return Reply.Error($"ERR {e.Message}");
        }
    };

    /// <summary>The caller must also be able to run the per-node command. Otherwise <c>+cluster</c>, which many clients have, would
    /// grant every right, and would bypass <c>rename-command</c>.</summary>
    private byte[]? Authorize(Session session, string container, string subcommand)
    {
        var args = new CommandArgs(
            Encoding.ASCII.GetBytes(container + subcommand), [new ArgumentRange(0, container.Length), new ArgumentRange(container.Length, subcommand.Length)]);
        if (users.Table.FindOffered(args, out _) is not { } entry)
        {
            return Encoding.ASCII.GetBytes($"ERR CLUSTER {container} is unavailable, because {container} is disabled or renamed on this node");
        }

        return users.Check(session, entry, args, session.Database) is { IsNone: false } denial ? denial.Refusal(session.User, entry, args) : null;
    }

    private sealed record Subcommand(string Name, int Arity, CommandHandler Run, string? PerNode = null);
}
