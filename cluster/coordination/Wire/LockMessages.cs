using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Coordination;

/// <summary>Names a coordinator lock.</summary>
/// <param name="Node">The node whose client holds it.</param>
/// <param name="Number">Unique on that node.</param>
internal readonly record struct LockId(ushort Node, long Number);

/// <summary>A request about a coordinator lock. With neither stripes nor a role, it releases the lock.</summary>
/// <param name="Id">The lock.</param>
/// <param name="Stripes">The <see cref="KeyStripes"/> of a shared lock.</param>
/// <param name="Role">For an exclusive lock, the role that the receiver must hold.</param>
internal sealed record LockRequest(LockId Id, HashSet<ushort>? Stripes = null, Destination? Role = null);

/// <summary>The encoding of a <see cref="LockRequest"/>. Its reply is one byte.
/// <code>
/// "@lock" { node u16 | number i64 | 0 }                                            release
/// "@lock" { node u16 | number i64 | 1 | stripe u16 ... }                           shared
/// "@lock" { node u16 | number i64 | 2 | role u8 | partition u16 | home region }    exclusive
/// </code></summary>
internal static class LockMessages
{
    public const string Name = "@lock";

    private const byte Release = 0;
    private const byte Shared = 1;
    private const byte Exclusive = 2;

    public static RoutedCommand Write(LockRequest request)
    {
        var writer = new RecordWriter();
        writer.WriteUInt16(request.Id.Node);
        writer.WriteInt64(request.Id.Number);
        writer.WriteByte(request.Role is not null ? Exclusive : request.Stripes is not null ? Shared : Release);
        if (request.Role is { } role)
        {
            writer.WriteByte((byte)role.Role);
            writer.WriteUInt16(role.Partition);
            writer.WriteBytes(Encoding.Latin1.GetBytes(role.Home ?? ""));
        }

        foreach (ushort stripe in request.Stripes ?? [])
        {
            writer.WriteUInt16(stripe);
        }

        return PeerQuestion.Of(Name, writer.ToArray());
    }

    /// <returns>Null if it does not decode.</returns>
    public static LockRequest? TryRead(IReadOnlyList<byte[]> arguments)
    {
        if (arguments is not [{ Length: > sizeof(ushort) + sizeof(long) } bytes])
        {
            return null;
        }

        var reader = new RecordReader(bytes);
        var id = new LockId(reader.ReadUInt16(), reader.ReadInt64());
        switch (reader.ReadByte())
        {
            case Release:
                return new LockRequest(id);
            case Shared when reader.Remaining % sizeof(ushort) == 0:
                HashSet<ushort> stripes = [];
                while (reader.Remaining > 0)
                {
                    stripes.Add(reader.ReadUInt16());
                }

                return new LockRequest(id, stripes);
            case Exclusive when reader.Remaining >= sizeof(byte) + sizeof(ushort):
                var role = new Destination((Role)reader.ReadByte(), reader.ReadUInt16(), HandoffMessages.ReadHome(reader.ReadBytes(reader.Remaining)));
                return role is { Role: < Role.Replica, Partition: < Limits.Partitions } ? new(id, Role: role) : null;
            default:
                return null;
        }
    }
}
