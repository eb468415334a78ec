using System.Globalization;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Administration.Debugging;

/// <summary>The subcommands of DEBUG that are about the node and not about its keys.</summary>
internal sealed class DebugSwitches(INodeSettings settings, INodeStatistics statistics, IDebugHooks hooks, TimeProvider time, ILogger logger)
{
    // So long that nobody means it, and short enough for any timer.
    private const double SleepSecondsMax = 24 * 3600;

    public static Reply Fail(in CommandCall call) => Reply.Error(call.Args[2]);

    public static Reply MatchPattern(in CommandCall call) =>
        Reply.Boolean(GlobPattern.Matches(call.Args[2], call.Args[3]));

    /// <summary>Lists do not consist of packed nodes here; the number is checked and has no effect.</summary>
    public static Reply PackedThreshold(in CommandCall call)
    {
        bool isSize = ProviderSettings.TryParseBytes(Encoding.ASCII.GetString(call.Args[2]), out long bytes);
        return isSize && bytes is >= 0 and < 4L << 30
            ? Reply.Ok
            : Reply.Error("ERR argument must be a memory value bigger than 1 and smaller than 4gb"u8);
    }

    /// <summary>Reply buffers do not shrink by the clock here; the words are checked and have no effect.</summary>
    public static Reply ReplyBuffer(in CommandCall call)
    {
        ReadOnlySpan<byte> value = call.Args[3];
        if (Ascii.EqualsIgnoreCase(call.Args[2], "RESIZING"u8))
        {
            return Reply.Ok;
        }

        if (!Ascii.EqualsIgnoreCase(call.Args[2], "PEAK-RESET-TIME"u8))
        {
            return Reply.Error(CommandErrors.SubcommandSyntax(call.Args));
        }

        bool isTime = Ascii.EqualsIgnoreCase(value, "NEVER"u8) || Ascii.EqualsIgnoreCase(value, "RESET"u8) ||
            RedisNumber.TryParseInt64(value, out _);
        return isTime ? Reply.Ok : Reply.Error(RespErrors.NotInteger);
    }

    /// <summary>What would end or harm the process is not done, whoever asks.</summary>
    public static Reply Refuse(in CommandCall call) => Reply.Error(
        "ERR this server does not crash or restart itself; end the process from outside, it loses nothing"u8);

    /// <summary>Stops the node for a while: the call has entered the whole keyspace, and nobody else does meanwhile.
    /// </summary>
    public Reply Sleep(in CommandCall call)
    {
        bool isNumber = double.TryParse(
            Encoding.ASCII.GetString(call.Args[2]), NumberStyles.Float, CultureInfo.InvariantCulture, out double seconds);
        if (!isNumber || seconds is not (>= 0 and <= SleepSecondsMax))
        {
            return Reply.Error(RespErrors.NotFloat);
        }

        long start = time.GetTimestamp();
        var duration = TimeSpan.FromSeconds(seconds);
        using var isOver = new ManualResetEventSlim();

        // Timers go by a clock of a few milliseconds' steps and may fire that much early.
        for (TimeSpan left = duration; left > TimeSpan.Zero; left = duration - time.GetElapsedTime(start))
        {
            isOver.Reset();
            using ITimer timer = time.CreateTimer(
                static gate => ((ManualResetEventSlim)gate!).Set(), isOver, left, Timeout.InfiniteTimeSpan);
            isOver.Wait();
        }

        return Reply.Ok;
    }

    public Reply SetActiveExpiry(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[2], out long number))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        hooks.SetActiveExpiry(number != 0);
        return Reply.Ok;
    }

    public Reply SetDeniedCommands(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[2], out long number))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        hooks.SetScriptsUnrestricted(number != 0);
        return Reply.Ok;
    }

    public Reply ChangeReplicationId(in CommandCall call)
    {
        string previous = hooks.RenewReplicationId();
        logger.LogInformation("The replication id is changed from {Id}", previous);
        return Reply.Ok;
    }

    public Reply Log(in CommandCall call)
    {
        logger.LogWarning("DEBUG LOG: {Message}", Encoding.UTF8.GetString(call.Args[2]));
        return Reply.Ok;
    }

    /// <summary>How full the tables of keys are.</summary>
    public Reply Tables(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[2], out long number))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        if (number != 0)
        {
            return Reply.Error("ERR Out of range database"u8);
        }

        string text = string.Create(
            CultureInfo.InvariantCulture,
            $"[Key tables]\n number of tables: {settings.Read<int>("node.shards")}\n number of elements: {statistics.Read("resident_keys")}\n");
        text += string.Create(
            CultureInfo.InvariantCulture,
            $"[Keys]\n number of keys: {statistics.Read("keys")}\n with a time to live: {statistics.Read("keys_with_deadline")}\n");
        call.Writer.Verbatim(Encoding.ASCII.GetBytes(text), "txt"u8);
        return Reply.Written;
    }
}
