using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Wire;

/// <summary>
/// The part of a status that says until when the members were in contact with any node, as far as its sender knows.
/// <code>
/// clock u64 | n u16 | n x { node u16 | last contact u64 }
/// </code>
/// </summary>
/// <param name="clock">The sender's hybrid clock, which stands for all members that are not listed.</param>
/// <param name="disconnected">The members that the sender is not connected to.</param>
internal sealed class ContactReport(Stamp clock, Dictionary<ushort, Stamp> disconnected)
{
    public static ContactReport Empty { get; } = new(Stamp.Zero, []);

    public IEnumerable<ushort> Disconnected => disconnected.Keys;

    public static ContactReport Read(ref RecordReader reader)
    {
        var clock = new Stamp(reader.ReadUInt64());
        Dictionary<ushort, Stamp> disconnected = [];
        for (int left = reader.ReadUInt16(); left > 0; left--)
        {
            disconnected[reader.ReadUInt16()] = new Stamp(reader.ReadUInt64());
        }

        return new ContactReport(clock, disconnected);
    }

    public Stamp Of(ushort node) => disconnected.GetValueOrDefault(node, clock);

    public void Write(RecordWriter writer)
    {
        writer.WriteUInt64(clock.Value);
        writer.WriteUInt16((ushort)disconnected.Count);
        foreach ((ushort node, Stamp contact) in disconnected)
        {
            writer.WriteUInt16(node);
            writer.WriteUInt64(contact.Value);
        }
    }
}
