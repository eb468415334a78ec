using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>The partitions that one node, their source, contributes to an export: <c>node u16 | partitions</c></summary>
internal sealed record Share(ushort Node, PartitionSet Partitions)
{
    public const string Moved = "partitions have moved to other nodes";

    /// <summary>Gives each partition to exactly one of its replicas.</summary>
    /// <exception cref="QueryException">Some partition has none.</exception>
    public static async Task<IEnumerable<Share>> AssignAsync(IScatterGather queries, CancellationToken cancellation)
    {
        IReadOnlyList<byte[]> answers = await queries.QueryAsync(ShareRequest.Handler, database: 0, new ShareRequest(ShareOperation.Assign).Write(), cancellation);
        return answers.Select(Read).GroupBy(
            static share => share.Node, static (node, shares) => new Share(node, PartitionSet.Of(shares.SelectMany(share => share.Partitions.Members))));
    }

    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteUInt16(Node);
        Partitions.Write(writer);
        return writer.ToArray();
    }

    private static Share Read(byte[] bytes)
    {
        var reader = new RecordReader(bytes);
        return new Share(reader.ReadUInt16(), PartitionSet.Read(ref reader));
    }
}
