using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Who a stored key belongs to. The numbers are part of a hidden key's name.</summary>
internal enum KeyRole : byte
{
    Client = 0,

    /// <summary>A large result that is being built. It is replicated, repaired and backed up like a client's key.</summary>
    Result = 0xF6,

    /// <summary>A deleted collection whose counters have yet to be reset. Only the node that deleted it has it, so it is in
    /// no digest.</summary>
    Retired = 0xF7,
}

/// <summary>The names of hidden keys; <see cref="StoredName"/> shows their layout. A hidden key has the space and the
/// partition of the client's key that it is named after, so its collection can move there in constant time.</summary>
internal static class HiddenName
{
    private const int SpaceAt = StoredName.PrefixBytes + 1;
    private const int NodeAt = SpaceAt + sizeof(ushort);
    private const int StampAt = NodeAt + sizeof(ushort);

    /// <param name="role">What it holds.</param>
    /// <param name="key">The stored name of the client's key.</param>
    /// <param name="unique">Makes the name unique.</param>
    public static byte[] Of(KeyRole role, ReadOnlySpan<byte> key, Dot unique)
    {
        byte[] name = [.. new byte[StoredName.HiddenPrefixBytes], .. StoredName.ForClients(key)];
        StoredName.Write(space: 0, [(byte)role], name);
        BinaryPrimitives.WriteUInt16BigEndian(name.AsSpan(SpaceAt), (ushort)StoredName.SpaceOf(key));
        BinaryPrimitives.WriteUInt16BigEndian(name.AsSpan(NodeAt), unique.Origin.Node);
        BinaryPrimitives.WriteUInt64BigEndian(name.AsSpan(StampAt), unique.Stamp.Value);
        return name;
    }

    public static KeyRole RoleOf(ReadOnlySpan<byte> stored) =>
        StoredName.IsHidden(stored) ? (KeyRole)stored[StoredName.PrefixBytes] : KeyRole.Client;

    /// <summary>The node that made a hidden key.</summary>
    public static ushort NodeOf(ReadOnlySpan<byte> hidden) => BinaryPrimitives.ReadUInt16BigEndian(hidden[NodeAt..]);

    /// <summary>The stored name of the client's key.</summary>
    public static byte[] KeyOf(ReadOnlySpan<byte> hidden) =>
        StoredName.Of(StoredName.SpaceOf(hidden), StoredName.ForClients(hidden).ToArray());
}
