using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>
/// What a node says of record kinds.
/// <code>
/// kinds = n u8 | n x (tag u8 | hash u16, whose lowest bit tells whether the kind is in use)
/// </code>
/// </summary>
internal sealed class MemberKinds
{
    private const int InUse = 1;

    private readonly Dictionary<byte, ushort> _kinds;

    private MemberKinds(Dictionary<byte, ushort> kinds) => _kinds = kinds;

    public static MemberKinds None { get; } = new([]);

    /// <summary>The kinds it may write.</summary>
    public IEnumerable<KeyValuePair<byte, ushort>> Used => _kinds.Where(kind => (kind.Value & InUse) != 0);

    public static byte[] Encode(IReadOnlyList<KnownRecordKind> kinds)
    {
        var writer = new RecordWriter(1 + (3 * kinds.Count));
        writer.WriteByte(checked((byte)kinds.Count));
        foreach (KnownRecordKind kind in kinds)
        {
            writer.WriteByte(kind.Tag);
            writer.WriteUInt16((ushort)((kind.Hash & ~InUse) | (kind.IsInUse ? InUse : 0)));
        }

        return writer.ToArray();
    }

    /// <returns>Null when the bytes are none.</returns>
    public static MemberKinds? Parse(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var reader = new RecordReader(bytes);
            Dictionary<byte, ushort> kinds = [];
            for (int count = reader.ReadByte(); count > 0; count--)
            {
                kinds[reader.ReadByte()] = reader.ReadUInt16();
            }

            return new MemberKinds(kinds);
        }
        catch (RecordFormatException)
        {
            return null;
        }
    }

    /// <summary>Whether it knows a kind, in use or not.</summary>
    public bool Knows(byte tag, ushort hash) => _kinds.TryGetValue(tag, out ushort own) && ((own ^ hash) & ~InUse) == 0;

    /// <summary>Whether it uses a kind.</summary>
    public bool Uses(byte tag) => (_kinds.GetValueOrDefault(tag) & InUse) != 0;
}
