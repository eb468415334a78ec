using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Access;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Services;

internal sealed class AccessService(ClientRegistry clients) : IAccessControl
{
    public bool NeedsPassword => clients.Users.NeedsPassword;

    public bool RefusesRemoteClients => clients.Settings.ProtectedMode && !NeedsPassword;

    public (string? User, bool IsAllowed) Authorize(string client, (byte[] Name, byte[] Password)? credentials, string command)
    {
        AclUser? user = credentials is var (name, password) ? clients.Users.Authenticate(client, name, password) : clients.Users.Default;
        return (user?.Name, user is not null && MayRun(user, command, client));
    }

    private bool MayRun(AclUser user, string command, string client)
    {
        byte[] name = Encoding.ASCII.GetBytes(command);
        CommandEntry? entry = clients.Users.Table.FindByName(command);
        if (entry is null
            ? user.Rules.AllowsEveryCommand
            : user.Rules.Check(entry, new CommandArgs(name, [new ArgumentRange(0, name.Length)]), database: 0).IsNone)
        {
            return true;
        }

        clients.Users.Log.Add(clients, client, user.Name, AclReason.Command, Encoding.ASCII.GetBytes(command.ToLowerInvariant()));
        return false;
    }
}
