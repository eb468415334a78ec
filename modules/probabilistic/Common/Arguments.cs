using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>Reads the arguments of commands. A bad one ends the command with the given error.</summary>
internal static class Arguments
{
    public static bool Is(ReadOnlySpan<byte> argument, string word) => Ascii.EqualsIgnoreCase(argument, word);

    /// <summary>Redis tells the options of BF.INSERT and CF.INSERT by their first letters.</summary>
    public static bool StartsWith(ReadOnlySpan<byte> argument, string letters) => argument.Length >= letters.Length && Is(argument[..letters.Length], letters);

    /// <returns>The position of a keyword, or -1.</returns>
    public static int IndexOf(CommandArgs args, string word, int from)
    {
        for (int i = from; i < args.Count; i++)
        {
            if (Is(args[i], word))
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>An argument that the arity does not guarantee.</summary>
    public static ReadOnlySpan<byte> At(in CommandCall call, int index) => index < call.Args.Count ? call.Args[index] : throw WrongArity(call);

    public static SketchException WrongArity(in CommandCall call) => new(Encoding.UTF8.GetString(Reply.WrongArity(call.Command).Payload));

    public static long Integer(ReadOnlySpan<byte> text, string error) => RedisNumber.TryParseInt64(text, out long value) ? value : throw new SketchException(error);

    public static long Integer(ReadOnlySpan<byte> text, long min, long max, string error) => InRange(Integer(text, error), min, max, error);

    public static long InRange(long value, long min, long max, string error) => value >= min && value <= max ? value : throw new SketchException(error);

    public static double Real(ReadOnlySpan<byte> text, string error) => RedisNumber.TryParseDouble(text, out double value) ? value : throw new SketchException(error);

    /// <summary>A number strictly between 0 and 1.</summary>
    public static double Fraction(ReadOnlySpan<byte> text, string error) => Real(text, error) is > 0 and < 1 and double value ? value : throw new SketchException(error);

    /// <summary>Opens the first argument, which must be absent or of a type.</summary>
    public static Key Open(in CommandCall call, KeyType type) => Typed(call.Open(call.Args[1]), type);

    public static Key Typed(Key key, KeyType type) =>
        key.Type is not { } found || found == type ? key : throw new SketchException(Encoding.UTF8.GetString(RespErrors.WrongType));

    /// <summary>Checks a field of a record, a chunk or an RDB value.</summary>
    public static void Require(bool condition, string what)
    {
        if (!condition)
        {
            throw new RecordFormatException($"invalid {what}");
        }
    }

    /// <inheritdoc cref="Require"/>
    public static long Field(ulong value, long min, long max)
    {
        Require(value >= (ulong)min && value <= (ulong)max, "size or count of a sketch");
        return (long)value;
    }
}
