using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Streams;

/// <summary>XCFGSET and XIDMPRECORD.</summary>
internal static class ProducerCommands
{
    internal static Reply Configure(in CommandCall call, IdempotencyDefaults defaults)
    {
        if (!StreamKey.TryOpenExisting(call, call.Args[1], out StreamKey stream, out Reply error))
        {
            return error;
        }

        if (call.Args.Count == 2)
        {
            return Reply.Error("ERR At least one parameter must be specified"u8);
        }

        long? seconds = null;
        long? idsMax = null;
        for (int i = 2; i < call.Args.Count; i += 2)
        {
            ReadOnlySpan<byte> word = i + 1 < call.Args.Count ? call.Args[i] : default;
            error = word.Is("IDMP-DURATION"u8)
                    ? TakeBound(call.Args[i + 1], "IDMP-DURATION", Limits.IdempotencySecondsMax, "seconds", ref seconds)
                : word.Is("IDMP-MAXSIZE"u8)
                    ? TakeBound(call.Args[i + 1], "IDMP-MAXSIZE", Limits.IdempotentIdsMax, "entries", ref idsMax)
                : Reply.SyntaxError;
            if (error.IsError)
            {
                return error;
            }
        }

        new Receipts(stream.Key, defaults).Configure(seconds, idsMax);
        return Reply.Ok;
    }

    internal static Reply Record(in CommandCall call, IdempotencyDefaults defaults)
    {
        Reply error = !StreamId.TryParse(call.Args[4], 0, out StreamId id) ? StreamErrors.InvalidId
            : call.Args[2].IsEmpty ? Reply.Error("ERR producer ID must be non-empty"u8)
            : call.Args[3].IsEmpty ? Reply.Error("ERR idempotent ID must be non-empty"u8)
            : default;
        if (error.IsError || !StreamKey.TryOpenExisting(call, call.Args[1], out StreamKey stream, out error))
        {
            return error;
        }

        if (!stream.Has(id))
        {
            return Reply.Error("ERR No such message in stream"u8);
        }

        var receipts = new Receipts(stream.Key, defaults);
        byte[] name = StreamRecords.ReceiptName(call.Args[2], call.Args[3]);
        if (receipts.Find(name) is { } known)
        {
            return known == id
                ? Reply.Ok
                : Reply.Error("ERR IID already exists for this producer with a different stream ID"u8);
        }

        receipts.Add(name, id);
        return Reply.Ok;
    }

    /// <returns>What is wrong, if anything.</returns>
    private static Reply TakeBound(ReadOnlySpan<byte> text, string name, int most, string unit, scoped ref long? bound)
    {
        bool isRepeated = bound is not null;
        bool isNumber = RedisNumber.TryParseInt64(text, out long number);
        bound = number;
        return isRepeated ? Reply.Error($"ERR {name} specified multiple times")
            : !isNumber ? Reply.Error(RespErrors.NotInteger)
            : number < 1 || number > most ? Reply.Error($"ERR {name} must be between 1 and {most} {unit}")
            : default;
    }
}
