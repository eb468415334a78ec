using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Diagnostics;

/// <summary>SLOWLOG and COMMANDLOG: show the calls that took long, and those that were large.</summary>
public sealed class CommandLogModule : IModule, ICommandObserver, IInfoFields
{
    private const CommandFlags Operator = Admin | Loading | Stale;
    private const long ShownUnlessTold = 10;

    private readonly CommandExcerpts _excerpts = new();
    private readonly TimeProvider _time;
    private readonly bool _hasLongReplies;

    public CommandLogModule(INodeSettings settings, IRuntimeConfig config, TimeProvider time)
    {
        (_time, _hasLongReplies) = (time, settings.Read<bool>("diagnostics.longReplies"));
        (Slow, LargeRequests, LargeReplies) = (new(_excerpts), new(_excerpts), new(_excerpts));
        config.Changed += () =>
        {
            _excerpts.ArgumentsMax = (int)config.ReadNumber("slowlog-entry-max-argc");
            _excerpts.ArgumentBytesMax = config.ReadNumber("slowlog-entry-max-string-len");
            Slow.LengthMax = config.ReadNumber("slowlog-max-len");
            LargeRequests.LengthMax = config.ReadNumber("commandlog-large-request-max-len");
            LargeReplies.LengthMax = config.ReadNumber("commandlog-large-reply-max-len");
        };
    }

    /// <inheritdoc/>
    public string Name => "slowlog";

    internal CommandLog Slow { get; }

    internal CommandLog LargeRequests { get; }

    internal CommandLog LargeReplies { get; }

    private long Now => _time.GetUtcNow().ToUnixTimeSeconds();

    public void OnSlowCall(Caller caller, CommandArgs args, long microseconds) => Slow.Add(caller, args, Now, microseconds);

    public void OnLargeRequest(Caller caller, CommandArgs args, long bytes) => LargeRequests.Add(caller, args, Now, bytes);

    public void OnLargeReply(Caller caller, CommandArgs args, long bytes) => LargeReplies.Add(caller, args, Now, bytes);

    public long? ReadField(string name) => name == "slow_calls" ? Slow.Total : null;

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        const string OnEachNode = "request_policy:all_nodes";
        registry.AddCommands(
            "server",
            Row("SLOWLOG|GET", -2, Operator, GetSlow, "2.2.12", "O(N) where N is the number of entries returned",
                "Shows the newest entries.", OnEachNode, "nondeterministic_output"),
            Row("SLOWLOG|LEN", 2, Operator, CountSlow, "2.2.12", "O(1)",
                "Counts the entries.", OnEachNode, "response_policy:agg_sum", "nondeterministic_output"),
            Row("SLOWLOG|RESET", 2, Operator, ResetSlow, "2.2.12", "O(N) where N is the number of entries",
                "Removes all entries.", OnEachNode, "response_policy:all_succeeded"),
            Row("SLOWLOG|HELP", 2, Loading | Stale, SlowHelp, "6.2.0", "O(1)",
                "Explains the subcommands."),
            Row("COMMANDLOG|GET", 4, Operator, Get, "8.1.0", "O(N) where N is the number of entries returned",
                "Shows the newest entries of a log.", OnEachNode, "nondeterministic_output"),
            Row("COMMANDLOG|LEN", 3, Operator, Count, "8.1.0", "O(1)",
                "Counts the entries of a log.", OnEachNode, "response_policy:agg_sum", "nondeterministic_output"),
            Row("COMMANDLOG|RESET", 3, Operator, Reset, "8.1.0", "O(N) where N is the number of entries",
                "Removes all entries of a log.", OnEachNode, "response_policy:all_succeeded"),
            Row("COMMANDLOG|HELP", 2, Loading | Stale, Help, "8.1.0", "O(1)",
                "Explains the subcommands."));
    }

    private static CommandHandler SlowHelp { get; } = HelpText.For("SLOWLOG",
        ("GET [<count>]", "Return the newest <count> entries, 10 unless told otherwise and -1 for all, each with id, " +
            "time, duration in microseconds, arguments, address and name of the client."),
        ("LEN", "Return the number of entries."),
        ("RESET", "Forget all entries."));

    private static CommandHandler Help { get; } = HelpText.For("COMMANDLOG",
        ("GET <count> <type>", "Return the newest <count> entries, -1 for all, of the log slow, large-request or " +
            "large-reply, each with id, time, microseconds or bytes, arguments, address and name of the client."),
        ("LEN <type>", "Return the number of entries."),
        ("RESET <type>", "Forget all entries."));

    private static Reply UnknownType =>
        Reply.Error("ERR type should be one of the following: slow, large-request, large-reply"u8);

    private Reply GetSlow(in CommandCall call) => call.Args.Count > 3
        ? Reply.Error(CommandErrors.SubcommandSyntax(call.Args))
        : Show(call, Slow, tellsArgumentCount: _hasLongReplies);

    private Reply CountSlow(in CommandCall call) => Reply.Integer(Slow.Count);

    private Reply ResetSlow(in CommandCall call) => Forget(Slow);

    private Reply Get(in CommandCall call) =>
        Find(call.Args[3]) is { } log ? Show(call, log, tellsArgumentCount: false) : UnknownType;

    private Reply Count(in CommandCall call) => Find(call.Args[2]) is { } log ? Reply.Integer(log.Count) : UnknownType;

    private Reply Reset(in CommandCall call) => Find(call.Args[2]) is { } log ? Forget(log) : UnknownType;

    private CommandLog? Find(ReadOnlySpan<byte> type) =>
        Ascii.EqualsIgnoreCase(type, "slow"u8) ? Slow
        : Ascii.EqualsIgnoreCase(type, "large-request"u8) ? LargeRequests
        : Ascii.EqualsIgnoreCase(type, "large-reply"u8) ? LargeReplies
        : null;

    private static Reply Show(in CommandCall call, CommandLog log, bool tellsArgumentCount)
    {
        long count = ShownUnlessTold;
        if (call.Args.Count > 2 && (!RedisNumber.TryParseInt64(call.Args[2], out count) || count < -1))
        {
            return Reply.Error("ERR count should be greater than or equal to -1"u8);
        }

        IReadOnlyList<CommandLogEntry> entries = log.Newest(count < 0 ? long.MaxValue : count);
        call.Writer.Array(entries.Count);
        foreach (CommandLogEntry entry in entries)
        {
            call.Writer.Array(tellsArgumentCount ? 7 : 6);
            call.Writer.Integer(entry.Id);
            call.Writer.Integer(entry.At);
            call.Writer.Integer(entry.Amount);
            call.Writer.Array(entry.Arguments.Count);
            foreach (byte[] argument in entry.Arguments)
            {
                call.Writer.Bulk(argument);
            }

            call.Writer.Bulk(entry.Caller.Address);
            call.Writer.Bulk(entry.Caller.Name);
            if (tellsArgumentCount)
            {
                call.Writer.Integer(entry.ArgumentCount);
            }
        }

        return Reply.Written;
    }

    private static Reply Forget(CommandLog log)
    {
        log.Reset();
        return Reply.Ok;
    }
}
