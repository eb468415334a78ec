using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Access;
using Marekvs.Host.Connections;
using Marekvs.Host.Resp;

namespace Marekvs.Host.Commands;

/// <summary>Gives routing access to the host's clients, ACL rules and command table.</summary>
internal sealed class RoutingHost(CommandTable table, ClientRegistry clients, Func<bool> hasRedisReplicas) : IRoutingHost
{
    public IEnumerable<IRoutedSession> Clients => clients.Sessions;

    public ReadOnlySpan<byte> BusyError => clients.Scripts.Refusal;

    public bool HasRedisReplicas => hasRedisReplicas();

    public CommandSpec? Find(CommandArgs args) => table.Find(args, out _)?.Spec;

    public IAccessRules? ParseRules(ReadOnlySpan<byte> rules)
    {
        var lines = new AclLines();
        lines.Add("peer", Encoding.Latin1.GetString(rules), 1);
        List<string> errors = [];
        Dictionary<string, AclRules> users = lines.Resolve(() => new AclRules(table, allChannels: false), errors);
        return errors.Count == 0 && users.Count == 1 ? new AclUser(users.Keys.Single(), users.Values.Single()) : null;
    }

    /// <remarks>The dispatcher has admitted the current command. Of its checks, only key names, ACL rules and pauses differ between data
    /// commands.</remarks>
    public void ReadAhead(IRoutedSession client, ReadOnlySpan<byte> input, Func<Call, bool> accept)
    {
        var reader = new RespReader();
        reader.SetLimits(clients.Settings.ProtoMaxBulkLength, isTrusted: true);
        for (int at = 0; reader.Read(input, ref at) == ReadStatus.Command;)
        {
            CommandArgs args = reader.Args(input);
            if (table.FindOffered(args, out _) is not { } entry || !entry.Spec.Accepts(args.Count) || clients.Pause.Holds(entry.Spec) ||
                KeyNameLimit.IsExceeded(entry.Spec, args) ||
                (client.AccessRules is AclUser user && !user.Rules.Check(entry, args, client.Database).IsNone) ||
                !accept(new Call(entry.Spec, args)))
            {
                break;
            }
        }

        reader.Close();
    }

    public void Queue(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
}
