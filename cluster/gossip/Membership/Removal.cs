using System.Buffers.Binary;
using System.Globalization;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>How often a node ID has been removed. On the wire: <c>node u16 | count u8</c>; on disk: <c>node:count</c>.</summary>
internal readonly record struct Removal(ushort Node, byte Count)
{
    private const int Bytes = 3;

    public static byte[] Encode(IEnumerable<Removal> removals) =>
        [.. removals.SelectMany(removal => new[] { (byte)removal.Node, (byte)(removal.Node >> 8), removal.Count })];

    public static Removal[] Decode(byte[] bytes) =>
    [
        .. bytes.Chunk(Bytes).Where(entry => entry.Length == Bytes).Select(entry => new Removal(BinaryPrimitives.ReadUInt16LittleEndian(entry), entry[2])),
    ];

    public static Removal? Parse(string text) => text.Split(':') is [string first, string second] &&
        ushort.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out ushort node) &&
        byte.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out byte count)
            ? new Removal(node, count)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Node}:{Count}");
}
