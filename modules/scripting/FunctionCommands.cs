using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Scripting;

/// <summary>The subcommands of FUNCTION.</summary>
internal sealed class FunctionCommands(FunctionCatalog catalog, ScriptWatch watch)
{
    public static readonly CommandHandler Help = HelpText.For(
        "FUNCTION",
        ("LOAD [REPLACE] <FUNCTION CODE>", "Store a library, in the place of one with its name if asked for."),
        ("DELETE <LIBRARY NAME>", "Delete a library."),
        ("LIST [LIBRARYNAME PATTERN] [WITHCODE]", "Describe the libraries and their functions."),
        ("STATS", "Tell which function runs, and how many there are."),
        ("KILL", "End the functions that have run for too long, and take back what they wrote."),
        ("FLUSH [ASYNC|SYNC]", "Delete all libraries."),
        ("DUMP", "Return all libraries in the form that RESTORE takes."),
        ("RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]",
            "Store the libraries of a dump: in the place of all, besides those there are, or in the place of those\n" +
            "with their names."));

    private static readonly byte[] Engine = "LUA"u8.ToArray();

    public Reply Load(in CommandCall call)
    {
        bool replaces = false;
        for (int i = 2; i < call.Args.Count - 1; i++)
        {
            if (!Ascii.EqualsIgnoreCase(call.Args[i], "REPLACE"u8))
            {
                return Reply.Error((byte[])[.. "ERR Unknown option given: "u8, .. call.Args[i]]);
            }

            replaces = true;
        }

        try
        {
            // The commands of a Redis master have no connection, and must not be refused.
            if (call.Session.Id != 0)
            {
                Script.CheckLength(call.Args[^1]);
            }

            FunctionLibrary library = catalog.Read(call.Args[^1]);
            call.Session.HoldReply(catalog.Add([library], replaces, name => $"Library '{name}' already exists"));
            return Reply.Bulk(Encoding.Latin1.GetBytes(library.Name));
        }
        catch (ScriptException error)
        {
            return Reply.Error(error.ToReply());
        }
    }

    public Reply Delete(in CommandCall call)
    {
        try
        {
            call.Session.HoldReply(catalog.Remove(Encoding.Latin1.GetString(call.Args[2])));
            return Reply.Ok;
        }
        catch (ScriptException error)
        {
            return Reply.Error(error.ToReply());
        }
    }

    public Reply Flush(in CommandCall call)
    {
        if (call.Args.Count > 3)
        {
            return SyntaxError(call);
        }

        if (call.Args.Count == 3 && !Ascii.EqualsIgnoreCase(call.Args[2], "SYNC"u8) &&
            !Ascii.EqualsIgnoreCase(call.Args[2], "ASYNC"u8))
        {
            return Reply.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option"u8);
        }

        try
        {
            call.Session.HoldReply(catalog.Replace([]));
            return Reply.Ok;
        }
        catch (ScriptException error)
        {
            return Reply.Error(error.ToReply());
        }
    }

    public Reply Dump(in CommandCall call) => Reply.Bulk(FunctionDump.Write(catalog.Current.Libraries));

    public Reply Restore(in CommandCall call)
    {
        if (call.Args.Count > 4)
        {
            return SyntaxError(call);
        }

        ReadOnlySpan<byte> policy = call.Args.Count == 4 ? call.Args[3] : "APPEND"u8;
        bool flushes = Ascii.EqualsIgnoreCase(policy, "FLUSH"u8);
        bool replaces = Ascii.EqualsIgnoreCase(policy, "REPLACE"u8);
        if (!flushes && !replaces && !Ascii.EqualsIgnoreCase(policy, "APPEND"u8))
        {
            return Reply.Error(
                "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE."u8);
        }

        try
        {
            FunctionLibrary[] libraries = [.. FunctionDump.Read(call.Args[2]).Select(text => catalog.Read(text))];
            call.Session.HoldReply(flushes
                ? catalog.Replace(libraries)
                : catalog.Add(libraries, replaces, name => $"Library {name} already exists"));
            return Reply.Ok;
        }
        catch (ScriptException error)
        {
            return Reply.Error(error.ToReply());
        }
    }

