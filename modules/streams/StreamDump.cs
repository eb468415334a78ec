using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>
/// Writes a stream in the RDB format that Redis 7.0 brought; one with producers or released entries in that of Redis 8.8,
/// which adds what stands in brackets.
/// <code>
/// nodes, nodes x { string: id of the first entry as 16 bytes | string: listpack }
/// length | last id | first id | largest deleted id | entries added
/// groups, groups x { name | last id | entries read
///                    pending, pending x { id as 16 bytes | delivered i64 | deliveries }
///                    consumers, consumers x { name | seen i64 | [active i64] | pending, pending x { id as 16 bytes } }
///                    [released, released x { id as 16 bytes }] }
/// [producers: see ReceiptDump]
///
/// listpack  entries | deleted | fields | field ... | 0                        of the first entry
///           then each entry: flags | ms - first | seq - first | fields | field | value | ... | parts so far
///           flags: 1 deleted, 2 the fields are those of the first entry and left out with their number
/// </code>
/// </summary>
/// <remarks>Format as described in Redis's documentation of streams and in the RDB format notes.</remarks>
internal static class StreamDump
{
    internal const int Deleted = 1;
    internal const int SameFields = 2;

    /// <summary>Bytes from which on a new node is begun; Redis's <c>stream-node-max-bytes</c>.</summary>
    private const int NodeBytesMax = 4096;

    private const ushort VersionOfReleases = 14;

    internal static void Write(Key key, RdbWriter writer)
    {
        ProducerWindow? window = ProducerWindow.Find(key);
        bool isExtended = window is not null;
        ulong groups = 0;
        for (ElementCursor walk = key.Scan(StreamRecords.Group); walk.MoveNext(); groups++)
        {
            isExtended = isExtended || StreamGroup.Find(key, walk.Element)?.CountReleased(key) > 0;
        }

        writer.BeginValue(
            isExtended ? RdbValueType.Stream5 : RdbValueType.Stream2, isExtended ? VersionOfReleases : writer.Version);
        writer.WriteLength((ulong)NodesOf(EntryWalk.Forward(key, StreamId.Zero, StreamId.Max)).LongCount());
        (long length, StreamId first, StreamId last) = (0, StreamId.Zero, StreamId.Zero);
        foreach (List<(StreamId Id, byte[] Fields)> node in NodesOf(EntryWalk.Forward(key, StreamId.Zero, StreamId.Max)))
        {
            writer.WriteString(node[0].Id.ToBytes());
            writer.WriteString(PackNode(node));
            (length, first, last) = (length + node.Count, length == 0 ? node[0].Id : first, node[^1].Id);
        }

        StreamHead head = key.TryGet(StreamRecords.Head, default, out ElementValue value)
            ? StreamHead.Decode(value.Payload)
            : default;
        writer.WriteLength((ulong)length);
        WriteId(writer, last > head.LastId ? last : head.LastId);
        WriteId(writer, first);
        WriteId(writer, head.DeletedId);
        writer.WriteLength((ulong)(head.Removed + length));
        writer.WriteLength(groups);
        for (ElementCursor walk = key.Scan(StreamRecords.Group); walk.MoveNext();)
        {
            // None is found while its record is on disk only; the call runs again then.
            if (StreamGroup.Find(key, walk.Element) is { } group)
            {
                GroupDump.Write(writer, key, group, isExtended);
            }
        }

        if (isExtended)
        {
            ReceiptDump.Write(key, window ?? ProducerWindow.Unused, writer);
        }
    }

    /// <summary>The entries of node after node, each valid until the next.</summary>
    private static IEnumerable<List<(StreamId Id, byte[] Fields)>> NodesOf(EntryWalk walk)
    {
        var node = new List<(StreamId Id, byte[] Fields)>();
        int bytes = 0;
        while (walk.MoveNext())
        {
            // Two nodes may have given one id; Redis knows one entry of it.
            if (node.Count > 0 && walk.Id == node[^1].Id)
            {
                continue;
            }

            if (node.Count == TrimOptions.NodeEntriesMax || bytes > NodeBytesMax)
            {
                yield return node;
                node.Clear();
                bytes = 0;
            }

            node.Add((walk.Id, walk.Payload.ToArray()));
            bytes += walk.Payload.Length;
        }

        if (node.Count > 0)
        {
            yield return node;
        }
    }

    private static byte[] PackNode(List<(StreamId Id, byte[] Fields)> entries)
    {
        var listpack = new ListpackWriter();
        List<byte[]> shared = PartsOf(entries[0].Fields, everySecond: true);
        Add(listpack, entries.Count);
        Add(listpack, 0);
        Add(listpack, shared.Count);
        shared.ForEach(field => listpack.Add(field));
        Add(listpack, 0);
        foreach ((StreamId id, byte[] fields) in entries)
        {
            List<byte[]> own = PartsOf(fields, everySecond: true);
            bool isSame = own.Count == shared.Count && own.Zip(shared).All(pair => pair.First.AsSpan().SequenceEqual(pair.Second));
            List<byte[]> parts = PartsOf(fields, everySecond: false);
            Add(listpack, isSame ? SameFields : 0);
            Add(listpack, (long)unchecked(id.Milliseconds - entries[0].Id.Milliseconds));
            Add(listpack, (long)unchecked(id.Sequence - entries[0].Id.Sequence));
            if (!isSame)
            {
                Add(listpack, own.Count);
            }

            for (int i = isSame ? 1 : 0; i < parts.Count; i += isSame ? 2 : 1)
            {
                listpack.Add(parts[i]);
            }

            Add(listpack, isSame ? own.Count + 3 : (2 * own.Count) + 4);
        }

        return listpack.Complete().ToArray();
    }

    private static List<byte[]> PartsOf(byte[] payload, bool everySecond)
    {
        List<byte[]> parts = [];
        var reader = new RecordReader(payload);
        int count = reader.ReadLength();
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> part = reader.ReadBytes(reader.ReadLength());
            if (!everySecond || i % 2 == 0)
            {
                parts.Add(part.ToArray());
            }
        }

        return parts;
    }

    private static void Add(ListpackWriter listpack, long number) =>
        listpack.Add(RedisNumber.Format(number, stackalloc byte[20]));

    internal static void WriteId(RdbWriter writer, StreamId id)
    {
        writer.WriteLength(id.Milliseconds);
        writer.WriteLength(id.Sequence);
    }
}
