using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>Runs scripts and functions within the call of a client, and answers what they return.</summary>
internal sealed class ScriptRunner(TimeProvider time, ScriptWatch watch, ScriptStatus status)
{
    /// <summary>Checks what a script says of itself against how it was called.</summary>
    /// <param name="flags">What it says.</param>
    /// <param name="isReadOnly">Whether it was called by a command that only reads.</param>
    /// <param name="keyspace">Where it is to run.</param>
    /// <returns>An error with its code; empty when it may run.</returns>
    public ReadOnlySpan<byte> FindMistake(ScriptFlags flags, bool isReadOnly, KeyspaceCall keyspace) =>
        (flags & ScriptFlags.NoCluster) != 0 && !keyspace.IsAlone
            ? "ERR Can not run script on cluster, 'no-cluster' flag is set."u8
        : isReadOnly && (flags & (ScriptFlags.NoWrites | ScriptFlags.Unsaid)) == 0
            ? "ERR Can not execute a script with write flag using *_ro command."u8
        : status.Bans == ReplicaBans.None || keyspace.IsOfMaster ? default
        : FindBan(flags, status.Bans);

    /// <summary>Reads how many arguments are keys.</summary>
    /// <param name="args">The call: a script, the number, keys, arguments.</param>
    /// <param name="count">The number.</param>
    /// <returns>What is wrong with it; empty when it fits.</returns>
    public static ReadOnlySpan<byte> CountKeys(CommandArgs args, out int count)
    {
        bool isNumber = RedisNumber.TryParseInt64(args[2], out long number);
        int most = args.Count - 3;
        count = (int)Math.Clamp(number, 0, most);
        return !isNumber ? RespErrors.NotInteger
            : number > most ? "ERR Number of keys can't be greater than number of args"u8
            : number < 0 ? "ERR Number of keys can't be negative"u8
            : default;
    }

    /// <summary>Copies arguments into a table of Lua.</summary>
    /// <param name="args">The call.</param>
    /// <param name="from">The first.</param>
    /// <param name="count">How many.</param>
    public static LuaTable ToTable(CommandArgs args, int from, int count)
    {
        var table = new LuaTable(count, 0);
        Fill(table, args, from, count);
        return table;
    }

    /// <summary>Copies arguments into a table that nobody uses any more. What it has already is not copied.</summary>
    /// <param name="table">The table.</param>
    /// <param name="args">The call.</param>
    /// <param name="from">The first.</param>
    /// <param name="count">How many.</param>
    public static void Fill(LuaTable table, CommandArgs args, int from, int count)
    {
        table.Renew(count);
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> argument = args[from + i];
            if (table.Get(i + 1).AsBytes() is not { } had || !argument.SequenceEqual(had))
            {
                table.Set(i + 1, new LuaValue(argument.ToArray()));
            }
        }
    }

    /// <summary>Lets a script that takes long run where it keeps no other client waiting.</summary>
    /// <returns>Whether the handler has to return.</returns>
    public static bool MovesOn(NestedCalls calls, RunHistory history)
    {
        if (!history.TakesLong || Thread.CurrentThread.IsThreadPoolThread)
        {
            return false;
        }

        calls.RunElsewhere();
        return true;
    }

    /// <summary>Runs something in an interpreter and answers what it returns. What it wrote before an error stays, but
    /// not when it is ended from outside.</summary>
    /// <param name="call">The client's call.</param>
    /// <param name="calls">What it runs within it.</param>
    /// <param name="interpreter">The interpreter, in which it has begun.</param>
    /// <param name="history">What earlier runs tell, and this one will tell later ones.</param>
    /// <param name="work">What to run.</param>
    public Reply Run<TWork>(
        in CommandCall call, NestedCalls calls, Interpreter interpreter, RunHistory history, scoped in TWork work)
        where TWork : struct, IScriptWork
    {
        interpreter.Begin(call.Keyspace, calls, work.Settings);
        watch.Begun();
        bool isStopped = false;
        try
        {
            LuaValue value = work.Run(interpreter);
            PassError(calls, value);

            new ReplyWriter(call.Writer, interpreter.ProtocolVersion == 3).Write(value);
            return Reply.Written;
        }
        catch (LuaException) when (calls.MustRunAgain)
        {
            return Reply.None;
        }
        catch (LuaException) when (interpreter.Running.MovesOn)
        {
            calls.RunElsewhere();
            return Reply.None;
        }
        catch (LuaException error)
        {
            isStopped = interpreter.Running.IsStopped;
            if (isStopped)
            {
                call.Keyspace.TakeBackAll();
            }
            else
            {
                PassError(calls, error.Value);
            }

            return Reply.Error(Describe(error, work.Name));
        }
        finally
        {
            history.Note(
                interpreter.Running.WasSeen && time.GetElapsedTime(interpreter.Running.StartedAt) >= ScriptWatch.LongRun,
                calls.MissedUnnamedKeys(call));
            interpreter.Running.End();
            watch.Ended();
            interpreter.End(isStopped || calls.MustRunAgain, work.Library);
        }
    }

    /// <summary>Answers what a script ended with. An error is written and not returned: a command that returns one
    /// takes back what it did, and of a script all stays, with what is told of it.</summary>
    /// <param name="call">The client's call.</param>
    /// <param name="reply">The answer.</param>
    public static Reply Conclude(in CommandCall call, Reply reply)
    {
        if (!reply.IsError)
        {
            return reply;
        }

        call.Writer.Error(reply.Payload);
        return Reply.Written;
    }

    /// <summary>The present moment, for <see cref="RunningScript"/>.</summary>
    public long Now => time.GetTimestamp();

    private static void PassError(NestedCalls calls, in LuaValue value)
    {
        if (ReplyReader.IsCountedError(value) && ReplyReader.MessageOf(value) is { } message)
        {
            calls.PassError(message);
        }
    }

    private static byte[] Describe(LuaException error, byte[] name)
    {
        byte[] message = ReplyReader.MessageOf(error.Value) ??
            [.. "ERR "u8, .. error.Value.ToBytes() ?? (error.Value.AsTable() is null ? "nil"u8 : "unknown error"u8)];
        return error.Source is null
            ? message
            :
            [
                .. message, .. " script: "u8, .. name,
                .. Encoding.Latin1.GetBytes($", on {error.Source}:{error.Line}."),
            ];
    }

    private static ReadOnlySpan<byte> FindBan(ScriptFlags flags, ReplicaBans bans) =>
        bans.HasFlag(ReplicaBans.AllData) ? RespErrors.Loading
        : bans.HasFlag(ReplicaBans.Writes) && (flags & (ScriptFlags.NoWrites | ScriptFlags.Unsaid)) == 0 ? RespErrors.ReadOnly
        : bans.HasFlag(ReplicaBans.StaleData) && (flags & ScriptFlags.AllowStale) == 0 ? RespErrors.MasterDown
        : default;
}
