using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>XDELEX and XACKDEL: <c>[KEEPREF|DELREF|ACKED] IDS count id [id ...]</c>, in any order.</summary>
internal static class DeleteCommands
{
    private const long NoEntry = -1;
    private const long Deleted = 1;
    private const long StillNeeded = 2;

    internal static Reply Delete(in CommandCall call) => Run(call, acknowledges: false);

    internal static Reply AcknowledgeAndDelete(in CommandCall call) => Run(call, acknowledges: true);

    private static Reply Run(in CommandCall call, bool acknowledges)
    {
        if (!StreamKey.TryOpen(call, call.Args[1], out StreamKey stream))
        {
            return Reply.WrongType;
        }

        if (!TryParse(call.Args, acknowledges ? 3 : 2, out Options options, out Reply error))
        {
            return error;
        }

        call.Writer.Array(options.Ids);
        StreamGroup? group = acknowledges ? StreamGroup.Find(stream.Key, call.Args[2]) : null;
        if (!stream.Exists || (acknowledges && group is null))
        {
            for (int i = 0; i < options.Ids; i++)
            {
                call.Writer.Integer(NoEntry);
            }

            return Reply.Written;
        }

        if (StreamId.ParseAll(call.Args, options.FirstId, options.Ids) is not { } ids)
        {
            return StreamErrors.InvalidId;
        }

        var references = new EntryReferences(call.Keyspace, stream.Key, options.Policy ?? ReferencePolicy.Keep);
        long before = stream.Length;
        foreach (StreamId id in ids)
        {
            call.Writer.Integer(Remove(call, stream, group, references, id));
        }

        if (stream.Length < before)
        {
            call.Keyspace.Notify(KeyspaceEvents.Stream, "xdel", stream.Key.Name);
        }

        return Reply.Written;
    }

    private static long Remove(
        in CommandCall call, StreamKey stream, StreamGroup? acknowledging, EntryReferences references, StreamId id)
    {
        if (acknowledging?.Acknowledge(call.Keyspace, stream.Key, id) == false)
        {
            return NoEntry;
        }

        if (references.Hold(id))
        {
            return StillNeeded;
        }

        references.Drop(id);
        return stream.Remove([id]) > 0 || acknowledging is not null ? Deleted : NoEntry;
    }

    private static bool TryParse(CommandArgs args, int first, out Options options, out Reply error)
    {
        options = default;
        for (int i = first; i < args.Count; i++)
        {
            if (options.Policy is null && EntryReferences.PolicyIn(args[i]) is { } policy)
            {
                options.Policy = policy;
                continue;
            }

            long count = 0;
            error = !args[i].Is("IDS"u8) || ++i == args.Count ? Reply.SyntaxError
                : !RedisNumber.TryParseInt64(args[i], out count) || count < 1
                    ? Reply.Error("ERR Number of IDs must be a positive integer"u8)
                : count >= args.Count - i ? Reply.Error("ERR The `numids` parameter must match the number of arguments"u8)
                : default;
            if (error.IsError)
            {
                return false;
            }

            (options.FirstId, options.Ids) = (i + 1, (int)count);
            i += options.Ids;
        }

        error = options.Ids == 0 ? Reply.Error("ERR IDS option is required"u8) : default;
        return !error.IsError;
    }

    private record struct Options(ReferencePolicy? Policy, int FirstId, int Ids);
}
