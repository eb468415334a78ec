using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The register of a collection in a <see cref="KeyBlock"/>, which has its deadline already.
/// <code>
/// 0 | stamp u64 | origin u32
/// 1 | stamp u64 | origin u32 | since u64 | carried at u64
/// 2 | length varint | cell
/// </code>
/// </summary>
internal static class BlockRegister
{
    private const byte Plain = 0;
    private const byte WithLife = 1;
    private const byte Encoded = 2;

    public static void Write(RecordWriter writer, in RecordState register)
    {
        if (!register.IsDeadline)
        {
            var cell = new RecordWriter(64);
            register.Write(cell);
            writer.WriteByte(Encoded);
            writer.WriteLength(cell.Length);
            writer.WriteBytes(cell.Written);
            return;
        }

        bool isPlain = register is { Generation.Value: 0, Stamp.Value: 0 };
        writer.WriteByte(isPlain ? Plain : WithLife);
        writer.WriteUInt64(register.DeadlineStamp.Value);
        writer.WriteUInt32(register.Origin.Value);
        if (!isPlain)
        {
            writer.WriteUInt64(register.Generation.Value);
            writer.WriteUInt64(register.Stamp.Value);
        }
    }

    public static RecordState Read(ref RecordReader reader, long deadline)
    {
        byte form = reader.ReadByte();
        if (form == Encoded)
        {
            return RecordState.Read(reader.ReadBytes(reader.ReadLength()));
        }

        var stamp = new Stamp(reader.ReadUInt64());
        var register = RecordState.Register(new CellDeadline(new Origin(reader.ReadUInt32()), stamp, deadline));
        return form == Plain
            ? register
            : register with { Generation = new Stamp(reader.ReadUInt64()), Stamp = new Stamp(reader.ReadUInt64()) };
    }
}
