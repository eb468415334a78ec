using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>Writes a consumer group for <see cref="StreamDump"/>, in bounded memory. Each list begins with its length, so it takes two passes.</summary>
/// <remarks>Several origins may have an entry with one ID pending. Redis knows only one, so the others are left out as repeats.</remarks>
internal static class GroupDump
{
    internal static void Write(RdbWriter writer, Key key, StreamGroup group, bool isExtended)
    {
        writer.WriteString(group.Name);
        StreamDump.WriteId(writer, group.LastId);
        writer.WriteLength((ulong)group.EntriesRead);
        using var released = new Operands(key);
        (ulong releases, bool hasRepeats) = WritePending(writer, key, group, released);
        writer.WriteLength(VisitConsumers(key, group, static (_, _) => { }));
        VisitConsumers(key, group, (stream, consumer) =>
        {
            writer.WriteString(consumer.Name);
            writer.WriteInt64(consumer.SeenAt);
            if (isExtended)
            {
                writer.WriteInt64(consumer.ActiveAt);
            }

            writer.WriteLength(VisitOwned(stream, group, consumer, hasRepeats, static _ => { }));
            VisitOwned(stream, group, consumer, hasRepeats, id => writer.WriteBytes(id.ToBytes()));
        });

        if (isExtended)
        {
            writer.WriteLength(releases);
            for (ElementCursor walk = released.Sort(); walk.MoveNext();)
            {
                writer.WriteBytes(walk.Element);
            }
        }
    }

    /// <summary>Writes the pending entries, and adds the released ones to a sort by the time of their release.</summary>
    private static (ulong Releases, bool HasRepeats) WritePending(RdbWriter writer, Key key, StreamGroup group, Operands released)
    {
        (ulong count, ulong releases, bool hasRepeats) = (0, 0, false);
        foreach ((_, _, bool isRepeat) in PendingOf(group, group.ScanPending(key, StreamId.Zero)))
        {
            count += isRepeat ? 0UL : 1;
            hasRepeats |= isRepeat;
        }

        writer.WriteLength(count);
        foreach ((StreamId id, PendingEntry pending, _) in PendingOf(group, group.ScanPending(key, StreamId.Zero)).Where(static one => !one.IsRepeat))
        {
            writer.WriteBytes(id.ToBytes());
            writer.WriteInt64(pending.ShownTime);
            writer.WriteLength(pending.Deliveries);
            if (pending.IsReleased)
            {
                // These times are all negative, so they keep their order as unsigned numbers.
                released.AddToSort(unchecked((ulong)pending.DeliveredAt), id.ToBytes());
                releases++;
            }
        }

        return (releases, hasRepeats);
    }

    private static IEnumerable<(StreamId Id, PendingEntry Entry, bool IsRepeat)> PendingOf(StreamGroup group, ElementCursor walk)
    {
        for (StreamId? last = null; walk.MoveNext() && group.IsPending(walk);)
        {
            StreamId id = StreamRecords.PendingId(walk.Element);
            yield return (id, PendingEntry.Decode(walk.Value.Payload), id == last);
            last = id;
        }
    }

    /// <summary>Visits the consumers, and then those that were deleted on another node but still own entries: in Redis each entry has an owner.</summary>
    /// <returns>Their number.</returns>
    private static ulong VisitConsumers(Key key, StreamGroup group, Action<Key, StreamConsumer> visit)
    {
        ulong count = 0;
        for (ElementCursor walk = key.Scan(StreamRecords.Consumer, group.Prefix); walk.MoveNext() && walk.Element.StartsWith(group.Prefix); count++)
        {
            visit(key, new StreamConsumer(group, walk.Element[group.Prefix.Length..], walk.Value.Payload));
        }

        group.VisitOwners(key, (key, owner) =>
        {
            if (StreamConsumer.Find(key, group, owner.Name) is null && owner.Pending(key, StreamId.Zero, StreamId.Max, atMost: 1).Count > 0)
            {
                visit(key, owner);
                count++;
            }
        });
        return count;
    }

    /// <summary>Visits the IDs that are pending with a consumer.</summary>
    /// <returns>Their number.</returns>
    private static ulong VisitOwned(Key key, StreamGroup group, StreamConsumer consumer, bool hasRepeats, Action<StreamId> visit)
    {
        ulong count = 0;
        for (ElementCursor walk = consumer.ScanPending(key, StreamId.Zero); consumer.TryNextPending(key, walk, StreamId.Max, out var next);)
        {
            if (!hasRepeats || (group.PendingWith(key, next.Id) is [var first, ..] && StreamRecords.PendingOrigin(first) == next.Origin))
            {
                visit(next.Id);
                count++;
            }
        }

        return count;
    }
}
