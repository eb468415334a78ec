using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>CONFIG and its subcommands.</summary>
internal sealed class ConfigCommands(IRuntimeConfig config, IConfigEditor editor, MessageHub messages, Action resetStatistics)
{
    private (string Name, byte[] Bytes)[] Names => field ??= [.. config.Names.Select(static name => (name, Encoding.ASCII.GetBytes(name)))];

    public Reply Get(in CommandCall call)
    {
        (string Name, byte[] Bytes)[] names = Names;
        Span<bool> isFound = stackalloc bool[names.Length];
        isFound.Clear();
        for (int i = 2; i < call.Args.Count; i++)
        {
            // Most patterns are names, which match only what is as long.
            ReadOnlySpan<byte> pattern = call.Args[i];
            bool isName = !pattern.ContainsAny("*?[\\"u8);
            for (int at = 0; at < names.Length; at++)
            {
                if ((!isName || names[at].Bytes.Length == pattern.Length) && GlobPattern.Matches(pattern, names[at].Bytes, ignoreCase: true))
                {
                    isFound[at] = true;
                }
            }
        }

        call.Writer.Map(isFound.Count(true));
        for (int at = 0; isFound[at..].IndexOf(true) is >= 0 and int skipped; at++)
        {
            string name = names[at += skipped].Name;
            call.Writer.Bulk(name);
            call.Writer.Bulk(name == "cluster-enabled" && call.Session is IClientSession { IsStandalone: true } ? "no" : config.Read(name));
        }

        return Reply.Written;
    }

    /// <summary>Changes all of the given parameters or none.</summary>
    public Reply Set(in CommandCall call)
    {
        if (call.Args.Count % 2 != 0)
        {
            return Reply.Error("ERR wrong number of arguments for 'config|set' command"u8);
        }

        Redact(call);
        List<(string Name, byte[] Value)> values = [];
        for (int i = 2; i < call.Args.Count; i += 2)
        {
            values.Add((Encoding.UTF8.GetString(call.Args[i]), call.Args[i + 1].ToArray()));
        }

        string? error = editor.Set(values);
        if (error is null && values.Exists(static value => value.Name.Equals("notify-keyspace-events", StringComparison.OrdinalIgnoreCase)))
        {
            messages.AnnounceKeyEvents(call.Session);
        }

        return Answer(error);
    }

    public Reply Rewrite(in CommandCall call) => Answer(editor.Rewrite());

    public Reply ResetStatistics(in CommandCall call)
    {
        resetStatistics();
        return Reply.Ok;
    }

    private static Reply Answer(string? error) => error is null ? Reply.Ok : Reply.Error($"ERR {error}");

    /// <summary>Keeps secrets from monitors and logs, whatever becomes of the command.</summary>
    private void Redact(in CommandCall call)
    {
        for (int i = 2; i < call.Args.Count - 1; i += 2)
        {
            if (call.Session is IClientSession session && config.IsSecret(Encoding.UTF8.GetString(call.Args[i])))
            {
                session.Redact(Caller.BitOf(i + 1));
            }
        }
    }
}
