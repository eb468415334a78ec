using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

// What an asker sends:
//   Fetch     kind u8 | id u32 | what u8 | hash u64 | partition u16 | name to the end
//   Taken     kind u8 | number u64
//   Released  kind u8 | n u16 x { partition u16 | length varint, name }
//   Update    kind u8 | id i64 | n u16 x { node u16 | position i64 } |
//             for a read repair: vector | to the end { position i64 | length varint, name }
// What is told to an asker. Numbers rise by one; where one is missing something may have been said that was not heard,
// and no lease counts any more:
//   Fetched   kind u8 | number u64 | id u32 | piece u32 | is last u8 | vector | chunk to the end
//   Fresh     kind u8 | number u64 | id u32
//   Refused   kind u8 | number u64 | id u32
//   Changed   kind u8 | number u64 | n u16 x { partition u16 | vector | m u16 x { length varint, chunk } }; n = 0: a beat
//   Ended     kind u8 | number u64 | n u16 x { partition u16 | length varint, name }
//   Updated   kind u8 | number u64 | id i64 | after a successful read repair: 1 u8 | writes to the end
//   TooLarge  kind u8 | number u64 | id u32
// Each is followed by LeaseNotes.

/// <summary>What is fetched.</summary>
internal enum FetchScope : byte
{
    /// <summary>A key with all its records.</summary>
    Key = 0,

    /// <summary>A key, unless what is live in it has the hash the asker's copy has.</summary>
    KeyUnlessSame = 1,

    /// <summary>Nothing: from now on the asker is told of every change of the partition.</summary>
    Partition = 2,
}

/// <summary>Asks for a key and a lease on it.</summary>
internal readonly record struct FetchMessage(uint Id, FetchScope Scope, ulong Hash, KeyName Key)
{
    private const byte ReadOnlyFlag = 0x10;
    private const byte SkipsLargeFlag = 0x20;

    /// <summary>Whether no write permit is wanted.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether a large collection is refused instead of sent.</summary>
    public bool SkipsLarge { get; init; }

    public byte[] Write()
    {
        var writer = new RecordWriter(Key.Name.Length + 16);
        writer.WriteByte((byte)MessageKind.Fetch);
        writer.WriteUInt32(Id);
        writer.WriteByte((byte)((byte)Scope | (IsReadOnly ? ReadOnlyFlag : 0) | (SkipsLarge ? SkipsLargeFlag : 0)));
        writer.WriteUInt64(Hash);
        writer.WriteUInt16(Key.Partition);
        writer.WriteBytes(Key.Name);
        return writer.ToArray();
    }

    public static FetchMessage Read(ref RecordReader reader)
    {
        uint id = reader.ReadUInt32();
        byte what = reader.ReadByte();
        var scope = (FetchScope)(what & ~(ReadOnlyFlag | SkipsLargeFlag));
        ulong hash = reader.ReadUInt64();
        ushort partition = PartitionCodec.Partition(ref reader);
        byte[] name = reader.ReadRest().ToArray();
        return scope > FetchScope.Partition || (scope != FetchScope.Partition && KeyAddress.PartitionOf(name) != partition)
            ? throw new RecordFormatException("invalid remote read request")
            : new FetchMessage(id, scope, hash, new KeyName(partition, name))
            {
                IsReadOnly = (what & ReadOnlyFlag) != 0,
                SkipsLarge = (what & SkipsLargeFlag) != 0,
            };
    }
}

/// <summary>The head of a piece of a key.</summary>
internal readonly record struct FetchedMessage(uint Id, uint Piece, bool IsLast, VersionVector Applied)
{
    public void Write(RecordWriter writer, ReadOnlySpan<byte> chunk)
    {
        writer.WriteUInt32(Id);
        writer.WriteUInt32(Piece);
        writer.WriteByte(IsLast ? (byte)1 : (byte)0);
        Vectors.Write(writer, Applied);
        writer.WriteBytes(chunk);
    }

    public static FetchedMessage Read(ref RecordReader reader, ReadOnlySpan<byte> message, out ReadOnlySpan<byte> chunk)
    {
        var fetched = new FetchedMessage(
            reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadByte() != 0, Vectors.Read(ref reader, message));
        chunk = reader.ReadRest();
        return fetched;
    }
}

/// <summary>Asks for all changes of copies that some writes have made.</summary>
/// <param name="Id">Returned in the answer.</param>
/// <param name="Writes">Where they end in the journals of their nodes.</param>
internal sealed record UpdateMessage(long Id, IReadOnlyList<(ushort Node, long Position)> Writes)
{
    /// <summary>For a read repair, the writes to apply first and to return; see <see cref="IWriteHistory.ReadWrites"/>.</summary>
    public VersionVector? Cut { get; init; }

    public IReadOnlyList<KeyPosition> Keys { get; init; } = [];

    public byte[] Write()
    {
        var writer = new RecordWriter(64);
        writer.WriteByte((byte)MessageKind.Update);
        writer.WriteInt64(Id);
        JournalPositions.Write(writer, Writes);
        if (Cut is not null)
        {
            Vectors.Write(writer, Cut);
        }

        foreach (KeyPosition key in Keys)
        {
            writer.WriteInt64(key.Position);
            writer.WriteLength(key.Name.Length);
            writer.WriteBytes(key.Name);
        }

        return writer.ToArray();
    }

    public static UpdateMessage Read(ref RecordReader reader, ReadOnlySpan<byte> message)
    {
        List<KeyPosition> keys = [];
        var update = new UpdateMessage(reader.ReadInt64(), JournalPositions.Read(ref reader))
        {
            Cut = reader.Remaining == 0 ? null : Vectors.Read(ref reader, message),
            Keys = keys,
        };
        while (reader.Remaining > 0)
        {
            long position = reader.ReadInt64();
            keys.Add(new KeyPosition(reader.ReadBytes(reader.ReadLength()).ToArray(), position));
        }

        return update;
    }
}

/// <summary>How names of keys are written.</summary>
internal static class KeyNames
{
    public static void Write(RecordWriter writer, IReadOnlyList<KeyName> keys)
    {
        writer.WriteUInt16(checked((ushort)keys.Count));
        foreach (KeyName key in keys)
        {
            writer.WriteUInt16(key.Partition);
            writer.WriteLength(key.Name.Length);
            writer.WriteBytes(key.Name);
        }
    }

    public static KeyName[] Read(ref RecordReader reader)
    {
        var keys = new KeyName[reader.ReadUInt16()];
        for (int i = 0; i < keys.Length; i++)
        {
            ushort partition = PartitionCodec.Partition(ref reader);
            keys[i] = new KeyName(partition, reader.ReadBytes(reader.ReadLength()).ToArray());
        }

        return keys;
    }
}
