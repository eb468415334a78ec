using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Builtins;

namespace Marekvs.Host.Access;

/// <summary>Which databases a command touches, as rules of users about them ask.</summary>
internal static class DatabaseUse
{
    /// <summary>Finds a database that a command touches and that is not allowed.</summary>
    /// <param name="spec">The command's row.</param>
    /// <param name="args">The command.</param>
    /// <param name="hasKeys">Whether it names keys.</param>
    /// <param name="selected">The database in which it runs.</param>
    /// <param name="allowed">Those that may be touched.</param>
    /// <returns>Its number, or null.</returns>
    public static int? FindForbidden(
        CommandSpec spec, CommandArgs args, bool hasKeys, int selected, IReadOnlySet<int> allowed)
    {
        IEnumerable<int> named = spec.Name switch
        {
            ConnectionBasics.SelectName => Numbers(args, 1, 1),
            "SWAPDB" => Numbers(args, 1, 2),
            "MOVE" => Numbers(args, 2, 2).Append(selected),
            "COPY" => Copied(args).Append(selected),
            "FLUSHALL" or "CLUSTER|FLUSHSLOT" => [selected, -1],
            _ => hasKeys || spec.Has(CommandFlags.WholeKeyspace) || spec.Name == "DBSIZE" ? [selected] : [],
        };
        foreach (int database in named)
        {
            if (!allowed.Contains(database))
            {
                return Math.Max(database, 0);
            }
        }

        return null;
    }

    /// <summary>What is no number is none of a database, and answered as that.</summary>
    private static List<int> Numbers(CommandArgs args, int from, int to)
    {
        List<int> numbers = [];
        for (int i = from; i <= to && i < args.Count; i++)
        {
            if (RedisNumber.TryParseInt64(args[i], out long number) && number is >= 0 and <= int.MaxValue)
            {
                numbers.Add((int)number);
            }
        }

        return numbers;
    }

    private static List<int> Copied(CommandArgs args)
    {
        for (int i = 3; i < args.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(args[i], "DB"u8))
            {
                return Numbers(args, i + 1, i + 1);
            }
        }

        return [];
    }
}
