using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Json;
using Marekvs.Modules.Json.Values;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

[assembly: MarekvsPlugin(typeof(JsonModule))]

namespace Marekvs.Modules.Json;

/// <summary>The JSON commands.</summary>
public sealed class JsonModule : IModule
{
    private const string Since = "1.0.0";
    private const string Lookup = "O(log(N)) for each value that the path visits, where N is the size of the document.";
    private const string BySize = "O(M) where M is the size of the values that are visited, written or removed.";

    private static readonly KeySpec Reads = KeySpec.One.Used(RO | Access);
    private static readonly KeySpec Updates = KeySpec.One.Used(RW | Access | Update);
    private static readonly KeySpec Sets = KeySpec.One.Used(RW | Update);
    private static readonly KeySpec Deletes = KeySpec.One.Used(RW | Delete);

    /// <inheritdoc/>
    public string Name => "json";

    /// <inheritdoc/>
    public string ListedName => "ReJSON";

    /// <inheritdoc/>
    public int? ListedVersion => 81000;

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddKeyType(JsonKey.Type);
        CommandSpec[] commands =
        [
            Row("JSON.ARRAPPEND", -4, Write | DenyOom, Updates, JsonUpdates.Append, Since, BySize,
                "Appends values to JSON arrays.").Plain(),
            Row("JSON.ARRINDEX", -4, ReadOnly, Reads, JsonQueries.ArrayIndex, Since, BySize,
                "Finds the first occurrence of a value in JSON arrays."),
            Row("JSON.ARRINSERT", -5, Write | DenyOom, Updates, JsonUpdates.Insert, Since, BySize,
                "Inserts values into JSON arrays before an index."),
            Row("JSON.ARRLEN", -2, ReadOnly, Reads, JsonQueries.ArrayLength, Since, Lookup,
                "Counts the elements of JSON arrays."),
            Row("JSON.ARRPOP", -2, Write, Updates, JsonUpdates.Pop, Since, BySize,
                "Removes and returns an element of JSON arrays."),
            Row("JSON.ARRTRIM", 5, Write, Updates, JsonUpdates.Trim, Since, BySize,
                "Keeps a range of JSON arrays."),
            Row("JSON.CLEAR", -2, Write, Deletes, JsonWrites.Clear, "2.0.0", BySize,
                "Empties JSON objects and arrays, and sets numbers to 0.").Plain(),
            Row("JSON.DEBUG|HELP", 2, ReadOnly, HelpText.For("JSON.DEBUG", ("MEMORY <key> [<path>]", "Reports the stored size of values.")),
                Since, "O(1)", "Lists the subcommands of JSON.DEBUG."),
            Row("JSON.DEBUG|MEMORY", -3, ReadOnly, KeySpec.Range(2, 2).Used(RO), JsonQueries.Memory, Since, BySize,
                "Reports the stored size of JSON values."),
            Row("JSON.DEL", -2, Write, Deletes, JsonWrites.Delete, Since, BySize,
                "Deletes JSON values.").Plain(),
            Row("JSON.FORGET", -2, Write, Deletes, JsonWrites.Delete, Since, BySize,
                "Deletes JSON values, like JSON.DEL.").Plain(),
            Row("JSON.GET", -2, ReadOnly, Reads, JsonReads.Get, Since, BySize,
                "Returns the values at paths as JSON text."),
            Row("JSON.MERGE", 4, Write | DenyOom, Sets, JsonWrites.Merge, "2.6.0", BySize,
                "Applies a merge patch to JSON values.").Plain(),
            Row("JSON.MGET", -3, ReadOnly, KeySpec.Range(1, -2).Used(RO | Access), JsonReads.GetMany, Since, BySize,
                "Returns the values at one path of several keys."),
            Row("JSON.MSET", -4, Write | DenyOom, KeySpec.Range(1, -1, 3).Used(RW | Update), JsonWrites.SetMany, "2.6.0", BySize,
                "Sets JSON values of several keys atomically.").Plain(),
            Row("JSON.NUMINCRBY", 4, Write | DenyOom, Updates, JsonUpdates.Increment, Since, Lookup,
                "Adds to JSON numbers.").Routed(CommandRouting.Counter),
            Row("JSON.NUMMULTBY", 4, Write | DenyOom, Updates, JsonUpdates.Multiply, Since, Lookup,
                "Multiplies JSON numbers."),
            Row("JSON.NUMPOWBY", 4, Write | DenyOom, Updates, JsonUpdates.Raise, Since, Lookup,
                "Raises JSON numbers to a power."),
            Row("JSON.OBJKEYS", -2, ReadOnly, Reads, JsonQueries.ObjectKeys, Since, BySize,
                "Lists the member names of JSON objects."),
            Row("JSON.OBJLEN", -2, ReadOnly, Reads, JsonQueries.ObjectLength, Since, Lookup,
                "Counts the members of JSON objects."),
            Row("JSON.RESP", -2, ReadOnly, Reads, JsonReads.AsResp, Since, BySize,
                "Returns JSON values as nested replies."),
            Row("JSON.SET", -4, Write | DenyOom, Sets, JsonWrites.Set, Since, BySize,
                "Sets the JSON values at a path.").Routed(CommandRouting.When(JsonWrites.IsConditional)),
            Row("JSON.STRAPPEND", -3, Write | DenyOom, Updates, JsonUpdates.AppendString, Since, BySize,
                "Appends to JSON strings."),
            Row("JSON.STRLEN", -2, ReadOnly, Reads, JsonQueries.StringLength, Since, Lookup,
                "Returns the length of JSON strings in bytes."),
            Row("JSON.TOGGLE", 3, Write | DenyOom, Updates, JsonUpdates.Toggle, "2.0.0", Lookup,
                "Inverts JSON booleans."),
            Row("JSON.TYPE", -2, ReadOnly, Reads, JsonQueries.TypeOf, Since, Lookup,
                "Returns the type of JSON values."),
        ];
        registry.AddCommands("json", [.. commands.Select(static command => command.InCategories("json").Guarded(WithErrorReplies))]);
    }

    private static CommandHandler WithErrorReplies(CommandHandler handler) => (in call) =>
    {
        int mark = call.Writer.Length;
        try
        {
            return handler(call);
        }
        catch (JsonCommandException e)
        {
            call.Writer.RollBackTo(mark);
            return Reply.Error(e.Message);
        }
    };
}
