using System.Diagnostics.CodeAnalysis;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Administration.Migration;

/// <summary><c>MIGRATE host port key|"" db timeout [COPY] [REPLACE] [AUTH password | AUTH2 user password] [KEYS key...]</c>
/// </summary>
internal sealed class MigrateOptions
{
    public const int KeyAt = 3;

    private const int FirstOption = 6;
    private const long DefaultMilliseconds = 1000;

    public string Host { get; private set; } = "";

    /// <summary>0 when what was given is none.</summary>
    public int Port { get; private set; }

    public byte[] Database { get; private set; } = [];

    /// <summary>How long the target may be silent.</summary>
    public TimeSpan Timeout { get; private set; }

    public bool Copies { get; private set; }

    public bool Replaces { get; private set; }

    /// <summary>The arguments of AUTH; empty for none.</summary>
    public byte[][] Credentials { get; private set; } = [];

    public byte[][] Keys { get; private set; } = [];

    public static bool TryFindKeys(CommandArgs args, List<int> keys)
    {
        int end = EndOfOptions(args);
        bool isList = end < args.Count;
        if (isList && !args[KeyAt].IsEmpty)
        {
            return false;
        }

        keys.AddRange(isList ? Enumerable.Range(end + 1, args.Count - end - 1) : [KeyAt]);
        return true;
    }

    /// <summary>The arguments that are credentials, a bit for each.</summary>
    public static ulong FindSecrets(CommandArgs args)
    {
        ulong secrets = 0;
        for (int i = FirstOption, end = Math.Min(EndOfOptions(args), 63); i < end; i += 1 + ValuesOf(args[i]))
        {
            secrets |= ((1UL << ValuesOf(args[i])) - 1) << (i + 1);
        }

        return secrets;
    }

    public static bool TryParse(CommandArgs args, [NotNullWhen(true)] out MigrateOptions? options, out Reply error)
    {
        var read = new MigrateOptions();
        List<int> keys = [];
        long milliseconds = 0;
        options = null;
        error = !read.TryReadWords(args) ? Reply.SyntaxError
            : !TryFindKeys(args, keys)
                ? Reply.Error("ERR When using MIGRATE KEYS option, the key argument must be set to the empty string"u8)
            : !RedisNumber.TryParseInt64(args[5], out milliseconds) || !RedisNumber.TryParseInt64(args[4], out _)
                ? Reply.Error(RespErrors.NotInteger)
            : default;
        if (error.IsError)
        {
            return false;
        }

        read.Host = Encoding.UTF8.GetString(args[1]);
        read.Port = RedisNumber.TryParseInt64(args[2], out long port) && port is > 0 and <= ushort.MaxValue ? (int)port : 0;
        read.Database = args[4].ToArray();
        read.Timeout = TimeSpan.FromMilliseconds(milliseconds <= 0 ? DefaultMilliseconds : Math.Min(milliseconds, int.MaxValue));
        read.Keys = [.. Copy(args, keys).Distinct(BytesComparer.Instance)];
        options = read;
        return true;
    }

    private bool TryReadWords(CommandArgs args)
    {
        for (int i = FirstOption, end = EndOfOptions(args); i < end; i += 1 + ValuesOf(args[i]))
        {
            if (Ascii.EqualsIgnoreCase(args[i], "COPY"u8))
            {
                Copies = true;
            }
            else if (Ascii.EqualsIgnoreCase(args[i], "REPLACE"u8))
            {
                Replaces = true;
            }
            else if (ValuesOf(args[i]) is > 0 and int values && i + values < args.Count)
            {
                Credentials = [.. Copy(args, Enumerable.Range(i + 1, values))];
            }
            else
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Where KEYS stands, or the end. A password may be that word too.</summary>
    private static int EndOfOptions(CommandArgs args)
    {
        int at = FirstOption;
        while (at < args.Count && !Ascii.EqualsIgnoreCase(args[at], "KEYS"u8))
        {
            at += 1 + ValuesOf(args[at]);
        }

        return Math.Min(at, args.Count);
    }

    private static int ValuesOf(ReadOnlySpan<byte> option) =>
        Ascii.EqualsIgnoreCase(option, "AUTH"u8) ? 1 : Ascii.EqualsIgnoreCase(option, "AUTH2"u8) ? 2 : 0;

    private static List<byte[]> Copy(CommandArgs args, IEnumerable<int> indexes)
    {
        List<byte[]> copies = [];
        foreach (int index in indexes)
        {
            copies.Add(args[index].ToArray());
        }

        return copies;
    }
}
