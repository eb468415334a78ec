using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>COMMAND and its subcommands, answered from the rows.</summary>
internal sealed class CommandQueries(ICommandCatalog catalog)
{
    public Reply All(in CommandCall call)
    {
        IReadOnlyList<IRegisteredCommand> commands = catalog.Commands;
        call.Writer.Array(commands.Count);
        foreach (IRegisteredCommand entry in commands)
        {
            CommandDescription.WriteInfo(call.Writer, entry);
        }

        return Reply.Written;
    }

    public Reply Count(in CommandCall call) => Reply.Integer(catalog.Commands.Count);

    public Reply Info(in CommandCall call)
    {
        if (call.Args.Count == 2)
        {
            return All(call);
        }

        call.Writer.Array(call.Args.Count - 2);
        for (int i = 2; i < call.Args.Count; i++)
        {
            if (Find(call.Args[i]) is { } entry)
            {
                CommandDescription.WriteInfo(call.Writer, entry);
            }
            else
            {
                call.Writer.Nil();
            }
        }

        return Reply.Written;
    }

    public Reply Docs(in CommandCall call)
    {
        List<IRegisteredCommand> found = [];
        for (int i = 2; i < call.Args.Count; i++)
        {
            if (Find(call.Args[i]) is { } entry)
            {
                found.Add(entry);
            }
        }

        IReadOnlyList<IRegisteredCommand> shown = call.Args.Count == 2 ? catalog.Commands : found;
        call.Writer.Map(shown.Count);
        foreach (IRegisteredCommand entry in shown)
        {
            CommandDescription.WriteDocs(call.Writer, entry);
        }

        return Reply.Written;
    }

    public Reply List(in CommandCall call)
    {
        IEnumerable<IRegisteredCommand> shown = catalog.Commands.SelectMany(entry => entry.Subcommands.Prepend(entry));
        if (call.Args.Count > 2)
        {
            if (call.Args.Count != 5 || !Ascii.EqualsIgnoreCase(call.Args[2], "FILTERBY"u8))
            {
                return Reply.SyntaxError;
            }

            byte[] pattern = call.Args[4].ToArray();
            string name = Encoding.UTF8.GetString(pattern);
            if (Ascii.EqualsIgnoreCase(call.Args[3], "MODULE"u8))
            {
                shown = shown.Where(e => e.Module.Equals(name, StringComparison.OrdinalIgnoreCase));
            }
            else if (Ascii.EqualsIgnoreCase(call.Args[3], "ACLCAT"u8))
            {
                shown = shown.Where(e => e.Categories.Contains(name, StringComparer.OrdinalIgnoreCase));
            }
            else if (Ascii.EqualsIgnoreCase(call.Args[3], "PATTERN"u8))
            {
                shown = shown.Where(
                    e => GlobPattern.Matches(pattern, Encoding.ASCII.GetBytes(e.DisplayName), ignoreCase: true));
            }
            else
            {
                return Reply.SyntaxError;
            }
        }

        List<IRegisteredCommand> entries = [.. shown];
        call.Writer.Array(entries.Count);
        foreach (IRegisteredCommand entry in entries)
        {
            call.Writer.Bulk(entry.DisplayName);
        }

        return Reply.Written;
    }

    public Reply GetKeys(in CommandCall call) => WriteKeys(call, withFlags: false);

    public Reply GetKeysAndFlags(in CommandCall call) => WriteKeys(call, withFlags: true);

    private Reply WriteKeys(in CommandCall call, bool withFlags)
    {
        var inner = new CommandArgs(call.Args.Bytes, call.Args.Ranges[2..]);
        if (catalog.Find(inner) is not { } spec)
        {
            return Reply.Error("ERR Invalid command specified"u8);
        }

        if (spec.Keys is { Finder: null, First: 0 } or { IsSlotOnly: true })
        {
            return Reply.Error("ERR The command has no key arguments"u8);
        }

        if (!spec.Accepts(inner.Count))
        {
            return Reply.Error("ERR Invalid number of arguments specified for command"u8);
        }

        List<int> keys = [];
        if (!spec.Keys.TryFind(inner, keys) || (keys.Count == 0 && !spec.Keys.MayNameNone))
        {
            return Reply.Error("ERR Invalid arguments specified for command"u8);
        }

        call.Writer.Array(keys.Count);
        for (int i = 0; i < keys.Count; i++)
        {
            if (withFlags)
            {
                call.Writer.Array(2);
            }

            call.Writer.Bulk(inner[keys[i]]);
            if (withFlags)
            {
                CommandDescription.WriteKeyUse(call.Writer, spec.UseOf(inner, i));
            }
        }

        return Reply.Written;
    }

    /// <summary>Finds <c>get</c> or <c>config|get</c>.</summary>
    private IRegisteredCommand? Find(ReadOnlySpan<byte> name) => catalog.Describe(Encoding.UTF8.GetString(name));
}
