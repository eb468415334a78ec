using System.Numerics;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Hashes;

/// <summary>The options that commands take beside their fields.</summary>
[Flags]
internal enum FieldWords
{
    None = 0,

    /// <summary>Of HSETEX: the key is absent. Of HEXPIRE: the field has no deadline.</summary>
    NX = 1 << 0,

    /// <summary>The opposite.</summary>
    XX = 1 << 1,

    /// <summary>The new deadline is later.</summary>
    GT = 1 << 2,

    /// <summary>It is earlier.</summary>
    LT = 1 << 3,

    /// <summary>None of the fields exists.</summary>
    Fnx = 1 << 4,

    /// <summary>All of them exist.</summary>
    Fxx = 1 << 5,

    /// <summary>EX, PX, EXAT or PXAT, with a time.</summary>
    Expiry = 1 << 6,

    KeepTtl = 1 << 7,
    Persist = 1 << 8,

    OfSet = NX | XX | Fnx | Fxx | Expiry | KeepTtl,
    OfGet = Expiry | Persist,
    OfExpire = NX | XX | GT | LT,
}

/// <summary>What HSETEX, HGETEX and HEXPIRE with its like are asked for: <c>FIELDS count ...</c> and options, in any
/// order. These are the forms of Redis together with those of Valkey.</summary>
internal struct FieldOptions
{
    private const FieldWords OnKey = FieldWords.NX | FieldWords.XX;
    private const FieldWords OnFields = FieldWords.Fnx | FieldWords.Fxx;
    private const FieldWords OnTime = FieldWords.Expiry | FieldWords.KeepTtl | FieldWords.Persist;

    private FieldWords _allowed;

    /// <summary>The options given.</summary>
    internal FieldWords Words { get; private set; }

    /// <summary>Unix milliseconds, maybe past, or <see cref="Cell.NoDeadline"/>.</summary>
    internal long Deadline { get; private set; }

    /// <summary>Where the first field stands.</summary>
    internal int First { get; private set; }

    /// <summary>The argument behind the last field, or its value.</summary>
    internal int End { get; private set; }

    /// <summary>Whether an HSETEX looks before it writes.</summary>
    internal static bool HasCondition(CommandArgs args)
    {
        for (int i = 2; i < args.Count; i++)
        {
            if ((WordOf(args[i]) & (OnKey | OnFields)) != 0)
            {
                return true;
            }

            if (Is(args[i], "FIELDS"u8) && ++i < args.Count && RedisNumber.TryParseInt64(args[i], out long count))
            {
                i += 2 * (int)Math.Clamp(count, 0, (args.Count - i) / 2);
            }
        }

        return false;
    }

    /// <param name="call">The call.</param>
    /// <param name="allowed">The options of its command, which tell it from the others.</param>
    /// <param name="options">What it asks for.</param>
    /// <param name="error">What is wrong.</param>
    internal static bool TryParse(scoped in CommandCall call, FieldWords allowed, out FieldOptions options, out Reply error)
    {
        options = new FieldOptions { _allowed = allowed, Deadline = Cell.NoDeadline };
        bool isExpire = allowed == FieldWords.OfExpire;
        for (int i = isExpire ? 3 : 2; i < call.Args.Count; i++)
        {
            error = Is(call.Args[i], "FIELDS"u8) ? options.TakeFields(call, ref i) : options.TakeWord(call, ref i);
            if (error.IsError)
            {
                return false;
            }
        }

        error = options.First == 0 ? Reply.Error("ERR missing FIELDS argument"u8)
            : BitOperations.PopCount((uint)(options.Words & FieldWords.OfExpire)) < 2 ? default
            : isExpire ? Reply.Error("ERR Multiple condition flags specified"u8)
            : Reply.SyntaxError;
        return !error.IsError;
    }

    /// <summary>Whether any of some options was given.</summary>
    internal readonly bool Has(FieldWords words) => (Words & words) != 0;

    /// <returns>What is wrong, if anything.</returns>
    private Reply TakeWord(scoped in CommandCall call, scoped ref int at)
    {
        ReadOnlySpan<byte> text = call.Args[at];
        FieldWords word = (ExpiryForm.TryParse(text, out ExpiryForm form) ? FieldWords.Expiry : WordOf(text)) & _allowed;
        string last = _allowed == FieldWords.OfSet ? "KEEPTTL" : "PERSIST";
        Reply error = word == FieldWords.None ? Reply.Error((byte[])[.. "ERR unknown argument: "u8, .. text])
            : (word & OnFields) != 0 && Has(OnFields) ? Reply.Error("ERR Only one of FXX or FNX arguments can be specified"u8)
            : (word & OnTime) != 0 && Has(OnTime)
                ? Reply.Error($"ERR Only one of EX, PX, EXAT, PXAT or {last} arguments can be specified")
            : word == FieldWords.Expiry && at + 1 == call.Args.Count ? Reply.Error("ERR missing expire time"u8)
            : default;
        Words |= word;
        if (!error.IsError && word == FieldWords.Expiry &&
            FieldDeadline.TryRead(call, call.Args[++at], form, out long deadline, out error))
        {
            Deadline = deadline;
        }

        return error;
    }

    /// <returns>What is wrong, if anything.</returns>
    private Reply TakeFields(scoped in CommandCall call, scoped ref int at)
    {
        bool isExpire = _allowed == FieldWords.OfExpire;
        int left = call.Args.Count - at - 2;
        int each = _allowed == FieldWords.OfSet ? 2 : 1;
        if (First != 0)
        {
            return Reply.Error("ERR FIELDS keyword specified multiple times"u8);
        }

        if (left < (isExpire ? 1 : 0))
        {
            return isExpire
                ? Reply.Error("ERR FIELDS requires at least numfields and one field argument"u8)
                : Reply.WrongArity(call.Command);
        }

        if (!RedisNumber.TryParseInt64(call.Args[at + 1], out long count) || count is < 1 or > int.MaxValue)
        {
            return Reply.Error(isExpire ? "ERR Parameter `numFields` should be greater than 0"u8 : "ERR invalid number of fields"u8);
        }

        if (count * each > left)
        {
            return Reply.Error("ERR wrong number of arguments"u8);
        }

        First = at + 2;
        End = First + ((int)count * each);
        at = End - 1;
        return default;
    }

    private static FieldWords WordOf(ReadOnlySpan<byte> text) =>
        Is(text, "NX"u8) ? FieldWords.NX
        : Is(text, "XX"u8) ? FieldWords.XX
        : Is(text, "GT"u8) ? FieldWords.GT
        : Is(text, "LT"u8) ? FieldWords.LT
        : Is(text, "FNX"u8) ? FieldWords.Fnx
        : Is(text, "FXX"u8) ? FieldWords.Fxx
        : Is(text, "KEEPTTL"u8) ? FieldWords.KeepTtl
        : Is(text, "PERSIST"u8) ? FieldWords.Persist
        : FieldWords.None;

    private static bool Is(ReadOnlySpan<byte> text, ReadOnlySpan<byte> word) => Ascii.EqualsIgnoreCase(text, word);
}
