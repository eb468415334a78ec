using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Diagnostics;

/// <summary>HOTKEYS: finds the keys that cost the clients of this node most time or traffic.</summary>
/// <param name="costs">Reports what calls cost.</param>
/// <param name="time">The clock.</param>
/// <param name="config">Says whether the node can be one of a cluster.</param>
public sealed class HotKeysModule(IKeyCostFeed costs, TimeProvider time, IRuntimeConfig config) : IModule, IInfoFields, IDisposable
{
    private const CommandFlags Operator = Admin | NoScript;
    private const string OnOneNode = "request_policy:special";

    private readonly Lock _lock = new();

    /// <inheritdoc/>
    public string Name => "hotkeys";

    /// <summary>The search that runs or ran last, or null.</summary>
    internal HotKeySearch? Search { get; private set; }

    public long? ReadField(string name) => name == "hotkeys-tracking-active" && Search is { } search ? (search.IsActive ? 1 : 0) : null;

    public void Dispose() => Search?.Stop();

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row("HOTKEYS|START", -2, Operator, Start, "8.6.0", "O(1)",
            "Starts tracking hot keys.", OnOneNode),
        Row("HOTKEYS|STOP", 2, Operator, Stop, "8.6.0", "O(1)",
            "Stops tracking hot keys and keeps the results.", OnOneNode),
        Row("HOTKEYS|GET", 2, Operator, Get, "8.6.0", "O(N) where N is the number of keys tracked.",
            "Returns the hot keys found.", "nondeterministic_output", OnOneNode, "response_policy:special"),
        Row("HOTKEYS|RESET", 2, Operator, Reset, "8.6.0", "O(1)",
            "Discards the tracking results.", OnOneNode),
        Row("HOTKEYS|HELP", 2, Loading | Stale, Help, "8.6.1", "O(1)",
            "Explains the subcommands."));

    private static CommandHandler Help { get; } = HelpText.For("HOTKEYS",
        ("START METRICS <n> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>] [SLOTS <n> <slot> ...]",
            "Look for the <k> keys (10) that cost most time or traffic, in one call of <ratio>."),
        ("STOP", "End the search and keep what it found."),
        ("GET", "Return what was found."),
        ("RESET", "Forget what a search that has ended found."));

    private Reply Start(in CommandCall call)
    {
        lock (_lock)
        {
            if (Search is { IsActive: true })
            {
                return Reply.Error("ERR hotkey tracking session already in progress"u8);
            }

            var options = new HotKeyOptions();
            if (options.Read(call.Args, hasSlots: config.Read("cluster-enabled") == "yes") is { } mistake)
            {
                return Reply.Error($"ERR {mistake}");
            }

            Search = new HotKeySearch(options, time, new Random(call.Keyspace.Random.Next()), costs);
            return Reply.Ok;
        }
    }

    private Reply Stop(in CommandCall call)
    {
        if (Search is not { IsActive: true } search)
        {
            return Reply.Nil;
        }

        search.Stop();
        return Reply.Ok;
    }

    private Reply Get(in CommandCall call)
    {
        if (Search is not { } search)
        {
            return Reply.Nil;
        }

        call.Writer.Array(1);
        search.Report().WriteTo(call.Writer);
        return Reply.Written;
    }

    private Reply Reset(in CommandCall call)
    {
        lock (_lock)
        {
            if (Search is { IsActive: true })
            {
                return Reply.Error("ERR hotkey tracking session in progress, stop tracking first"u8);
            }

            Search = null;
            return Reply.Ok;
        }
    }
}
