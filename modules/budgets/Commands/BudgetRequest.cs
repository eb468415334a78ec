using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Commands;

internal enum BudgetVerb
{
    Create,
    Reserve,
    Draw,
    Commit,
    Release,
    TopUp,
    Reclaim,
}

/// <summary>A write command with its arguments checked.</summary>
internal sealed class BudgetRequest
{
    private const string Syntax = "ERR syntax error";

    private BudgetRequest(byte[][] words) => Words = words;

    /// <summary>The command as it was sent.</summary>
    public byte[][] Words { get; }

    public byte[] Key => Words[1];

    public BudgetVerb Verb { get; private set; }

    /// <summary>The capacity or the amount; for <c>BG.RECLAIM</c> the unrecorded amount, or null without <c>FORCE</c>.</summary>
    public long? Amount { get; private set; }

    public long? Milliseconds { get; private set; }

    public BudgetSettings Settings { get; private set; }

    public byte[]? RequestId { get; private set; }

    public Token Token { get; private set; }

    public ushort Node { get; private set; }

    /// <exception cref="BudgetException">An argument is invalid.</exception>
    public static BudgetRequest Parse(CommandArgs args)
    {
        const int WordsMax = 12;
        byte[][] words = new byte[args.Count <= WordsMax ? args.Count : throw new BudgetException(Syntax)][];
        for (int i = 0; i < words.Length; i++)
        {
            words[i] = i < 2 || args[i].Length <= Limits.BudgetRequestIdBytesMax
                ? args[i].ToArray()
                : throw new BudgetException($"ERR arguments after the key may have at most {Limits.BudgetRequestIdBytesMax} bytes");
        }

        return Parse(words);
    }

    /// <exception cref="BudgetException">An argument is invalid.</exception>
    public static BudgetRequest Parse(byte[][] words)
    {
        var request = new BudgetRequest(words);
        switch (words.Length < 3 ? "" : Keyword(words[0]), words.Length)
        {
            case ("BG.CREATE", _):
                (request.Verb, request.Amount) = (BudgetVerb.Create, Number(words[2], "capacity", 0, Limits.BudgetCapacityMax));
                request.ParseOptions();
                break;
            case ("BG.RESERVE", _):
                (request.Verb, request.Amount) = (BudgetVerb.Reserve, PositiveAmount(words[2]));
                request.ParseOptions();
                break;
            case ("BG.DRAW", 4):
                (request.Verb, request.Token, request.Amount) = (BudgetVerb.Draw, Token.Parse(words[2]), PositiveAmount(words[3]));
                break;
            case ("BG.COMMIT", 3 or 4):
                (request.Verb, request.Token) = (BudgetVerb.Commit, Token.Parse(words[2]));
                request.Amount = words.Length == 4 ? Number(words[3], "spent amount", 0, Limits.BudgetCapacityMax) : null;
                break;
            case ("BG.RELEASE", 3):
                (request.Verb, request.Token) = (BudgetVerb.Release, Token.Parse(words[2]));
                break;
            case ("BG.TOPUP", 3):
                (request.Verb, request.Amount) = (BudgetVerb.TopUp, PositiveAmount(words[2]));
                break;
            case ("BG.RECLAIM", <= 5) when words.Length == 3 || Keyword(words[3]) == "FORCE":
                (request.Verb, request.Node) = (BudgetVerb.Reclaim, (ushort)Number(words[2], "node", 0, ushort.MaxValue));
                request.Amount = words.Length == 5 ? Number(words[4], "unrecorded amount", 0, Limits.BudgetCapacityMax) : words.Length == 4 ? 0 : null;
                break;
            default:
                throw new BudgetException(Syntax);
        }

        return request;
    }

    private static string Keyword(byte[] word) => Encoding.Latin1.GetString(word).ToUpperInvariant();

    private static long PositiveAmount(byte[] word) => Number(word, "amount", 1, Limits.BudgetCapacityMax);

    private static long Duration(byte[] word, string name) => Number(word, name, 1, Limits.BudgetMillisecondsMax);

    private static long Number(byte[] word, string name, long least, long most) =>
        RedisNumber.TryParseInt64(word, out long number) && number >= least && number <= most
            ? number
            : throw new BudgetException($"ERR the {name} must be an integer from {least} to {most}");

    private void ParseOptions()
    {
        (long amountMax, long window) = (0, 0);
        for (int i = 3; i < Words.Length; i += 2)
        {
            switch (i + 1 < Words.Length ? Keyword(Words[i]) : "", Verb)
            {
                case ("TTL", _):
                    Milliseconds = Duration(Words[i + 1], "TTL");
                    break;
                case ("REQID", BudgetVerb.Reserve):
                    RequestId = Words[i + 1].Length is > 0 and <= Limits.BudgetRequestIdBytesMax ? Words[i + 1] : throw new BudgetException("ERR invalid REQID");
                    break;
                case ("MAXAMOUNT", BudgetVerb.Create):
                    amountMax = PositiveAmount(Words[i + 1]);
                    break;
                case ("MODE", BudgetVerb.Create) when i + 2 < Words.Length && Keyword(Words[i + 1]) == "WINDOW":
                    window = Duration(Words[++i + 1], "window");
                    break;
                default:
                    throw new BudgetException(Syntax);
            }
        }

        Settings = new BudgetSettings(Milliseconds ?? Limits.BudgetTokenMilliseconds, amountMax, window);
    }
}
