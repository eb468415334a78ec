using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// Divides a transaction that runs at another node. Commands that use data go there, as one. The others, such as PUBLISH and
/// PING, run here once that has happened: they speak of this node, and messages keep the order of their publisher.
/// </summary>
internal static class TransactionParts
{
    /// <summary>Whether a transaction may run at another node.</summary>
    /// <param name="commands">The transaction.</param>
    /// <param name="usesFences">Whether a fence keeps others from its keys, wherever it runs.</param>
    public static bool MayGo(Transaction commands, bool usesFences)
    {
        bool mayHaveChangedSession = false;
        for (int i = 0; i < commands.Count; i++)
        {
            CommandSpec command = commands.CommandAt(i);
            bool goes = Goes(command, commands.ArgsAt(i));
            if ((goes && mayHaveChangedSession) || (usesFences && !UsesNamedKeys(command, commands.ArgsAt(i))) ||
                (!goes && command.Has(CommandFlags.Write | CommandFlags.UsesSessionState)))
            {
                return false;
            }

            // What follows HELLO or SCRIPT LOAD depends on it.
            mayHaveChangedSession |= !goes && command.Has(CommandFlags.NoScript);
        }

        return true;
    }

    /// <summary>Whether a command of a transaction is sent: it uses the keys that it names, or reads any.</summary>
    public static bool Goes(CommandSpec command, CommandArgs args) =>
        (command.Has(CommandFlags.ReadOnly | CommandFlags.Write) && !command.Has(CommandFlags.UsesSessionState) &&
            (command.Keys != KeySpec.None || !command.Has(CommandFlags.Write | CommandFlags.NoScript))) ||
        UsesNamedKeys(command, args);

    /// <summary>Whether some of the commands are not sent.</summary>
    public static bool IsDivided(Transaction commands) =>
        Enumerable.Range(0, commands.Count).Any(i => !Goes(commands.CommandAt(i), commands.ArgsAt(i)));

    /// <summary>The commands that are sent, and the keys that are watched.</summary>
    public static Transaction SentOf(Transaction commands)
    {
        if (!IsDivided(commands))
        {
            return commands;
        }

        var sent = new Transaction();
        SentIndexes(commands).ForEach(i => sent.Add(commands.CommandAt(i), commands.ArgsAt(i)));
        foreach (KeyWatch watch in commands.Watches)
        {
            sent.Add(watch);
        }

        return sent;
    }

    /// <summary>Gives the commands that were sent their answers, so that only the others are left to run.</summary>
    /// <param name="commands">The transaction.</param>
    /// <param name="reply">What EXEC has answered at the other node: an array.</param>
    /// <returns>False when that has not one answer for each.</returns>
    public static bool TrySettle(Transaction commands, ReadOnlySpan<byte> reply)
    {
        List<int> sent = SentIndexes(commands);
        if (!TryReadHead(ref reply, out long count) || count != sent.Count)
        {
            return false;
        }

        foreach (int index in sent)
        {
            ReadOnlySpan<byte> from = reply;
            for (long left = 1; left > 0; left += count - 1)
            {
                if (!TryReadHead(ref reply, out count))
                {
                    return false;
                }
            }

            commands.Settle(index, from[..^reply.Length]);
        }

        commands.Unwatch();
        return true;
    }

    private static List<int> SentIndexes(Transaction commands) =>
        [.. Enumerable.Range(0, commands.Count).Where(i => Goes(commands.CommandAt(i), commands.ArgsAt(i)))];

    private static bool UsesNamedKeys(CommandSpec command, CommandArgs args)
    {
        if (ReferenceEquals(command.Routing, CommandRouting.AllKeys) || command.Name == "SELECT")
        {
            return true;
        }

        var keys = new List<int>();
        return command.Has(CommandFlags.ReadOnly | CommandFlags.Write) &&
            !command.Has(CommandFlags.WholeKeyspace | CommandFlags.UsesSessionState) &&
            command.Keys.HasUnnamed?.Invoke(args) != true && command.Keys.TryFind(args, keys) && keys.Count > 0;
    }

    /// <summary>Passes over a value of RESP, but not over those that it contains.</summary>
    /// <param name="reply">Begins with the value.</param>
    /// <param name="contained">How many follow that belong to it.</param>
    private static bool TryReadHead(ref ReadOnlySpan<byte> reply, out long contained)
    {
        contained = 0;
        int line = reply.IndexOf("\r\n"u8);
        if (line < 1)
        {
            return false;
        }

        long length = line + 2;
        if (RedisNumber.TryParseInt64(reply[1..line], out long number) && number is >= 0 and <= int.MaxValue)
        {
            length += reply[0] is (byte)'$' or (byte)'=' or (byte)'!' ? number + 2 : 0;
            contained = (char)reply[0] switch
            {
                '*' or '~' => number,
                '%' => 2 * number,
                '|' => (2 * number) + 1,
                _ => 0,
            };
        }

        bool isWhole = length <= reply.Length;
        reply = isWhole ? reply[(int)length..] : default;
        return isWhole;
    }
}
