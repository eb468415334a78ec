using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Exchange;

/// <summary>
/// Redis's encoding of a vector set. Its links are skipped when it is read, because the indexer builds this node's graph.
/// <code>
/// set      dimensions | elements | M * 256 + quantization | flags | under flag 1: input dimensions, matrix of floats | { element }
/// element  name | under flag 2: attributes | components | count of the numbers that follow | node ID | version * 2^24 + level
///          | { links | capacity | { node ID } | from version 1: the farthest link } | range * 2^32 + length, as the bits of floats
/// </code>
/// </summary>
internal sealed class VectorSetRdb(VectorIndexer indexer)
{
    private const ulong HasProjection = 1;
    private const ulong HasAttributes = 2;

    /// <summary>For a key that has only attributes left.</summary>
    private static readonly VectorShape EmptyShape = new(Quantization.Int8, VectorShape.DefaultM, Dimensions: 1, InputDimensions: 0);

    public void Save(Key key, RdbModuleWriter writer)
    {
        VectorShape shape = VectorRecords.ShapeOf(key) ?? EmptyShape;
        bool hasAttributes = key.CountOf(VectorRecords.Attributes) > 0;
        WriteHeader(writer, shape, key.CountOf(VectorRecords.Vector), hasAttributes);

        // A run that misses data is repeated, and must not take those elements for removed ones.
        if (key.CountOf(VectorRecords.Vector) == 0 || !CanReadAll(key, VectorRecords.Vector) || !CanReadAll(key, VectorRecords.Attributes) ||
            VectorRecords.ShapeOf(key) is null)
        {
            return;
        }

        using ExportedGraph? graph = writer.OmitsDerivedData ? null : new ExportedGraph(indexer.Catalog, key, shape);
        graph?.Adjust(key);
        var attributes = new AttributeCursor(key);
        for (ElementCursor cursor = key.Scan(VectorRecords.Vector); cursor.MoveNext();)
        {
            writer.WriteString(cursor.Element);
            if (hasAttributes)
            {
                attributes.TryAdvanceTo(cursor.Element, out ReadOnlySpan<byte> json);
                writer.WriteString(json);
            }

            ulong id = StoredGraph.IdOf(cursor.Element);
            WriteNode(writer, id, new StoredVector(cursor.Value.Payload).In(shape), graph?.LinksOf(id) ?? [[]]);
        }
    }

    public static void Load(ref RdbModuleReader reader, Key key)
    {
        (int dimensions, ulong count, ulong settings, ulong flags) = (ReadSize(ref reader), reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt64());
        int m = (ushort)(settings >> 8) is not 0 and ushort given ? given : VectorShape.DefaultM;
        var shape = new VectorShape((Quantization)(byte)settings, m, dimensions, (flags & HasProjection) == 0 ? 0 : ReadSize(ref reader));
        if (!shape.IsValid || ((flags & HasProjection) != 0 && (shape.InputDimensions == 0 || !reader.ReadString().SequenceEqual(MatrixOf(shape)))))
        {
            throw new RecordFormatException("a vector set has unsupported dimensions, quantization or projection");
        }

        key.Put(VectorRecords.Shape, [], shape.ToBytes());
        for (; count > 0; count--)
        {
            ReadOnlySpan<byte> name = reader.ReadString();
            ReadOnlySpan<byte> json = (flags & HasAttributes) == 0 ? [] : reader.ReadString();
            StoredVector vector = ReadNode(ref reader, shape);
            if (!vector.IsValid || !key.Put(VectorRecords.Vector, name, vector.Payload))
            {
                throw new RecordFormatException("a vector has the wrong length, or its name occurs twice");
            }

            if (!json.IsEmpty)
            {
                key.Put(VectorRecords.Attributes, name, json);
            }
        }
    }

    private static bool CanReadAll(Key key, RecordKind kind)
    {
        long count = 0;
        for (ElementCursor cursor = key.Scan(kind); cursor.MoveNext();)
        {
            count++;
        }

        return count == key.CountOf(kind);
    }

    private static void WriteHeader(RdbModuleWriter writer, VectorShape shape, long count, bool hasAttributes)
    {
        writer.WriteInt64(shape.Dimensions);
        writer.WriteInt64(count);
        writer.WriteInt64((shape.M << 8) | (byte)shape.Quantization);
        writer.WriteUInt64((shape.InputDimensions == 0 ? 0 : HasProjection) | (hasAttributes ? HasAttributes : 0));
        if (shape.InputDimensions != 0)
        {
            writer.WriteInt64(shape.InputDimensions);
            writer.WriteString(MatrixOf(shape));
        }
    }

    /// <summary>Version 0 leaves it to Redis to find the farthest links, which would take a read of every neighbour here.</summary>
    private static void WriteNode(RdbModuleWriter writer, ulong id, StoredVector vector, List<List<ulong>> layers)
    {
        writer.WriteString(vector.Components);
        writer.WriteInt64(3 + layers.Sum(static links => 2 + links.Count));
        writer.WriteUInt64(id);
        writer.WriteInt64(layers.Count - 1);
        for (int layer = 0; layer < layers.Count; layer++)
        {
            writer.WriteInt64(layers[layer].Count);
            writer.WriteInt64(layer == 0 ? 2 * vector.Shape.M : vector.Shape.M);
            layers[layer].ForEach(writer.WriteUInt64);
        }

        writer.WriteUInt64(((ulong)Unsafe.BitCast<float, uint>(vector.Range) << 32) | Unsafe.BitCast<float, uint>(vector.Norm));
    }

    private static StoredVector ReadNode(ref RdbModuleReader reader, VectorShape shape)
    {
        ReadOnlySpan<byte> components = reader.ReadString();
        ulong last = 0;
        for (ulong numbers = reader.ReadUInt64(); numbers > 0; numbers--)
        {
            last = reader.ReadUInt64();
        }

        byte[] range = new byte[sizeof(float)];
        BinaryPrimitives.WriteUInt32LittleEndian(range, (uint)(last >> 32));
        return StoredVector.Create(
            shape, StoredVector.DefaultEf, Unsafe.BitCast<uint, float>((uint)last), shape.Quantization == Quantization.Int8 ? (byte[])[.. components, .. range] : components);
    }

    private static int ReadSize(ref RdbModuleReader reader) => (int)Math.Min(reader.ReadUInt64(), int.MaxValue);

    private static byte[] MatrixOf(VectorShape shape)
    {
        byte[] matrix = new byte[shape.Dimensions * shape.InputDimensions * sizeof(float)];
        for (int i = 0; i < matrix.Length / sizeof(float); i++)
        {
            BinaryPrimitives.WriteSingleLittleEndian(
                matrix.AsSpan(i * sizeof(float)), Projection.Weight(i / shape.InputDimensions, i % shape.InputDimensions, shape.InputDimensions));
        }

        return matrix;
    }
}
