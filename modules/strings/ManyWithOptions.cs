using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>MSETEX: sets all of some strings or none, with one time to live.</summary>
internal static class ManyWithOptions
{
    private const int FirstKey = 2;

    internal static Reply Set(in CommandCall call)
    {
        if (!TryCount(call.Args, out int keys))
        {
            return RedisNumber.TryParseInt64(call.Args[1], out long number) && number is > 0 and <= int.MaxValue
                ? Reply.Error("ERR wrong number of key-value pairs"u8)
                : Reply.Error("ERR invalid numkeys value"u8);
        }

        int optionsAt = FirstKey + (2 * keys);
        if (!SetOptions.TryParseSet(call.Args, optionsAt, out SetOptions options) || options.ReturnOld ||
            options.Condition is not null)
        {
            return Reply.SyntaxError;
        }

        long deadline = Cell.NoDeadline;
        bool expires = options.Expiry != ExpiryForm.None;
        if (expires &&
            !ExpiryOption.TryRead(call, call.Args[options.ExpiryAt], options.Expiry, out deadline, out Reply error))
        {
            return error;
        }

        if (options.IfAbsent || options.IfPresent)
        {
            for (int i = FirstKey; i < optionsAt; i += 2)
            {
                if (call.Open(call.Args[i]).Exists != options.IfPresent)
                {
                    return Reply.Boolean(false);
                }
            }
        }

        DotState state = options.IfAbsent ? DotState.LiveIfFirst : DotState.Live;
        var put = new PutOptions(deadline, options.KeepDeadline, state) { IsUpdate = options.IfPresent };
        for (int i = FirstKey; i < optionsAt; i += 2)
        {
            Key key = call.Open(call.Args[i]);
            StringRecord.Replace(call, key, call.Args[i + 1], put);

            // Redis tells these in another order than for SET.
            call.Keyspace.Notify(expires ? KeyspaceEvents.Generic : KeyspaceEvents.None, "expire", key.Name);
            call.Keyspace.Notify(KeyspaceEvents.String, "set", key.Name);
        }

        return Reply.Boolean(true);
    }

    internal static bool TryFindKeys(CommandArgs args, List<int> found)
    {
        bool isRight = TryCount(args, out int keys);
        for (int i = 0; isRight && i < keys; i++)
        {
            found.Add(FirstKey + (2 * i));
        }

        return isRight;
    }

    private static bool TryCount(CommandArgs args, out int keys)
    {
        bool isRight = RedisNumber.TryParseInt64(args[1], out long number) && number > 0 &&
            number <= (args.Count - FirstKey) / 2;
        keys = isRight ? (int)number : 0;
        return isRight;
    }
}
