using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>
/// No partition comes or goes at the sender, and the owners have what it wrote under earlier incarnations.
/// <code>
/// kind u8 | holding u32 | journal 16 | incarnation u16 | end i64
/// </code>
/// </summary>
/// <param name="Holding">The version of what it holds; of another one this says nothing.</param>
/// <param name="End">Where its journal ends, and its incarnation.</param>
internal readonly record struct AtRestMessage(uint Holding, JournalCursor End)
{
    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.AtRest);
        writer.WriteUInt32(Holding);
        Cursors.Write(writer, End);
    }

    public static AtRestMessage Read(ref RecordReader reader) => new(reader.ReadUInt32(), Cursors.Read(ref reader));
}
