using System.Buffers.Binary;
using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>The ports that a node has besides the one that the cluster announces; 0 for none.</summary>
internal readonly record struct FurtherPorts(int Tls, int Sentinel);

/// <summary>
/// The further ports of all members, so that a client is sent to a port of the kind that it uses.
/// <code>node u16 -> tls u16 | sentinel u16</code>
/// </summary>
internal sealed class MemberPorts(ISharedMaps maps, ILogger logger)
{
    private readonly ISharedMap _map = maps.Open("ports");

    /// <summary>Those of this node, once it listens.</summary>
    public FurtherPorts Own { get; set; }

    public FurtherPorts Of(ClusterMember member) => member.IsSelf ? Own : Read(member.Origin.Node);

    /// <summary>Where a client reaches a member.</summary>
    public int For(ClusterMember member, bool isEncrypted) =>
        isEncrypted && Of(member).Tls is > 0 and int port ? port : member.RespPort;

    /// <summary>Tells the others, and again whenever they bring up what this node had before it lost its disk.</summary>
    public void Announce(ushort node)
    {
        int corrections = 0;
        Write(node);
        _map.OnChange(() =>
        {
            // Two nodes that were given one number must not go on for ever.
            if (Read(node) != Own && ++corrections <= 3)
            {
                Write(node);
            }
        });
    }

    private static byte[] BytesOf(int number) => [(byte)number, (byte)(number >> 8)];

    private FurtherPorts Read(ushort node) => _map.Entries.GetValueOrDefault(BytesOf(node)) is { Length: >= 4 } ports
        ? new(BinaryPrimitives.ReadUInt16LittleEndian(ports), BinaryPrimitives.ReadUInt16LittleEndian(ports.AsSpan(2)))
        : default;

    private void Write(ushort node)
    {
        try
        {
            if (Read(node) != Own)
            {
                _ = _map.Change(new Dictionary<byte[], byte[]?> { [BytesOf(node)] = [.. BytesOf(Own.Tls), .. BytesOf(Own.Sentinel)] });
            }
        }
        catch (SharedMapException e)
        {
            logger.LogWarning("Cannot share this node's TLS and Sentinel ports with other nodes: {Reason}", e.Message);
        }
    }
}
