using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>What a node wants to hear from one holder. <c>kind u8 | kinds of events u8 | partitions</c></summary>
internal sealed record EventInterest(KeyEventKinds Kinds, PartitionSet Partitions)
{
    public static EventInterest None { get; } = new(KeyEventKinds.None, PartitionSet.None);

    public bool Covers(in KeyEvent happened) => (Kinds & happened.Kind) != 0 && Partitions.Contains(happened.Key.Partition);

    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)MessageKind.EventInterest);
        writer.WriteByte((byte)Kinds);
        Partitions.Write(writer);
        return writer.ToArray();
    }

    public static EventInterest Read(ref RecordReader reader) => new((KeyEventKinds)reader.ReadByte(), PartitionSet.Read(ref reader));
}

/// <summary><c>kind u8 | { kind of event u8 | type u8 | length, name }</c></summary>
internal static class EventsMessage
{
    public static void WriteItem(RecordWriter message, in KeyEvent happened)
    {
        message.WriteByte((byte)happened.Kind);
        message.WriteByte(happened.TypeOrder);
        message.WriteLength(happened.Key.Name.Length);
        message.WriteBytes(happened.Key.Name);
    }

    public static KeyEvent ReadNext(ref RecordReader reader)
    {
        (var kind, byte type) = ((KeyEventKinds)reader.ReadByte(), reader.ReadByte());
        byte[] name = reader.ReadBytes(reader.ReadLength()).ToArray();
        return new KeyEvent(kind, new KeyName(KeyAddress.PartitionOf(name), name), type);
    }
}
