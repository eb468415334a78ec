using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Ranges;

/// <summary>Reads arguments as Redis does: a keyword counts wherever it first occurs, and unknown words are ignored.</summary>
internal static class Arguments
{
    /// <summary>The index of a keyword, or -1.</summary>
    public static int Find(this CommandArgs args, string word, int from)
    {
        for (int i = from; i < args.Count; i++)
        {
            if (args.Is(i, word))
            {
                return i;
            }
        }

        return -1;
    }

    public static bool Is(this CommandArgs args, int index, string word) => index < args.Count && Ascii.EqualsIgnoreCase(args[index], word);

    public static long? Integer(this CommandArgs args, int index) =>
        index < args.Count && RedisNumber.TryParseInt64(args[index], out long number) ? number : null;

    public static long? Timestamp(this CommandArgs args, int index) => args.Integer(index) is >= 0 and long timestamp ? timestamp : null;

    public static double? Number(this CommandArgs args, int index) =>
        index < args.Count && RedisNumber.TryParseDouble(args[index], out double number) ? number : null;

    public static QueryException WrongArity(this CommandArgs args) =>
        new($"ERR wrong number of arguments for '{Encoding.UTF8.GetString(args[0]).ToLowerInvariant()}' command");

    /// <summary>The position of a word in a list, or -1.</summary>
    public static int IndexIn(string[] words, ReadOnlySpan<byte> word)
    {
        int index = words.Length - 1;
        while (index >= 0 && !Ascii.EqualsIgnoreCase(word, words[index]))
        {
            index--;
        }

        return index;
    }

    public static Aggregator? AggregatorOf(ReadOnlySpan<byte> name) => IndexIn(Aggregators.Names, name) is >= 0 and int index ? Aggregator.Min + (byte)index : null;
}
