using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>
/// The first frame of each end of a connection: who it is, and what it would exchange.
/// <code>
/// hello = "MKVM" | format u8 | lane u8 | ability u8 | node u16 | journal 16 | fingerprint u64 | nonce 32 |
///         n u8, cluster n
/// </code>
/// Ability is 1 on a lane that may be compressed, else twice the version of the messages it speaks. Nodes of the first
/// version say 0 there, and take whatever is not 1 for it.
/// <para>Earlier versions refuse a longer hello, so the cluster ID is part of the nonce: <c>"MKVSCLID" | hash of the ID u64 |
/// random 16</c>. A nonce without that prefix stands for <see cref="ClusterId.Legacy"/>.</para>
/// </summary>
/// <param name="Lane">What the connection is for.</param>
/// <param name="Compresses">Whether frames may be compressed, as it is if both ends say so.</param>
/// <param name="Node">The sender's number.</param>
/// <param name="Journal">Its journal.</param>
/// <param name="Fingerprint">A hash of the record kinds it uses.</param>
/// <param name="Nonce">For the proof of the secret.</param>
/// <param name="Cluster">The name of its cluster.</param>
internal sealed record MeshHello(
    byte Lane, bool Compresses, ushort Node, Guid Journal, ulong Fingerprint, byte[] Nonce, string Cluster)
{
    private const byte Format = 4;
    private const byte Compressing = 1;

    private static ReadOnlySpan<byte> Magic => "MKVM"u8;

    private static ReadOnlySpan<byte> IdPrefix => "MKVSCLID"u8;

    /// <summary>Which version of the messages it speaks; 0 on lanes that may be compressed.</summary>
    public byte Version { get; init; }

    private ulong IdHash => Nonce.AsSpan().StartsWith(IdPrefix)
        ? BinaryPrimitives.ReadUInt64LittleEndian(Nonce.AsSpan(IdPrefix.Length))
        : HashOf(ClusterId.Legacy(Cluster));

    /// <summary>A fresh nonce that names a cluster.</summary>
    public static byte[] NonceFor(ClusterId id)
    {
        byte[] nonce = SecretProof.NewNonce();
        IdPrefix.CopyTo(nonce);
        BinaryPrimitives.WriteUInt64LittleEndian(nonce.AsSpan(IdPrefix.Length), HashOf(id));
        return nonce;
    }

    public byte[] Encode()
    {
        var writer = new RecordWriter(128);
        byte[] cluster = Encoding.UTF8.GetBytes(Cluster);
        writer.WriteBytes(Magic);
        writer.WriteByte(Format);
        writer.WriteByte(Lane);
        writer.WriteByte(Compresses ? Compressing : (byte)(Version << 1));
        writer.WriteUInt16(Node);
        writer.WriteBytes(Journal.ToByteArray());
        writer.WriteUInt64(Fingerprint);
        writer.WriteBytes(Nonce);
        writer.WriteByte(checked((byte)cluster.Length));
        writer.WriteBytes(cluster);
        return writer.ToArray();
    }

    /// <summary>Reads a hello.</summary>
    /// <exception cref="RecordFormatException">It is none, or of another version.</exception>
    public static MeshHello Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        if (!reader.ReadBytes(Magic.Length).SequenceEqual(Magic))
        {
            throw new RecordFormatException("it does not speak the mesh protocol");
        }

        if (reader.ReadByte() is byte format and not Format)
        {
            throw new RecordFormatException($"it speaks version {format} of the mesh protocol, this node {Format}");
        }

        byte lane = reader.ReadByte();
        byte ability = reader.ReadByte();
        var hello = new MeshHello(
            lane, ability == Compressing, reader.ReadUInt16(), new Guid(reader.ReadBytes(16)), reader.ReadUInt64(),
            reader.ReadBytes(SecretProof.NonceBytes).ToArray(), Encoding.UTF8.GetString(reader.ReadBytes(reader.ReadByte())))
        {
            Version = (byte)(ability >> 1),
        };
        return reader.Remaining == 0 ? hello : throw new RecordFormatException("its hello is too long");
    }

    /// <summary>Another node's hello, with what both nodes can do.</summary>
    public MeshHello AgreeWith(MeshHello other) => other with { Compresses = Compresses && other.Compresses };

    /// <summary>Why two nodes must not exchange anything, or null.</summary>
    /// <param name="other">The hello of the other end.</param>
    public string? MismatchWith(MeshHello other) =>
        other.Cluster != Cluster ? $"its cluster is \"{other.Cluster}\", this node's \"{Cluster}\""
        : other.IdHash != IdHash ? "its cluster ID is not this node's"
        : other.Node == Node ? $"it has the same node ID as this node, {Node}"
        : other.Lane != Lane ? "connection type mismatch"
        : null;

    private static ulong HashOf(ClusterId id) => XxHash3.HashToUInt64(Encoding.ASCII.GetBytes(id.ToString()));
}
