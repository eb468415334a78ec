using System.Text.Json.Serialization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Backup.Format;

/// <summary>One backup. It is written last and deleted first, so only a complete backup has one.</summary>
/// <param name="Name">Its name, which sorts by time.</param>
/// <param name="Cluster">Names the archive that continues it.</param>
/// <param name="Cut">The timestamp of its cut.</param>
/// <param name="Databases">The number of databases.</param>
/// <param name="Seed">Of the hashes in its indexes. It is random, so that clients cannot aim for collisions.</param>
/// <param name="Maps">See <see cref="MapCodec"/>.</param>
/// <param name="Sources">Together they have each partition once.</param>
internal sealed record Manifest(string Name, string Cluster, ulong Cut, int Databases, long Seed, byte[] Maps, Source[] Sources)
{
    public IEnumerable<Block> ListBlocks() => Sources.SelectMany(static source => source.ListBlocks());
}

/// <summary>What one node has contributed.</summary>
/// <param name="Node">Its ID.</param>
/// <param name="Partitions">An encoded <see cref="PartitionSet"/>.</param>
/// <param name="Included">An encoded version vector of the writes in it.</param>
/// <param name="Checksum">The sum of <see cref="RowHash.OfRow"/> over all rows.</param>
/// <param name="Layers">The rows: a full copy, and then its increments.</param>
/// <param name="Journal">The entries that bring the rows to the cut.</param>
internal sealed record Source(ushort Node, byte[] Partitions, byte[] Included, ulong Checksum, Layer[] Layers, Block[] Journal)
{
    public PartitionSet ReadPartitions() => PartitionCodec.Read(Partitions);

    public VersionVector ReadIncluded() => VersionVector.Read(Included, out _);

    public IEnumerable<Block> ListBlocks() => Layers.SelectMany(static layer => layer.Index.Concat(layer.Values)).Concat(Journal);
}

/// <summary>The rows that differ from the layers below, in key order. A backup compares with the indexes only.
/// <code>
/// index    { key length varint | key | 0 for a deleted row, or: value length + 1 varint | hash of the value u64 }
/// values   the values of those rows
/// </code></summary>
internal sealed record Layer(Block[] Index, Block[] Values)
{
    public long CountBytes() => Index.Concat(Values).Sum(static block => block.Bytes);
}

/// <summary>A <see cref="SealedFile"/> with whole records.</summary>
internal sealed record Block(string Key, long Bytes, string Sha256);

/// <summary>Metadata only: the generated writers turn a null array of bytes into an empty one.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(Manifest))]
[JsonSerializable(typeof(SegmentHeader))]
[JsonSerializable(typeof(NodeFacts))]
internal sealed partial class BackupJson : JsonSerializerContext;
