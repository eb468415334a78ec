using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Paths;
using Marekvs.Modules.Json.Values;
using static Marekvs.Modules.Json.JsonArguments;

namespace Marekvs.Modules.Json;

/// <summary>The commands that work on values of any type: JSON.SET, JSON.MSET, JSON.MERGE, JSON.DEL and JSON.CLEAR.</summary>
internal static class JsonWrites
{
    public static bool IsConditional(CommandArgs args)
    {
        for (int i = 4; i < args.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(args[i], "NX"u8) || Ascii.EqualsIgnoreCase(args[i], "XX"u8))
            {
                return true;
            }
        }

        return false;
    }

    public static Reply Set(in CommandCall call)
    {
        (bool mayAdd, bool mayReplace) = (true, true);
        Func<double, double>? round = null;
        for (int i = 4; i < call.Args.Count; i++)
        {
            if (mayAdd && mayReplace && Ascii.EqualsIgnoreCase(call.Args[i], "NX"u8))
            {
                mayReplace = false;
            }
            else if (mayAdd && mayReplace && Ascii.EqualsIgnoreCase(call.Args[i], "XX"u8))
            {
                mayAdd = false;
            }
            else if (Ascii.EqualsIgnoreCase(call.Args[i], "FPHA"u8))
            {
                if (i + 1 == call.Args.Count)
                {
                    return Reply.WrongArity(call.Command);
                }

                round = FloatPrecision.Named(call.Args[++i]);
            }
            else
            {
                return Reply.SyntaxError;
            }
        }

        ReadOnlyMemory<byte> value = JsonParser.Parse(call.Args[3]);
        if (round is not null)
        {
            var rounded = new RecordWriter();
            FloatPrecision.Apply(value, round, rounded);
            value = rounded.WrittenMemory;
        }

        var editor = new JsonEditor { IsUpdate = !mayAdd, IsCreation = !mayReplace };
        return SetAt(call, 1, editor, value, "json.set", mayAdd, mayReplace) ? Reply.Ok : Reply.Nil;
    }

    public static Reply SetMany(in CommandCall call)
    {
        if (call.Args.Count % 3 != 1)
        {
            return Reply.WrongArity(call.Command);
        }

        var editor = new JsonEditor();
        bool areAllSet = true;
        for (int i = 1; i < call.Args.Count; i += 3)
        {
            ReadOnlyMemory<byte> value = JsonParser.Parse(call.Args[i + 2]);
            areAllSet &= SetAt(call, i, editor, value, "json.mset");
        }

        return areAllSet ? Reply.Ok : Reply.Nil;
    }

    public static Reply Merge(in CommandCall call)
    {
        JsonPath path = PathAt(call, 2);
        ReadOnlyMemory<byte> patch = JsonParser.Parse(call.Args[3]);
        JsonNode? root = JsonKey.Open(call, 1, out Key key);
        var matches = WriteTargets.Distinct(key, path, root);
        var editor = new JsonEditor();
        foreach (JsonNode node in matches.IsNested ? matches.InnerFirst : matches.Nodes)
        {
            MergePatch.Apply(editor, key, matches.IsNested ? node.Refreshed() : node, patch);
        }

        bool isNull = Packed.TypeOf(patch.Span) == JsonType.Null;
        bool isDone = matches.Nodes.Count > 0 || (isNull && root is not null) || Add(editor, key, root, path, MergePatch.WithoutNulls(patch));
        Notify(call, editor.HasWritten, "json.merge", key);
        return isDone ? Reply.Ok : Reply.Nil;
    }

    public static Reply Delete(in CommandCall call)
    {
        AtMost(call, 3);
        JsonPath path = PathAt(call, 2);
        var editor = new JsonEditor();
        JsonNode? root = JsonKey.Open(call, 1, out Key key);
        List<JsonNode> matches = WriteTargets.Outermost(key, path, root);
        foreach (JsonNode node in matches)
        {
            editor.Remove(key, node);
        }

        Notify(call, editor.HasWritten, "json.del", key);
        return Reply.Integer(matches.Count);
    }

    public static Reply Clear(in CommandCall call)
    {
        AtMost(call, 3);
        JsonPath path = PathAt(call, 2);
        JsonNode root = JsonKey.Open(call, 1, out Key key) ?? throw NoKey();
        var editor = new JsonEditor();
        long cleared = 0;
        foreach (JsonNode node in WriteTargets.Outermost(key, path, root))
        {
            if (node.IsNumber && node.Number(key).Float != 0)
            {
                editor.Replace(key, node, JsonNumber.Of(Int128.Zero).Pack());
                cleared++;
            }
            else if (Packed.IsContainer(node.Value.Span) && node.Count(key) > 0)
            {
                editor.Clear(key, node);
                cleared++;
            }
        }

        Notify(call, editor.HasWritten, "json.clear", key);
        return Reply.Integer(cleared);
    }

    public static void Notify(in CommandCall call, bool hasChanged, string eventName, Key key)
    {
        if (hasChanged)
        {
            call.Keyspace.Notify(KeyspaceEvents.Module, eventName, key.Name);
        }
    }

    /// <summary>Sets the value at the key and the path that begin at an argument.</summary>
    private static bool SetAt(
        in CommandCall call, int argument, JsonEditor editor, ReadOnlyMemory<byte> value, string eventName, bool mayAdd = true, bool mayReplace = true)
    {
        JsonPath path = PathAt(call, argument + 1);
        Key key = JsonKey.Open(call, argument);

        // A document that is replaced in any case need not be read.
        JsonNode? root = path.IsRoot && mayAdd && mayReplace ? null : JsonNode.RootOf(key);
        List<JsonNode> replaced = mayReplace ? WriteTargets.Outermost(key, path, root) : [];
        foreach (JsonNode node in replaced)
        {
            editor.Replace(key, node, value);
        }

        bool hasMatch = mayReplace ? replaced.Count > 0 : root is not null && path.Select(key, root).Count > 0;
        bool isSet = hasMatch ? mayReplace : mayAdd && Add(editor, key, root, path, value);
        Notify(call, isSet, eventName, key);
        return isSet;
    }

    /// <summary>Creates the document or the member that a path without matches names.</summary>
    /// <returns>False if the parent is not an object.</returns>
    private static bool Add(JsonEditor editor, Key key, JsonNode? root, JsonPath path, ReadOnlyMemory<byte> value)
    {
        if (root is null)
        {
            editor.SetRoot(key, path.IsRoot ? value : throw new JsonCommandException("ERR new objects must be created at the root"));
            return true;
        }

        if (!path.IsStatic || path.Segments[^1].Selectors[0] is not NameSelector member)
        {
            throw new JsonCommandException(path.IsStatic ? "ERR array index out of range" : "ERR wrong static path");
        }

        if ((path with { Segments = path.Segments[..^1] }).Select(key, root).Only is not { Type: JsonType.Object } parent)
        {
            return false;
        }

        editor.Add(key, parent, member.Name.Span, value);
        return true;
    }
}
