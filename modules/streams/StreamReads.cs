using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Streams;

/// <summary>XREAD: entries beyond an id, of many streams, now or once there are some.</summary>
internal static class StreamReads
{
    /// <summary>How often a blocked reader checks whether entries that are held back for another region are released.</summary>
    private const long RecheckMilliseconds = 5;

    private static Reply OnlyInGroups => Reply.Error(
        "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option."u8);

    internal static Reply Read(in CommandCall call)
    {
        if (!ReadOptions.TryParse(call.Args, out ReadOptions options, out Reply error))
        {
            return error;
        }

        // Asked, other nodes say within a moment that nothing older of theirs will come.
        bool isSoon = call.Keyspace.ArrivesSoon;
        bool mayWait = call.Retry != CallRetry.TimedOut && (options.Blocks || isSoon);
        bool isHeldBack = false;
        bool isHeldForRegion = false;
        bool isMissing = false;
        var before = call.Keyspace.WaitState as ReadPlace[];
        var places = new ReadPlace[options.Streams];
        var answer = new StreamAnswers(call.Writer, options);
        for (int i = 0; i < places.Length; i++)
        {
            if (!StreamKey.TryOpen(call, call.Args[options.FirstKey + i], out StreamKey stream))
            {
                return Reply.WrongType;
            }

            (StreamId limit, bool isOfOtherRegion) = ReadLimit.Of(call, stream);
            ReadOnlySpan<byte> id = call.Args[options.FirstKey + options.Streams + i];
            if ((before?[i].Settle(stream, limit) ?? ReadPlace.Find(stream, id, limit)) is not { } place)
            {
                return id.SequenceEqual(">"u8) ? OnlyInGroups : StreamErrors.InvalidId;
            }

            places[i] = place = isOfOtherRegion ? place.SettleLast(stream, limit) : place;
            bool isAtEnd = before is null && place.After >= place.Here;
            long shown = !isAtEnd && (place.IsFound || !mayWait) ? Answer(answer, stream, place.After, limit) : 0;
            if (isOfOtherRegion)
            {
                isHeldForRegion = true;
                continue;
            }

            isMissing |= shown < options.Count && !answer.IsFull && (!place.IsFound || place.IsBehind(limit));
            isHeldBack |= limit < StreamId.Max && stream.NewestId > place.After;
        }

        if (mayWait && ((isMissing && isSoon) || (answer.Count == 0 && options.Blocks)))
        {
            call.Keyspace.WaitState = places;
            if (isHeldBack || isMissing)
            {
                call.Keyspace.AwaitArrivals();
            }

            if (isHeldForRegion)
            {
                call.Keyspace.AwaitTime(RecheckMilliseconds);
            }

            return Reply.WaitForKeys(options.Blocks ? options.Timeout : 0, StreamRecords.Type);
        }

        return answer.Complete();
    }

    /// <summary>Writes the entries behind an id, if there are any.</summary>
    /// <returns>How many there are.</returns>
    private static long Answer(StreamAnswers answer, StreamKey stream, StreamId after, StreamId limit)
    {
        answer.Begin(stream.Key.Name);
        EntryWalk walk = EntryWalk.Forward(stream.Key, after.Next, limit, answer.Room);
        while (after != StreamId.Max && answer.Room > 0 && walk.MoveNext())
        {
            answer.TryAdd(walk.Id, walk.Payload);
        }

        return answer.End();
    }
}
