using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Streams;

/// <summary>What XADD is asked for:
/// <c>[NOMKSTREAM] [IDMP producer idempotent-id | IDMPAUTO producer] [trimming] id field value [field value ...]</c>.</summary>
internal struct AddOptions
{
    // Which arguments these are; 0 for none.
    private int _producer;
    private int _idempotentId;

    internal bool NoMakeStream { get; private set; }

    internal TrimOptions Trim { get; private set; }

    /// <summary>The id of the new entry.</summary>
    internal NewId Id { get; private set; }

    /// <summary>The argument that is the first field.</summary>
    internal int FirstField { get; private set; }

    /// <summary>Whether an XADD depends on receipts, groups or the existence of its stream.</summary>
    internal static bool LooksFirst(CommandArgs args) => !args[2].SequenceEqual("*"u8) &&
        TryParse(args, out AddOptions options, out _) &&
        (options._producer != 0 || options.Trim.ConcernsGroups || options.NoMakeStream);

    /// <summary>The name of the entry's receipt; null when no producer is named.</summary>
    internal readonly byte[]? ReceiptName(CommandArgs args) => _producer == 0 ? null : StreamRecords.ReceiptName(
        args[_producer], _idempotentId != 0 ? args[_idempotentId] : EntryFields.Digest(args, FirstField));

    internal static bool TryParse(CommandArgs args, out AddOptions options, out Reply error, bool isOfMaster = false)
    {
        options = default;
        var trim = default(TrimOptions);
        int i = 2;
        for (; i < args.Count && !args[i].SequenceEqual("*"u8); i++)
        {
            if (trim.TryTake(args, ref i, out error) || (!error.IsError && options.TryTakeProducer(args, ref i, out error)))
            {
                continue;
            }

            if (error.IsError)
            {
                return false;
            }

            if (!args[i].Is("NOMKSTREAM"u8))
            {
                break;
            }

            options.NoMakeStream = true;
        }

        NewId id = default;
        if (i < args.Count && !NewId.TryParse(args[i], out id))
        {
            error = StreamErrors.InvalidId;
            return false;
        }

        if (options._producer != 0 && id.HasMilliseconds && !isOfMaster)
        {
            error = Reply.Error("ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs"u8);
            return false;
        }

        if (!trim.TryComplete(isTrim: false, isOfMaster, out error))
        {
            return false;
        }

        options.Trim = trim;
        options.Id = id;
        options.FirstField = i + 1;
        int fields = args.Count - options.FirstField;
        error = fields < 2 || fields % 2 == 1 ? Reply.Error("ERR wrong number of arguments for 'xadd' command"u8)
            : id.IsZero ? Reply.Error("ERR The ID specified in XADD must be greater than 0-0"u8)
            : default;
        return !error.IsError;
    }

    /// <returns>False when the option is another, or wrong.</returns>
    private bool TryTakeProducer(CommandArgs args, scoped ref int i, out Reply error)
    {
        error = default;
        bool hasId = i + 2 < args.Count && args[i].Is("IDMP"u8);
        if (!hasId && !(i + 1 < args.Count && args[i].Is("IDMPAUTO"u8)))
        {
            return false;
        }

        error = _producer != 0 ? Reply.Error("ERR syntax error, IDMP/IDMPAUTO specified multiple times"u8)
            : args[i + 1].IsEmpty
                ? Reply.Error($"ERR syntax error, {(hasId ? "IDMP" : "IDMPAUTO")} requires a non-empty producer ID")
            : hasId && args[i + 2].IsEmpty ? Reply.Error("ERR syntax error, IDMP requires a non-empty idempotent ID"u8)
            : default;
        _producer = ++i;
        _idempotentId = hasId ? ++i : 0;
        return !error.IsError;
    }
}

/// <summary>The id XADD is given: a whole one, one whose sequence is to be found (<c>5-*</c>), or none (<c>*</c>).</summary>
/// <param name="Id">What is given of it.</param>
/// <param name="HasMilliseconds">The milliseconds are given.</param>
/// <param name="HasSequence">The sequence is given too.</param>
internal readonly record struct NewId(StreamId Id, bool HasMilliseconds, bool HasSequence)
{
    /// <summary>Whether the id given is one that no entry can have.</summary>
    internal bool IsZero => HasSequence && Id == StreamId.Zero;

    internal static bool TryParse(ReadOnlySpan<byte> text, out NewId id)
    {
        if (text.SequenceEqual("*"u8))
        {
            id = default;
            return true;
        }

        bool hasSequence = !text.EndsWith("-*"u8);
        bool isId = StreamId.TryParse(hasSequence ? text : text[..^2], 0, out StreamId given);
        id = new NewId(given, HasMilliseconds: true, hasSequence);
        return isId && (hasSequence || !text[..^2].Contains((byte)'-'));
    }

    /// <summary>Makes the whole id.</summary>
    /// <returns>False when it is not larger than the last.</returns>
    internal bool TryResolve(StreamKey stream, StreamId last, out StreamId id)
    {
        if (!HasMilliseconds)
        {
            return stream.TryNextId(last, out id);
        }

        bool continues = !HasSequence && Id.Milliseconds == last.Milliseconds;
        id = continues ? last.Next : Id;
        return id > last && id.Milliseconds == Id.Milliseconds;
    }
}
