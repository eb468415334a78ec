using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Builtins;

/// <summary>The subcommands of CLIENT that name and describe connections.</summary>
internal static class ConnectionClient
{
    /// <summary>The letter of the one capability that there is.</summary>
    public const string FollowsRedirects = "r";

    /// <summary>A name has characters that would break a line of CLIENT LIST.</summary>
    public static ReadOnlySpan<byte> BadName =>
        "ERR Client names cannot contain spaces, newlines or special characters."u8;

    public static Reply Id(in CommandCall call) => Reply.Integer(call.Session.Id);

    public static Reply GetName(in CommandCall call)
    {
        string name = ((Session)call.Session).Name;
        return name.Length == 0 ? Reply.Nil : Reply.Bulk(Encoding.ASCII.GetBytes(name));
    }

    public static Reply SetName(in CommandCall call) =>
        TrySetName((Session)call.Session, call.Args[2]) ? Reply.Ok : Reply.Error(BadName);

    public static Reply SetInfo(in CommandCall call)
    {
        var session = (Session)call.Session;
        ReadOnlySpan<byte> attribute = call.Args[2];
        bool isName = Ascii.EqualsIgnoreCase(attribute, "LIB-NAME"u8);
        if (!isName && !Ascii.EqualsIgnoreCase(attribute, "LIB-VER"u8))
        {
            return Reply.Error($"ERR Unrecognized option '{Encoding.UTF8.GetString(attribute)}'");
        }

        if (!IsPrintable(call.Args[3]))
        {
            string shown = Encoding.UTF8.GetString(attribute);
            return Reply.Error($"ERR {shown} cannot contain spaces, newlines or special characters.");
        }

        string value = Encoding.ASCII.GetString(call.Args[3]);
        if (isName)
        {
            session.LibraryName = value;
        }
        else
        {
            session.LibraryVersion = value;
        }

        return Reply.Ok;
    }

    /// <summary>Unknown capabilities are passed over, so that clients may name all they have.</summary>
    public static Reply SetCapabilities(in CommandCall call)
    {
        for (int i = 2; i < call.Args.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(call.Args[i], "redirect"u8))
            {
                ((Session)call.Session).Capabilities = FollowsRedirects;
            }
            else if (Ascii.EqualsIgnoreCase(call.Args[i], "import"u8))
            {
                ((Session)call.Session).IsImporting = true;
            }
        }

        return Reply.Ok;
    }

    /// <summary>An importer sees keys whose time is over. Here every node ends them by itself, so there is no import
    /// mode.</summary>
    public static Reply ImportSource(in CommandCall call) =>
        Ascii.EqualsIgnoreCase(call.Args[2], "OFF"u8) ? Reply.Ok : Reply.Error("ERR Server is not in import mode"u8);

    public static Reply Info(in CommandCall call)
    {
        StringBuilder text = new();
        ConnectionLine.Append(text, (Session)call.Session);
        call.Writer.Verbatim(Encoding.UTF8.GetBytes(text.ToString()), "txt"u8);
        return Reply.Written;
    }

    public static Reply List(in CommandCall call)
    {
        var filter = new ConnectionFilter((Session)call.Session, call.Keyspace.Databases, kills: false);
        if (filter.Read(call.Args) is { } mistake)
        {
            return Reply.Error($"ERR {mistake}");
        }

        StringBuilder text = new();
        foreach (Session session in filter.Choose())
        {
            ConnectionLine.Append(text, session);
        }

        call.Writer.Verbatim(Encoding.UTF8.GetBytes(text.ToString()), "txt"u8);
        return Reply.Written;
    }

    /// <summary>Names a connection.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="name">The name; empty takes it away.</param>
    /// <returns>False when it has characters a name may not have.</returns>
    public static bool TrySetName(Session session, ReadOnlySpan<byte> name)
    {
        if (!IsPrintable(name))
        {
            return false;
        }

        session.Name = Encoding.ASCII.GetString(name);
        return true;
    }

    private static bool IsPrintable(ReadOnlySpan<byte> text) => !text.ContainsAnyExceptInRange((byte)'!', (byte)'~');
}
