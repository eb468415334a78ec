using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Glances and their answers, key by key in the same order. The owner remembers nothing of them, so any thread may answer.
/// <code>
/// Glance   kind u8 | id u32 | the asker's origin u32 | to the end: { replaces u8 | length varint, name }
/// Glanced  kind u8 | id u32 | to the end: { 0: copy it | 1, applied of that origin u64, length varint, record }
/// </code>
/// </summary>
internal static class GlanceMessages
{
    public const int KeysMax = 2 * Limits.KeysFetchedAheadMax;

    private const int AnswerBytesMax = 512 * 1024;

    [ThreadStatic]
    private static RecordWriter? _message;

    [ThreadStatic]
    private static RecordWriter? _record;

    public static byte[] Ask(uint id, Origin asker, IEnumerable<KeyGlance> glances)
    {
        RecordWriter message = Begin(MessageKind.Glance, id);
        message.WriteUInt32(asker.Value);
        foreach (KeyGlance glance in glances)
        {
            message.WriteByte(glance.Replaces ? (byte)1 : (byte)0);
            message.WriteLength(glance.Key.Name.Length);
            message.WriteBytes(glance.Key.Name);
        }

        return message.ToArray();
    }

    /// <exception cref="RecordFormatException">That is no question.</exception>
    public static byte[] Answer(ReadOnlySpan<byte> question, IKeyCopies copies)
    {
        var reader = new RecordReader(question[1..]);
        RecordWriter message = Begin(MessageKind.Glanced, reader.ReadUInt32());
        RecordWriter record = _record ??= new RecordWriter();
        var asker = new Origin(reader.ReadUInt32());
        for (int keys = 1; reader.Remaining > 0; keys++)
        {
            bool replaces = reader.ReadByte() != 0;
            ReadOnlySpan<byte> name = reader.ReadBytes(reader.ReadLength());
            if (keys > KeysMax || name.Length > Limits.GlancedBytesMax)
            {
                throw new RecordFormatException("a glance at more than may be");
            }

            record.Clear();
            Stamp? applied = message.Length < AnswerBytesMax ? copies.ReadGlanced(name, replaces, asker, record) : null;
            message.WriteByte(applied is null ? (byte)0 : (byte)1);
            if (applied is { } stamp)
            {
                message.WriteUInt64(stamp.Value);
                message.WriteLength(record.Length);
                message.WriteBytes(record.Written);
            }
        }

        return message.ToArray();
    }

    /// <summary>Reads what an answer says of the next key.</summary>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public static void Read(ref RecordReader reader, byte[] answer, Origin asker, IKeyCopies copies, KeyGlance glance)
    {
        if (reader.ReadByte() == 0)
        {
            return;
        }

        glance.Applied = new Dot(new Stamp(reader.ReadUInt64()), asker);
        ReadOnlySpan<byte> record = reader.ReadBytes(reader.ReadLength());
        if (record.IsEmpty || copies.AdmitGlanced(record))
        {
            glance.Record = answer.AsMemory(reader.Position - record.Length, record.Length);
        }
    }

    private static RecordWriter Begin(MessageKind kind, uint id)
    {
        RecordWriter message = _message ??= new RecordWriter();
        message.Clear();
        message.WriteByte((byte)kind);
        message.WriteUInt32(id);
        return message;
    }
}
