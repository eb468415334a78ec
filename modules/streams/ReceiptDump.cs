using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>
/// What a stream remembers of its producers, in the RDB format; it follows the groups.
/// <code>
/// seconds | ids | producers, producers x { name | receipts, receipts x { idempotent id | ms | seq } } | added | duplicates
/// </code>
/// The receipts of a producer stand oldest first.
/// </summary>
internal static class ReceiptDump
{
    internal static void Write(Key key, ProducerWindow window, RdbWriter writer)
    {
        writer.WriteLength((ulong)window.Seconds);
        writer.WriteLength((ulong)window.IdsMax);
        writer.WriteLength((ulong)ProducersOf(key.Scan(StreamRecords.Receipt)).LongCount());
        foreach (Producer producer in ProducersOf(key.Scan(StreamRecords.Receipt)))
        {
            // Nodes that were cut off from each other may have kept more together than the window allows.
            var receipts = producer.Receipts.OrderBy(receipt => receipt.Id).TakeLast((int)window.IdsMax).ToList();
            writer.WriteString(producer.Name);
            writer.WriteLength((ulong)receipts.Count);
            foreach ((byte[] idempotentId, StreamId id) in receipts)
            {
                writer.WriteString(idempotentId);
                StreamDump.WriteId(writer, id);
            }
        }

        writer.WriteLength((ulong)window.Added);
        writer.WriteLength((ulong)window.Duplicates);
    }

    internal static void Read(ref RdbReader reader, Key key)
    {
        var window = new ProducerWindow(0, (long)reader.ReadLength(), (long)reader.ReadLength(), 0, 0);
        if (!window.IsValid)
        {
            throw new RecordFormatException("a stream's window for producers is out of range");
        }

        for (ulong producers = StreamDumpReader.ReadCount(ref reader, 2); producers > 0; producers--)
        {
            ReadOnlySpan<byte> producer = reader.ReadString();
            for (ulong receipts = StreamDumpReader.ReadCount(ref reader, 3); receipts > 0; receipts--)
            {
                byte[] name = StreamRecords.ReceiptName(producer, reader.ReadString());
                StreamId id = StreamDumpReader.ReadId(ref reader);
                key.Put(StreamRecords.Receipt, name, id.ToBytes(), new PutOptions(window.DeadlineOf(id)));
            }
        }

        window = window with { Added = (long)reader.ReadLength(), Duplicates = (long)reader.ReadLength() };
        if (window != ProducerWindow.Unused)
        {
            (window with { Generation = key.Dot.Stamp.Value }).Save(key);
        }
    }

    private static IEnumerable<Producer> ProducersOf(ElementCursor receipts)
    {
        for (bool hasMore = receipts.MoveNext(); hasMore;)
        {
            var producer = new Producer(StreamRecords.ProducerIn(receipts.Element).ToArray(), []);
            for (; hasMore && StreamRecords.ProducerIn(receipts.Element).SequenceEqual(producer.Name); hasMore = receipts.MoveNext())
            {
                producer.Receipts.Add((StreamRecords.IdempotentIdIn(receipts.Element).ToArray(), StreamId.FromBytes(receipts.Value.Payload)));
            }

            yield return producer;
        }
    }

    private sealed record Producer(byte[] Name, List<(byte[] IdempotentId, StreamId Id)> Receipts);
}
