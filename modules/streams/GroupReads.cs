using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>XREADGROUP: what is new to a group is given to one of its consumers and is pending with it until XACK; what is
/// pending can be read again.</summary>
internal static class GroupReads
{
    private static Reply NoMeaning(ReadOnlySpan<byte> id) => Reply.Error((byte[])
    [
        .. "ERR The "u8, .. id, .. " ID is meaningless in the context of XREADGROUP: you want to read the history of "u8,
        .. "this consumer by specifying a proper ID, or use the > ID to get new messages. The "u8, .. id,
        .. " ID would just return an empty result set."u8,
    ]);

    internal static Reply Read(in CommandCall call)
    {
        if (!ReadOptions.TryParse(call.Args, out ReadOptions options, out Reply error) ||
            !AreReadable(call, options, out error))
        {
            return error;
        }

        var answer = new StreamAnswers(call.Writer, options);
        for (int i = 0; i < options.Streams; i++)
        {
            StreamKey.TryOpen(call, call.Args[options.FirstKey + i], out StreamKey stream);
            StreamGroup group = StreamGroup.Find(stream.Key, call.Args[options.Group])!;
            StreamConsumer consumer = StreamConsumer.Of(call, stream, group, call.Args[options.Group + 1]);
            ReadOnlySpan<byte> id = call.Args[options.FirstKey + options.Streams + i];
            if (!StreamId.TryParse(id, 0, out StreamId after))
            {
                Deliver(call, stream, group, consumer, options, answer);
            }
            else
            {
                Repeat(call, stream, group, consumer, after, answer);
            }
        }

        if (answer.Count > 0 || !options.Blocks || call.Retry == CallRetry.TimedOut)
        {
            return answer.Complete();
        }

        call.Keyspace.AwaitCondition(new EntriesFor(Encoding.Latin1.GetString(call.Args[options.Group]), options.MinIdle));
        return Reply.WaitForKeys(options.Timeout, StreamRecords.Type, orAnother: true);
    }

    /// <summary>Checks all streams, groups and ids before anything is given away.</summary>
    private static bool AreReadable(
        scoped in CommandCall call, scoped in ReadOptions options, out Reply error)
    {
        error = default;
        for (int i = 0; i < options.Streams && !error.IsError; i++)
        {
            ReadOnlySpan<byte> name = call.Args[options.FirstKey + i];
            ReadOnlySpan<byte> group = call.Args[options.Group];
            ReadOnlySpan<byte> id = call.Args[options.FirstKey + options.Streams + i];
            error = !StreamKey.TryOpen(call, name, out StreamKey stream) ? Reply.WrongType
                : !stream.Exists || !stream.Key.TryGet(StreamRecords.Group, group, out _)
                    ? StreamErrors.NoKeyOrGroup(name, group, " in XREADGROUP with GROUP option"u8)
                : id.SequenceEqual("$"u8) || id.SequenceEqual("+"u8) ? NoMeaning(id)
                : !id.SequenceEqual(">"u8) && !StreamId.TryParse(id, 0, out _) ? StreamErrors.InvalidId
                : default;
        }

        return !error.IsError;
    }

    /// <summary>Gives a consumer what it may claim, and then what is new to its group.</summary>
    private static void Deliver(
        in CommandCall call,
        StreamKey stream,
        StreamGroup group,
        StreamConsumer consumer,
        in ReadOptions options,
        StreamAnswers answer)
    {
        answer.Begin(stream.Key.Name);
        if (options.MinIdle is { } minIdle && answer.Room > 0)
        {
            IdleEntries.Claim(call, stream, group, consumer, minIdle, answer);
        }

        List<(uint Origin, StreamId Id)> given = [];
        EntryWalk walk = EntryWalk.New(stream.Key, group, answer.Room);
        StreamHead head = stream.Head;
        StreamLag? lag = null;
        while (answer.Room > 0 && walk.MoveNext())
        {
            bool isComplete = stream.Key.HasAllUpTo(walk.Dot);
            bool isNew = !group.Progress.Has(walk.Origin, walk.Id);
            if (isNew ? !group.Progress.MayPass(walk.Origin, isComplete) : !isComplete)
            {
                continue;
            }

            if (isNew && (call.Keyspace.IsAlone || !group.IsAcknowledged(stream.Key, walk.Origin, walk.Id)))
            {
                if (!answer.TryAdd(walk.Id, walk.Payload, options.MinIdle is null ? null : (0, 0)))
                {
                    break;
                }

                given.Add((walk.Origin, walk.Id));
                if (!group.TryCount(head, walk.Id))
                {
                    group.Count(lag ??= StreamLag.Of(stream), walk.Id);
                }
            }

            group.Progress.Pass(walk.Origin, walk.Id, isComplete);
        }

        consumer.MarkSeen(stream.Key, call.Now, isActive: answer.End() > 0);
        byte[] pending = new PendingEntry(call.Now, 1).ToPayload(consumer.Name);
        foreach ((uint origin, StreamId id) in options.NoAcknowledge ? [] : given)
        {
            stream.Key.Put(StreamRecords.Pending, StreamRecords.PendingName(group.Prefix, id, origin), pending);
        }

        group.Progress.Save(stream.Key);
    }

    /// <summary>Gives a consumer again what is pending with it. Entries that were removed meanwhile have no fields.</summary>
    private static void Repeat(
        in CommandCall call,
        StreamKey stream,
        StreamGroup group,
        StreamConsumer consumer,
        StreamId after,
        StreamAnswers answer)
    {
        answer.Begin(stream.Key.Name);
        List<(StreamId Id, uint Origin)> pending = after == StreamId.Max
            ? []
            : consumer.Pending(stream.Key, after.Next, StreamId.Max, answer.Room);
        foreach ((StreamId id, uint origin) in pending)
        {
            bool exists = stream.TryGet(origin, id, out ElementValue entry);
            if (answer.IsFull || !answer.TryAdd(id, entry.Payload))
            {
                break;
            }

            byte[] name = StreamRecords.PendingName(group.Prefix, id, origin);
            if (exists && PendingEntry.Find(stream.Key, name) is { } before)
            {
                stream.Key.Put(
                    StreamRecords.Pending, name, new PendingEntry(call.Now, before.NextDeliveries).ToPayload(consumer.Name));
            }
        }

        // An empty list says that nothing more is pending, which a full answer cannot tell.
        consumer.MarkSeen(stream.Key, call.Now, isActive: answer.End(evenIfEmpty: !answer.IsFull) > 0);
    }

    /// <summary>All that decides whether a stream has an entry for a blocked consumer.</summary>
    private sealed record EntriesFor(string Group, long? MinIdle);
}
