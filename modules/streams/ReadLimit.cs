using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>The last ID of a stream that XREAD may return, because entries of other nodes may still arrive before later ones.</summary>
/// <param name="Id"><see cref="StreamId.Max"/> if nothing is held back.</param>
/// <param name="IsOfOtherRegion">Whether another region sets it. Only blocking reads wait for that.</param>
internal readonly record struct ReadLimit(StreamId Id, bool IsOfOtherRegion)
{
    internal static ReadLimit Of(scoped in CommandCall call, StreamKey stream)
    {
        StreamId own = OfOwnRegion(call, stream);
        StreamId others = call.Keyspace.AwaitsRegions ? OfOtherRegions(call.Keyspace, stream) : StreamId.Max;
        return new ReadLimit(StreamId.Min(own, others), others < StreamId.Max && others <= own);
    }

    /// <summary>A transaction cannot wait for the region's nodes, and sees what is here.</summary>
    private static StreamId OfOwnRegion(scoped in CommandCall call, StreamKey stream) =>
        call.Keyspace.ArrivedThrough is not long.MaxValue and long arrived && !call.IsNested
            ? Apply(call.Keyspace, stream, new StreamId((ulong)arrived, ulong.MaxValue))
            : StreamId.Max;

    /// <summary>Only regions with an entry in the stream count. A transaction that has added to the stream sees all of it.</summary>
    private static StreamId OfOtherRegions(KeyspaceCall keyspace, StreamKey stream)
    {
        StreamId limit = StreamId.Max;
        foreach (Dot progress in keyspace.ProgressOfRegions(EntryWalk.OriginsOf(stream.Key).ConvertAll(static origin => new Origin(origin))))
        {
            // The node's next entry may have the same millisecond as its timestamp, but follows its previous entry.
            var closed = new StreamId((ulong)Math.Max(0, progress.Stamp.UnixMilliseconds - 1), ulong.MaxValue);
            StreamId written = closed < limit ? EntryWalk.NewestIdOf(stream.Key, progress.Origin.Value) : closed;
            limit = StreamId.Min(limit, written > closed ? written : closed);
        }

        limit = limit == StreamId.Max ? limit : Apply(keyspace, stream, limit);
        if (limit == StreamId.Max || HasAdded(keyspace, stream))
        {
            return StreamId.Max;
        }

        keyspace.PollRegions();
        return limit;
    }

    private static bool HasAdded(KeyspaceCall keyspace, StreamKey stream) =>
        keyspace.IsNested && EntryWalk.At(stream.Key, stream.NewestId) is var newest && newest.MoveNext() && keyspace.HasWritten(newest.Dot);

    /// <summary>A limit counts only if an entry lies beyond it. IDs that clients have chosen in the future are not held back, since no
    /// clock will reach them soon.</summary>
    private static StreamId Apply(KeyspaceCall keyspace, StreamKey stream, StreamId limit)
    {
        if (stream.NewestId <= limit)
        {
            return StreamId.Max;
        }

        EntryWalk beyond = EntryWalk.Forward(stream.Key, limit.Next, StreamId.Max);
        return beyond.MoveNext() && beyond.Id.Milliseconds <= (ulong)keyspace.NewestMilliseconds ? limit : StreamId.Max;
    }
}
