using Marekvs.Abstractions.Commands;
using Marekvs.Host.Access;
using Marekvs.Host.Connections;

namespace Marekvs.Host.ClusterWide;

/// <summary>The subcommands of CLUSTER ACL.</summary>
internal sealed class ClusterAclCommands(ClusterUsers users)
{
    private static Reply InvalidName => Reply.Error("ERR Usernames can't be empty, or contain spaces or null characters"u8);

    public Reply Set(in CommandCall call)
    {
        if (AclWords.NameOf(call.Args[3]) is not { Length: > 0 } name)
        {
            return InvalidName;
        }

        string? mistake = AclWords.JoinSelectors(AclWords.From(call.Args, 4), out string open) is { } words
            ? users.Set(name, words, (Session)call.Session)
            : $"Unmatched parenthesis in acl selector starting at '{open}'.";
        return mistake is null ? Reply.Ok : Reply.Error(AclWords.Bytes($"ERR {mistake}"));
    }

    public Reply Delete(in CommandCall call)
    {
        List<string> names = [];
        for (int i = 3; i < call.Args.Count; i++)
        {
            if (AclWords.NameOf(call.Args[i]) is not { Length: > 0 } name)
            {
                return InvalidName;
            }

            names.Add(name);
        }

        return names.Contains(UserDirectory.DefaultName)
            ? Reply.Error("ERR The 'default' user cannot be removed"u8)
            : Reply.Integer(users.Delete(names, (Session)call.Session));
    }

    public Reply List(in CommandCall call)
    {
        IReadOnlyList<string> lines = users.Lines;
        call.Writer.Array(lines.Count);
        foreach (string line in lines)
        {
            call.Writer.Bulk(AclWords.Bytes(line));
        }

        return Reply.Written;
    }
}