    public Reply Kill(in CommandCall call) => watch.Kill(areFunctions: true);

    public Reply Statistics(in CommandCall call)
    {
        if (watch.EvalRefusal is { IsEmpty: false } refusal)
        {
            return Reply.Error(refusal);
        }

        RespWriter writer = call.Writer;
        writer.Map(2);
        writer.Bulk("running_script"u8);
        if (watch.LongestFunction?.Running is { } running)
        {
            writer.Map(3);
            writer.Bulk("name"u8);
            writer.Bulk(running.Name);
            writer.Bulk("command"u8);
            IReadOnlyList<byte[]> command = running.Command;
            writer.Array(command.Count);
            foreach (byte[] argument in command)
            {
                writer.Bulk(argument);
            }

            writer.Bulk("duration_ms"u8);
            writer.Integer(watch.MillisecondsOf(running));
        }
        else
        {
            writer.Nil();
        }

        writer.Bulk("engines"u8);
        writer.Map(1);
        writer.Bulk(Engine);
        writer.Map(2);
        writer.Bulk("libraries_count"u8);
        writer.Integer(catalog.Current.LibraryCount);
        writer.Bulk("functions_count"u8);
        writer.Integer(catalog.Current.Count);
        return Reply.Written;
    }

    public Reply List(in CommandCall call)
    {
        bool withCode = false;
        byte[]? pattern = null;
        for (int i = 2; i < call.Args.Count; i++)
        {
            if (!withCode && Ascii.EqualsIgnoreCase(call.Args[i], "WITHCODE"u8))
            {
                withCode = true;
            }
            else if (pattern is null && Ascii.EqualsIgnoreCase(call.Args[i], "LIBRARYNAME"u8))
            {
                if (++i == call.Args.Count)
                {
                    return Reply.Error("ERR library name argument was not given"u8);
                }

                pattern = call.Args[i].ToArray();
            }
            else
            {
                return Reply.Error((byte[])[.. "ERR Unknown argument "u8, .. call.Args[i]]);
            }
        }

        FunctionLibrary[] libraries = [.. catalog.Current.Libraries
            .Where(library => pattern is null || GlobPattern.Matches(
                Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(pattern).ToLowerInvariant()),
                Encoding.Latin1.GetBytes(library.Name.ToLowerInvariant())))];
        call.Writer.Array(libraries.Length);
        foreach (FunctionLibrary library in libraries)
        {
            Describe(call.Writer, library, withCode);
        }

        return Reply.Written;
    }

    private static void Describe(RespWriter writer, FunctionLibrary library, bool withCode)
    {
        writer.Map(withCode ? 4 : 3);
        writer.Bulk("library_name"u8);
        writer.Bulk(library.Name);
        writer.Bulk("engine"u8);
        writer.Bulk(Engine);
        writer.Bulk("functions"u8);
        writer.Array(library.Functions.Count);
        foreach (LibraryFunction function in library.Functions)
        {
            writer.Map(3);
            writer.Bulk("name"u8);
            writer.Bulk(function.Name);
            writer.Bulk("description"u8);
            if (function.Description is null)
            {
                writer.Nil();
            }
            else
            {
                writer.Bulk(function.Description);
            }

            writer.Bulk("flags"u8);
            IReadOnlyList<byte[]> flags = ScriptFlagNames.Of(function.Flags);
            writer.Set(flags.Count);
            foreach (byte[] flag in flags)
            {
                writer.Simple(flag);
            }
        }

        if (withCode)
        {
            writer.Bulk("library_code"u8);
            writer.Bulk(library.Code);
        }
    }

    private static Reply SyntaxError(in CommandCall call) => Reply.Error((byte[])
    [
        .. "ERR unknown subcommand or wrong number of arguments for '"u8, .. call.Args[1],
        .. "'. Try FUNCTION HELP."u8,
    ]);
}
