using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>The records of a stream that belong to a generation, as COPY and RENAME write them: they begin a new one, so that nothing
/// counts of a stream that was deleted before.</summary>
internal static class StreamCopies
{
    internal static void Head(Key source, ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, Key destination)
    {
        var head = StreamHead.Decode(payload);
        ulong generation = head.NextGeneration((ulong)destination.Dot.Stamp.UnixMilliseconds);
        destination.Put(StreamRecords.Head, name, (head with { Generation = generation }).ToPayload());
    }

    /// <summary>With its cursors, whose names tell the generation.</summary>
    internal static void Group(Key source, ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, Key destination)
    {
        var beginning = GroupBeginning.Decode(payload);
        (Dot generation, byte[] prefix) = (destination.Dot, StreamRecords.GroupPrefix(name));
        destination.Put(StreamRecords.Group, name, (beginning with { Generation = generation }).ToPayload());
        for (ElementCursor walk = source.Scan(StreamRecords.Cursor, prefix); walk.MoveNext() && walk.Element.StartsWith(prefix);)
        {
            if (StreamRecords.CursorGeneration(walk.Element) == beginning.Generation)
            {
                byte[] cursor = StreamRecords.CursorName(prefix, StreamRecords.CursorOrigin(walk.Element), generation);
                destination.Put(StreamRecords.Cursor, cursor, walk.Value.Payload);
            }
        }
    }

    /// <summary>Cursors go with their group; those of another beginning say nothing of the copy.</summary>
    internal static void Cursor(Key source, ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, Key destination)
    {
    }

    internal static void Window(Key source, ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, Key destination) =>
        (ProducerWindow.Decode(payload) with { Generation = destination.Dot.Stamp.Value }).Save(destination);
}
